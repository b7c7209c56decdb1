import COpenSSL
import FoundationEssentials

/// An X.509 certificate (RFC 5280), as its bytes and the parsed fields that this program uses.
package struct Certificate: Hashable, Sendable {
    /// One of the subject's alternative names (RFC 5280, section 4.2.1.6).
    package enum Name: Hashable, Sendable {
        case host(String)
        /// 4 or 16 bytes.
        case address([UInt8])
        case uri(String)
    }

    package let der: [UInt8]
    package let publicKey: PublicKey
    /// The subject's common name; empty when it has none.
    package let commonName: String
    /// The subject's organizational unit.
    package let unit: String?
    package let notValidBefore: Date
    package let notValidAfter: Date
    /// Names of other kinds are left out.
    package let names: [Name]
    /// Whether it may sign other certificates.
    package let isAuthority: Bool

    /// - Throws: ``CryptographyError`` unless the bytes are one certificate and nothing else.
    package init(der: [UInt8]) throws(CryptographyError) {
        let certificate = try Self.parse(der)
        defer { X509_free(certificate) }
        try self.init(certificate)
    }

    /// The certificates of a text, in their order; text between them is left out.
    ///
    /// - Throws: ``CryptographyError`` when one of them cannot be read, or there is none.
    package static func all(inPEM text: String) throws(CryptographyError) -> [Certificate] {
        var found: [Certificate] = []
        let failure = PEM.read(text) { bio -> CryptographyError? in
            while let certificate = PEM_read_bio_X509(bio, nil, nil, nil) {
                defer { X509_free(certificate) }
                do throws(CryptographyError) { found.append(try Certificate(certificate)) } catch { return error }
            }
            // OpenSSL reports the end of the text as a missing start line.
            let isEnd = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE
            defer { ERR_clear_error() }
            return isEnd && !found.isEmpty ? nil : CryptographyError("the text holds no whole certificate")
        }
        if let failure { throw failure }
        return found
    }

    private init(_ certificate: OpaquePointer) throws(CryptographyError) {
        guard let key = X509_get_X509_PUBKEY(certificate),
            let notValidBefore = Self.date(dmcheck_valid_from(certificate)),
            let notValidAfter = Self.date(dmcheck_valid_until(certificate))
        else { throw CryptographyError("the certificate lacks a part") }
        der = written { i2d_X509(certificate, $0) }
        publicKey = PublicKey(written: written { i2d_X509_PUBKEY(key, $0) })
        (self.notValidBefore, self.notValidAfter) = (notValidBefore, notValidAfter)
        commonName = Self.subject(NID_commonName, of: certificate) ?? ""
        unit = Self.subject(NID_organizationalUnitName, of: certificate)
        names = Self.names(of: certificate)
        isAuthority = X509_check_ca(certificate) == 1
    }

    /// The text form, with the line `BEGIN CERTIFICATE`.
    package var pem: String {
        PEM.write { bio in
            guard let certificate = try? Self.parse(der) else { return false }
            defer { X509_free(certificate) }
            return PEM_write_bio_X509(bio, certificate) == 1
        }
    }

    /// SHA-256 of ``der``, 32 bytes.
    package var fingerprint: [UInt8] { SHA256.hash(der) }

    /// Whether this key signed the certificate. Does not check the validity period.
    package func isSigned(by key: PublicKey) -> Bool {
        guard let certificate = try? Self.parse(der), let key = try? PublicKey.parse(key.der) else { return false }
        defer {
            X509_free(certificate)
            EVP_PKEY_free(key)
            ERR_clear_error()
        }
        return X509_verify(certificate, key) == 1
    }

    /// Whether the authority signed it and both are valid at that time.
    package func isIssued(by authority: Certificate, at time: Date) -> Bool {
        authority.isAuthority && isSigned(by: authority.publicKey)
            && [self, authority].allSatisfy { $0.notValidBefore <= time && time < $0.notValidAfter }
    }

    // MARK: Reading

    /// OpenSSL's form of the certificate; the caller frees it.
    fileprivate static func parse(_ der: [UInt8]) throws(CryptographyError) -> OpaquePointer {
        let parsed = der.withUnsafeBufferPointer { bytes -> OpaquePointer? in
            var position = bytes.baseAddress
            guard let certificate = d2i_X509(nil, &position, bytes.count) else { return nil }
            if position == bytes.baseAddress.map({ $0 + bytes.count }) { return certificate }
            X509_free(certificate)
            return nil
        }
        guard let parsed else { throw CryptographyError("invalid certificate") }
        return parsed
    }

    private static func date(_ time: UnsafeRawPointer?) -> Date? {
        var (days, seconds) = (Int32(0), Int32(0))
        guard dmcheck_time_since_1970(time, &days, &seconds) == 1 else { return nil }
        return Date(timeIntervalSince1970: Double(days) * 86400 + Double(seconds))
    }

    private static func subject(_ part: Int32, of certificate: OpaquePointer) -> String? {
        guard let string = dmcheck_subject_part(certificate, part) else { return nil }
        // 64 characters at most (RFC 5280, appendix A), of up to four bytes each.
        return String(decoding: bytes(of: string).prefix(256), as: UTF8.self)
    }

    /// The contents of an `ASN1_STRING`.
    private static func bytes(of string: UnsafeRawPointer) -> [UInt8] {
        Array(UnsafeBufferPointer(start: dmcheck_string_bytes(string), count: Int(dmcheck_string_length(string))))
    }

    private static func names(of certificate: OpaquePointer) -> [Name] {
        guard let found = X509_get_ext_d2i(certificate, NID_subject_alt_name, nil, nil) else { return [] }
        let stack = OpaquePointer(found)
        defer { GENERAL_NAMES_free(stack) }
        return (0..<OPENSSL_sk_num(stack)).compactMap { position in
            var kind = Int32(0)
            guard let name = OPENSSL_sk_value(stack, position)?.assumingMemoryBound(to: GENERAL_NAME.self),
                let value = GENERAL_NAME_get0_value(name, &kind), [GEN_DNS, GEN_URI, GEN_IPADD].contains(kind)
            else { return nil }
            let bytes = bytes(of: value)
            return switch kind {
            case GEN_DNS: .host(String(decoding: bytes, as: UTF8.self))
            case GEN_URI: .uri(String(decoding: bytes, as: UTF8.self))
            default: .address(bytes)
            }
        }
    }
}

