import Files
import Foundation

/// A temporary file, which grows at its end and is read anywhere.
package typealias ScratchFile = OpenFile<TableError>

extension OpenFile where Failure == TableError {
    /// Calls `each` with all bytes, piece by piece.
    func pieces(each: ([UInt8]) async throws -> Void) async throws {
        for offset in stride(from: 0, to: size, by: TableLimits.blockBytes) {
            try await each(read(TableLimits.blockBytes, at: offset))
        }
    }
}

extension TableError: FileFailure {
    package static func reading(_ folder: String, _ code: Int32) -> TableError { writing(folder, code) }

    package static func writing(_ folder: String, _ code: Int32) -> TableError {
        .local(
            "a temporary file in \(folder) cannot be used (\(String(cString: strerror(code)))); "
                + "check the folder and its free space")
    }
}
