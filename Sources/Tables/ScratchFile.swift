import Files
import Foundation

/// A temporary file, which grows at its end and is read anywhere.
typealias ScratchFile = OpenFile<TableError>

extension TableError: FileFailure {
    package static func reading(_ folder: String, _ code: Int32) -> TableError { writing(folder, code) }

    package static func writing(_ folder: String, _ code: Int32) -> TableError {
        .local(
            "a temporary file in \(folder) cannot be used (\(String(cString: strerror(code)))); "
                + "check the folder and its free space")
    }
}
