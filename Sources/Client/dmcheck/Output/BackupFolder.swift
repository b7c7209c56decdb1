import CommandIO
import Foundation

/// A folder of backups, named `dmcheck-CLUSTER-TIME.backup`. A new cluster's backups never push out those of the cluster
/// that it replaces.
package struct BackupFolder {
    static let ending: String = ".backup"
    /// The length of `20260131T120000.000Z`.
    private static let timeLength: Int = 20

    private let path: String

    /// `nil` if the path is no folder, and none is demanded.
    package init?(_ path: String, isDemanded: Bool) throws(CommandFailure) {
        if isDemanded, mkdir(path, 0o700) != 0, errno != EEXIST { throw .writing(path, errno) }
        var isFolder: ObjCBool = false
        guard path != "-", FileManager.default.fileExists(atPath: path, isDirectory: &isFolder), isFolder.boolValue
        else {
            if isDemanded { throw CommandFailure("\(path) is a file; with --keep, give --out a folder") }
            return nil
        }
        self.path = path.hasSuffix("/") ? path : path + "/"
    }

    /// - Parameter time: RFC 3339, in UTC and with milliseconds.
    package func file(ofCluster cluster: String, at time: String) -> String {
        let id: String = cluster.filter(\.isHexDigit).prefix(8).description
        return "\(path)dmcheck-\(id)-\(time.filter { $0.isNumber || "T.Z".contains($0) })\(Self.ending)"
    }

    /// Deletes all but `count` backups of the cluster of `newest`, and what killed runs have left. That one stays, whatever
    /// a wrong clock has called the others.
    package func keep(_ count: Int, upTo newest: String) throws(CommandFailure) {
        let own = String(newest.dropFirst(path.count))
        let head = String(own.dropLast(Self.timeLength + Self.ending.count))
        func names(endingIn ending: String) -> [String] {
            ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).filter { name in
                name != own && name.hasPrefix(head) && name.hasSuffix(ending)
                    && name.dropFirst(head.count).dropLast(ending.count).wholeMatch(of: /\d{8}T\d{6}\.\d{3}Z/) != nil
            }.sorted()
        }
        let unfinished: [String] = names(endingIn: Self.ending + ".part").filter { $0 < own }
        for name in names(endingIn: Self.ending).dropLast(count - 1) + unfinished
        where unlink(path + name) != 0 && errno != ENOENT {
            throw CommandFailure("cannot delete the old backup \(path + name); check the folder's permissions")
        }
    }
}