/// The fields of a new certificate.
package struct CertificateContent: Sendable {
    /// What its key may be used for.
    package enum Role: Sendable {
        /// Signs certificates of others.
        case authority
        /// Authenticates a TLS server or client.
        case endpoint
    }

    package var commonName: String
    /// Distinguishes subjects with the same common name.
    package var unit: String?
    package var publicKey: PublicKey
    package var notValidBefore: Date
    package var notValidAfter: Date
    package var role: Role
    package var names: [Certificate.Name]

    package init(
        commonName: String, unit: String? = nil, publicKey: PublicKey, notValidBefore: Date, notValidAfter: Date,
        role: Role, names: [Certificate.Name] = []
    ) {
        self.commonName = commonName
        self.unit = unit
        self.publicKey = publicKey
        self.notValidBefore = notValidBefore
        self.notValidAfter = notValidAfter
        self.role = role
        self.names = names
    }

    /// The certificate, signed with ECDSA and SHA-256.
    ///
    /// - Parameter issuer: the authority; `nil` for one that signs itself.
    package func signed(by key: PrivateKey, of issuer: Certificate?) throws(CryptographyError) -> Certificate {
        let publicKey = try PublicKey.parse(self.publicKey.der)
        defer { EVP_PKEY_free(publicKey) }
        let signingKey = try PrivateKey.parse(key.der)
        defer { EVP_PKEY_free(signingKey) }
        guard let certificate = X509_new() else { throw CryptographyError("no memory for a certificate") }
        defer { X509_free(certificate) }
        let authority: OpaquePointer? = if let issuer { try Certificate.parse(issuer.der) } else { nil }
        defer { X509_free(authority) }
        // 2: version 3.
        guard X509_set_version(certificate, 2) == 1, setSerialNumber(certificate), setSubject(certificate),
            X509_set_issuer_name(certificate, X509_get_subject_name(authority ?? certificate)) == 1,
            ASN1_TIME_set(X509_getm_notBefore(certificate), Int(notValidBefore.timeIntervalSince1970)) != nil,
            ASN1_TIME_set(X509_getm_notAfter(certificate), Int(notValidAfter.timeIntervalSince1970)) != nil,
            X509_set_pubkey(certificate, publicKey) == 1, addUses(certificate, authority ?? certificate),
            addNames(certificate), X509_sign(certificate, signingKey, EVP_sha256()) > 0
        else { throw CryptographyError("the certificate cannot be made") }
        return try Certificate(der: written { i2d_X509(certificate, $0) })
    }

    /// 127 random bits: positive, and never the same twice.
    private func setSerialNumber(_ certificate: OpaquePointer) -> Bool {
        var random = SystemRandomNumberGenerator()
        var bytes = (0..<16).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        bytes[0] = bytes[0] & 0x7F | 0x40
        guard let number = BN_bin2bn(bytes, Int32(bytes.count), nil) else { return false }
        defer { BN_free(number) }
        return BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != nil
    }

    private func setSubject(_ certificate: OpaquePointer) -> Bool {
        let unit = unit.map { [(NID_organizationalUnitName, $0)] } ?? []
        let parts = [(NID_organizationName, "dmcheck")] + unit + [(NID_commonName, commonName)]
        // The name that the certificate lends out is constant since OpenSSL 4, so it gets a copy of a new one.
        guard let subject = X509_NAME_new() else { return false }
        defer { X509_NAME_free(subject) }
        let isWhole = parts.allSatisfy { kind, text in
            X509_NAME_add_entry_by_NID(subject, kind, MBSTRING_UTF8, Array(text.utf8), Int32(text.utf8.count), -1, 0)
                == 1
        }
        return isWhole && X509_set_subject_name(certificate, subject) == 1
    }

    private func addUses(_ certificate: OpaquePointer, _ authority: OpaquePointer) -> Bool {
        var extensions = [(NID_subject_key_identifier, "hash")]
        switch role {
        case .authority:
            extensions += [
                (NID_basic_constraints, "critical,CA:TRUE"),
                (NID_key_usage, "critical,keyCertSign,cRLSign"),
            ]
        case .endpoint:
            extensions += [
                (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
                (NID_ext_key_usage, "serverAuth,clientAuth"),
            ]
        }
        if authority != certificate { extensions.append((NID_authority_key_identifier, "keyid:always")) }
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, authority, certificate, nil, nil, 0)
        return extensions.allSatisfy { kind, value in
            guard let made = X509V3_EXT_conf_nid(nil, &context, kind, value) else { return false }
            defer { X509_EXTENSION_free(made) }
            return X509_add_ext(certificate, made, -1) == 1
        }
    }

    private func addNames(_ certificate: OpaquePointer) -> Bool {
        guard !names.isEmpty else { return true }
        guard let stack = GENERAL_NAMES_new() else { return false }
        defer { GENERAL_NAMES_free(stack) }
        for name in names {
            let (kind, type, bytes) =
                switch name {
                case .host(let host): (GEN_DNS, V_ASN1_IA5STRING, Array(host.utf8))
                case .uri(let uri): (GEN_URI, V_ASN1_IA5STRING, Array(uri.utf8))
                case .address(let address): (GEN_IPADD, V_ASN1_OCTET_STRING, address)
                }
            guard let value = dmcheck_new_string(type, bytes, Int32(bytes.count)), let entry = GENERAL_NAME_new()
            else { return false }
            GENERAL_NAME_set0_value(entry, kind, value)
            guard OPENSSL_sk_push(stack, entry) > 0 else { return false }
        }
        return X509_add1_ext_i2d(certificate, NID_subject_alt_name, UnsafeMutableRawPointer(stack), 0, 0) == 1
    }
}
