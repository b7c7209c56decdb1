import Cryptography
import Files
import Foundation

import enum Values.CommonLimits

/// A volunteer's identity, stored in its profile file. Anyone with the file can act as the volunteer.
package struct Profile: Codable, Hashable, Sendable {
    /// The account id: 1-19 digits without a leading zero.
    package var id: String
    /// The volunteer's screen name.
    package var screenName: String
    /// 32 random bytes in base64url, known to nobody else.
    package var secret: String
    /// The path of the cluster's authority certificate.
    package var ca: String?
    /// The nodes' URLs, used if neither the command line nor the environment gives any.
    package var url: [String]?
    /// The invitation to register with.
    package var invite: String?

    package var credential: Credential { Credential(id: id, secret: secret) }

    /// A fresh identity.
    package init(screenName: String, using generator: inout some RandomNumberGenerator) {
        id = String(UInt64.random(in: 100_000_000_000_000_000...999_999_999_999_999_999, using: &generator))
        self.screenName = screenName
        let bytes = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
        secret = Base64URL.encode(bytes)
    }

    /// Why the profile is invalid; `nil` if it is valid.
    package var fault: String? {
        let digits = id.utf8
        if !(1...19).contains(digits.count) || digits.first == 0x30
            || !digits.allSatisfy({ (0x30...0x39).contains($0) })
        {
            return "id must be 1-19 digits without a leading zero"
        }
        let allowed = secret.utf8.allSatisfy { Self.isWord($0) || $0 == UInt8(ascii: "-") }
        let lengths: ClosedRange<Int> = CommonLimits.secretLengths
        return allowed && lengths.contains(secret.utf8.count)
            ? nil : "secret must be \(lengths.lowerBound)-\(lengths.upperBound) characters of A-Z a-z 0-9 - _"
    }

    /// Derives a screen name from a file name: its first 15 valid characters.
    package static func screenName(forFile path: String) -> String {
        let base = URL(fileURLWithPath: path).deletingPathExtension().lastPathComponent
        let allowed = base.utf8.filter(isWord).prefix(15)
        return allowed.isEmpty ? "volunteer" : String(decoding: allowed, as: UTF8.self)
    }

    package static func isScreenName(_ text: String) -> Bool {
        (1...15).contains(text.utf8.count) && text.utf8.allSatisfy(isWord)
    }

    /// A folder name for a cluster that is known only by its addresses. It never equals a fingerprint.
    package static func key(of nodes: [NodeAddress]) -> String {
        "url-" + SHA256.hash(Array(nodes.map(\.description).sorted().joined(separator: ",").utf8)).hex
    }

    private static func isWord(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
            true
        default: false
        }
    }
}

extension Profile {
    /// Reads the profile, or creates it with mode `0600`. Processes that create it concurrently get the same profile.
    ///
    /// - Parameter name: the screen name of a new profile; by default it follows from the file name.
    /// - Throws: ``ClientError/badInput(_:)`` when the file cannot be read, written or understood.
    package static func open(_ path: String, name: String? = nil) throws(ClientError) -> Profile {
        let files = FileManager.default
        if !files.fileExists(atPath: path) {
            var generator = SystemRandomNumberGenerator()
            try Profile(screenName: name ?? screenName(forFile: path), using: &generator).create(at: path)
        }
        guard let contents = files.contents(atPath: path), contents.count <= Limits.profileBytes else {
            throw .badInput("cannot read the profile \(path); check its permissions")
        }
        guard let profile = try? JSONCoding.decode(Profile.self, from: contents) else {
            throw .badInput("the profile \(path) is not JSON with id, screenName and secret; give another --profile")
        }
        if let fault = profile.fault { throw .badInput("the profile \(path) cannot be used: \(fault)") }
        return profile
    }

    private func create(at path: String) throws(ClientError) {
        let files = FileManager.default
        let draft = "\(path).\(ProcessInfo.processInfo.processIdentifier).new"
        defer { try? files.removeItem(atPath: draft) }
        do {
            // The file is private from the start, because some folders refuse a later change of its mode.
            let file: OpenFile<DiskError> = try .creating(draft)
            try file.write(JSONCoding.encode(self) + Array("\n".utf8))
            try file.sync()
            // Linking is atomic and fails if the file exists. The losing process then uses the winner's file.
            try files.linkItem(atPath: draft, toPath: path)
        } catch {
            guard files.fileExists(atPath: path) else {
                throw .badInput("cannot write the profile \(path); check that its folder exists and has space")
            }
        }
    }
}
