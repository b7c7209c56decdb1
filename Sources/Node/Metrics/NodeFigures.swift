import Cryptography

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A node's local statistics, read at each scrape: certificate expiry and disk space.
struct NodeFigures: Sendable {
    /// The node's id, used to find it in the member list.
    var node: String
    /// Expiry of the HTTP port's certificate, in seconds since 1970.
    var clientsCertificateEnds: Double?
    /// Expiry of the peer port's certificate, in seconds since 1970.
    var peersCertificateEnds: Double?
    /// The disk that holds the data folder.
    var disk: Disk?

    /// File system space, in bytes.
    struct Disk: Sendable {
        /// Space available to an unprivileged user.
        var free: Double
        /// Total size.
        var size: Double

        init?(under path: String) {
            var found = statvfs()
            guard statvfs(path, &found) == 0 else { return nil }
            free = Double(found.f_bavail) * Double(found.f_frsize)
            size = Double(found.f_blocks) * Double(found.f_frsize)
        }
    }

    /// Returns a function that reads the current values from the data folder.
    static func source(of folder: DataFolder, node: String) -> @Sendable () -> NodeFigures {
        {
            let end = certificateEnd(in: folder)
            return NodeFigures(
                node: node, clientsCertificateEnds: end, peersCertificateEnds: end, disk: Disk(under: folder.path))
        }
    }

    private static func certificateEnd(in folder: DataFolder) -> Double? {
        guard let pem = try? PrivateFile.read(folder.certificates + "/node.pem"),
            let certificate = try? Certificate.all(inPEM: String(decoding: pem, as: UTF8.self)).first
        else { return nil }
        return certificate.notValidAfter.timeIntervalSince1970
    }
}
