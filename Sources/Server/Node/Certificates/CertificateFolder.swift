import Cryptography
import Foundation

/// A node's `certs` folder: `ca.pem`, `node.pem` (the node's certificate, then cross-certificates from earlier
/// authorities) and `node.key`. The folder has mode `0700` and the files `0600`. Each file is replaced atomically.
///
/// A founding node keeps `ca.key` here until the registry stores it; see ``removeAuthorityKey()``. During a renewal,
/// `node.new` holds the new certificate and its key.
package struct CertificateFolder: Sendable {
    package let path: String

    package init(path: String) {
        self.path = path
    }

    package struct Contents: Sendable {
        package var authority: Certificate
        /// The contents of `ca.key`; `nil` once only the registry stores the key.
        package var authorityKey: PrivateKey?
        package var node: NodeCertificate

        package init(authority: Certificate, authorityKey: PrivateKey? = nil, node: NodeCertificate) {
            self.authority = authority
            self.authorityKey = authorityKey
            self.node = node
        }
    }

    private var authorityFile: String { path + "/ca.pem" }
    private var authorityKeyFile: String { path + "/ca.key" }
    private var nodeFile: String { path + "/node.pem" }
    private var nodeKeyFile: String { path + "/node.key" }
    private var nextFile: String { path + "/node.new" }

    /// Loads the certificates, or creates them if there are none. Renews the node's certificate if it is due.
    ///
    /// - Parameters:
    ///   - hosts: the node's host names and addresses, besides loopback.
    ///   - mayFound: whether to create a new authority if the folder is empty.
    package func prepare(
        cluster: String, node: String, hosts: [String], mayFound: Bool, now: Date
    ) throws(StartError) -> Contents {
        guard var contents = try load() else {
            guard mayFound else { throw damage("\(nodeFile) is missing") }
            let authority = try made { try CertificateAuthority.found(cluster: cluster, now: now) }
            let issued = try made { try authority.issue(node: node, hosts: hosts, now: now) }
            let contents = Contents(authority: authority.certificate, authorityKey: authority.key, node: issued)
            try store(contents)
            return contents
        }
        let isDue =
            contents.node.needsRenewal(hosts: hosts, now: now) || !contents.node.names(cluster: cluster, node: node)
        if let key = contents.authorityKey, isDue {
            let authority = CertificateAuthority(certificate: contents.authority, key: key)
            try renew(&contents, by: authority, node: node, hosts: hosts, now: now)
            try store(contents)
        }
        return contents
    }

    /// Issues a new certificate for the node's key. It stores nothing.
    ///
    /// - Parameter chain: cross-certificates from earlier authorities to this one.
    package func renew(
        _ contents: inout Contents, by authority: CertificateAuthority, chain: [Certificate] = [], node: String,
        hosts: [String], now: Date
    ) throws(StartError) {
        let key = contents.node.key
        let certificate = try made {
            try authority.issue(
                for: key.publicKey, node: node, hosts: hosts, now: now, replacing: contents.node.certificate)
        }
        contents.authority = authority.certificate
        contents.node = NodeCertificate(certificate: certificate, key: key, chain: chain)
    }

    /// Writes the authority, the node's certificates and its key to `node.new`, and then each to its own file. After a
    /// crash at any point, ``load()`` finds either the old set or the new one.
    package func store(_ contents: Contents) throws(StartError) {
        try PrivateFile.makeFolder(path)
        if let key = contents.authorityKey { try write(key.pem, to: authorityKeyFile) }
        let certificates = [contents.authority, contents.node.certificate] + contents.node.chain
        try write(certificates.map(\.pem).joined() + contents.node.key.pem, to: nextFile)
        try settle()
    }

    /// Removes `ca.key`: to be called once the registry holds the authority and its key, durably.
    package func removeAuthorityKey() throws(StartError) { try remove(authorityKeyFile) }

    /// Completes an unfinished ``store(_:)``.
    private func settle() throws(StartError) {
        guard let next = try PrivateFile.read(nextFile) else { return }
        let text = String(decoding: next, as: UTF8.self)
        guard let start = text.range(of: Self.certificateEnd)?.upperBound,
            let end = text.range(of: Self.certificateEnd, options: .backwards)?.upperBound, start < end
        else { throw damage("\(nextFile) holds no certificate") }
        // A damaged copy of the key must not replace an intact one.
        _ = try privateKey(Array(text[end...].utf8), nextFile)
        try write(String(text[end...]), to: nodeKeyFile)
        try write(String(text[..<start]), to: authorityFile)
        try write(String(text[start..<end]), to: nodeFile)
        try remove(nextFile)
    }

    private static let certificateEnd = "-----END CERTIFICATE-----\n"

    /// - Returns: `nil` if there is no node certificate yet.
    /// - Throws: if a file is missing, damaged or does not match the others.
    package func load() throws(StartError) -> Contents? {
        try settle()
        guard let nodePEM = try PrivateFile.read(nodeFile) else { return nil }
        let authority = try certificates(required(authorityFile), authorityFile)[0]
        let chain = try certificates(nodePEM, nodeFile)
        let node = chain[0]
        let key = try privateKey(required(nodeKeyFile), nodeKeyFile)
        var authorityKey: PrivateKey?
        if let pem = try PrivateFile.read(authorityKeyFile) {
            let read = try privateKey(pem, authorityKeyFile)
            guard read.publicKey == authority.publicKey else { throw mismatch(authorityKeyFile, authorityFile) }
            authorityKey = read
        }
        guard node.isSigned(by: authority.publicKey) else {
            throw mismatch(nodeFile, authorityFile)
        }
        let issued = NodeCertificate(certificate: node, key: key, chain: Array(chain.dropFirst()))
        guard issued.isWhole else { throw mismatch(nodeKeyFile, nodeFile) }
        return Contents(authority: authority, authorityKey: authorityKey, node: issued)
    }

    /// The key in `node.key`, whatever is wrong with the other files; `nil` if it is missing or damaged.
    func nodeKey() throws(StartError) -> PrivateKey? {
        try PrivateFile.read(nodeKeyFile).flatMap { try? privateKey($0, nodeKeyFile) }
    }

    private func required(_ file: String) throws(StartError) -> [UInt8] {
        guard let bytes = try PrivateFile.read(file) else { throw damage("\(file) is missing") }
        return bytes
    }

    /// - Returns: at least one certificate.
    private func certificates(_ bytes: [UInt8], _ file: String) throws(StartError) -> [Certificate] {
        guard let found = try? Certificate.all(inPEM: String(decoding: bytes, as: UTF8.self)),
            found.allSatisfy({ (try? $0.forTLS()) != nil })
        else { throw damage("\(file) holds no certificate") }
        return found
    }

    private func privateKey(_ bytes: [UInt8], _ file: String) throws(StartError) -> PrivateKey {
        // The file holds the public half too. Only a signature shows that the private half still belongs to it.
        guard let key = try? PrivateKey(pem: String(decoding: bytes, as: UTF8.self)),
            let proof = try? NodeCertificate.proof(of: key, now: Date()), proof.certificate.isSigned(by: key.publicKey)
        else { throw damage("\(file) holds no private key") }
        return key
    }

    private func mismatch(_ file: String, _ other: String) -> StartError {
        damage("\(file) does not belong to \(other)")
    }

    /// ``CertificateRepair`` handles these errors.
    private func damage(_ problem: String) -> StartError {
        StartError(problem, remedy: "start the node again, which recreates its certificates")
    }

    /// Not synced: a file that a power loss brings back is removed again by the same call after the restart.
    private func remove(_ file: String) throws(StartError) {
        if unlink(file) != 0, errno != ENOENT { throw StartError.writing(file, errno) }
    }

    private func write(_ pem: String, to file: String) throws(StartError) {
        try PrivateFile.write(pem.utf8, to: file)
    }

    private func made<Made>(_ body: () throws -> Made) throws(StartError) -> Made {
        do {
            return try body()
        } catch {
            throw StartError(
                "a certificate cannot be made (\(error))", remedy: "check the machine's clock and --advertise")
        }
    }
}
