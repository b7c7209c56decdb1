import CheckClient
import CommandIO
import Cryptography
import Foundation

/// The folder in which a check keeps its work, so that the same command can go on after an interruption.
///
/// It is named after the file's contents and the questions. One process at a time holds it.
final class KeptWork: Sendable {
    private static let lifetime: TimeInterval = 7 * 86_400
    /// How far a file's time may be ahead: clocks are adjusted, and a file server has its own.
    private static let clockTolerance: TimeInterval = 300
    private static let prefix: String = "check-"
    /// A file in the folder. Its time says when the work began, and a running check holds its lock.
    private static let marker: String = "begun"

    /// Another file in the folder. It has a hash of the input's path, until a run on changed input has taken its place.
    private static let inputMarker: String = "input"

    private let parent: String
    let path: String
    /// The options that invalidate saved work when they change.
    private let terms: [String]
    private let lock: Int32

    var nodeFolder: String { "\(path)/node" }

    /// The folder of all kept work. It is made if it is missing.
    static func parent() throws(CommandFailure) -> String {
        let folder: String = StateFolder.path
        guard StateFolder.make(folder) else {
            throw CommandFailure("cannot make \(folder) to keep the work in; set XDG_STATE_HOME to another folder")
        }
        return folder
    }

    static func exists(in parent: String, contents: [UInt8], terms: [String]) -> Bool {
        FileManager.default.fileExists(atPath: path(in: parent, contents, terms))
    }

    /// Opens or makes the folder, and removes all work that has expired.
    init(in parent: String, contents: [UInt8], terms: [String], isFresh: Bool) throws(CommandFailure) {
        self.parent = parent
        self.terms = terms
        path = Self.path(in: parent, contents, terms)
        for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? []
        where name.hasPrefix(Self.prefix) {
            let other: String = "\(parent)/\(name)"
            if Self.hasExpired(other) || isFresh && other == path { Self.removeUnlessHeld(other) }
        }
        guard StateFolder.make(path) else {
            throw CommandFailure("cannot make \(path); set XDG_STATE_HOME to another folder")
        }
        guard let lock = Self.lock(path) else {
            throw CommandFailure("another dmcheck is checking the same file or group; wait for it, or stop it")
        }
        self.lock = lock
    }

    deinit { close(lock) }

    /// Tells the user that a run goes on with this work, of which `done` says how far it has come.
    func announcement(of done: String, offersFreshStart: Bool = true) -> String {
        "going on: \(done) already, by a run that began \(Self.age(of: path)) ago"
            + (offersFreshStart ? "; --fresh starts again" : "")
    }

    /// Records that this is now the work on the file. If other work on it is unfinished, returns the notice that this
    /// run does not go on with that. The other work stays until it expires.
    func replaceEarlierWork(on file: String) -> String? {
        let input = Data(SHA256.hash(Array(URL(filePath: file).resolvingSymlinksInPath().path.utf8)))
        var notice: String?
        for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? [] {
            let other: String = "\(parent)/\(name)"
            // This process holds its own folder, so that is skipped like those of other running checks.
            guard FileManager.default.contents(atPath: "\(other)/\(Self.inputMarker)") == input,
                let lock = Self.lock(other)
            else { continue }
            unlink("\(other)/\(Self.inputMarker)")
            close(lock)
            notice =
                "starting again: the file or the options have changed since the unfinished run that began "
                + "\(Self.age(of: other)) ago. To go on with that run, repeat it with the file as it was"
        }
        // Without the marker, only this notice is lost.
        try? input.write(to: URL(filePath: "\(path)/\(Self.inputMarker)"))
        return notice
    }

    private static func age(of folder: String) -> String {
        let began = try? FileManager.default.attributesOfItem(atPath: "\(folder)/\(marker)")[.modificationDate] as? Date
        return Wording.duration(seconds: max(1, Date().timeIntervalSince(began ?? Date())))
    }

    func remove() { try? FileManager.default.removeItem(atPath: path) }

    /// Renames the saved work after the new contents of the input, once the answer table has replaced the input.
    func pass(to contents: [UInt8]) {
        let new: String = Self.path(in: parent, contents, terms)
        guard new != path else { return }
        Self.removeUnlessHeld(new)
        // If this fails, the next run starts from the beginning, and its answers are still correct.
        rename(path, new)
    }

    private static func path(in parent: String, _ contents: [UInt8], _ terms: [String]) -> String {
        let key: [UInt8] = SHA256.hash(contents + terms.joined(separator: "\0").utf8)
        return "\(parent)/\(prefix)" + key.prefix(12).map { String(format: "%02x", $0) }.joined()
    }

    private static func hasExpired(_ folder: String) -> Bool {
        let times: [Date] = ["\(folder)/\(marker)", folder].compactMap {
            try? FileManager.default.attributesOfItem(atPath: $0)[.modificationDate] as? Date
        }
        // A time in the future is from a clock that was ahead, so that work may have any age.
        return times.map { Date().timeIntervalSince($0) }.contains { $0 > lifetime || $0 < -clockTolerance }
    }

    private static func removeUnlessHeld(_ folder: String) {
        guard let lock = lock(folder) else { return }
        try? FileManager.default.removeItem(atPath: folder)
        close(lock)
    }

    /// `nil` if another process holds the folder.
    private static func lock(_ folder: String) -> Int32? {
        let descriptor: Int32 = open("\(folder)/\(marker)", O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return nil }
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
        close(descriptor)
        return nil
    }
}

/// Where the command line keeps things between runs: `$XDG_STATE_HOME/dmcheck`.
package enum StateFolder {
    package static var path: String {
        let paths: [String: String] = ProcessInfo.processInfo.environment.filter { $0.value.hasPrefix("/") }
        return (paths["XDG_STATE_HOME"] ?? "\(paths["HOME"] ?? NSHomeDirectory())/.local/state") + "/dmcheck"
    }

    /// Makes a folder that only its owner can enter. Returns whether it is there now.
    package static func make(_ folder: String) -> Bool {
        // Foundation would set the mode afterwards, which some file systems refuse.
        let parent = (folder as NSString).deletingLastPathComponent
        if !parent.isEmpty, !FileManager.default.fileExists(atPath: parent), !make(parent) { return false }
        var isFolder: ObjCBool = false
        return mkdir(folder, 0o700) == 0
            || FileManager.default.fileExists(atPath: folder, isDirectory: &isFolder) && isFolder.boolValue
    }
}
