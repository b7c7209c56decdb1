import COpenSSL

/// An error reported by OpenSSL.
package struct CryptographyError: Error, CustomStringConvertible {
    package let description: String

    /// Takes the oldest error of this thread's queue and empties it.
    init(_ step: String) {
        var text = [CChar](repeating: 0, count: 256)
        let code = ERR_get_error()
        ERR_error_string_n(code, &text, text.count)
        ERR_clear_error()
        let reason = String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
        description = code == 0 ? step : "\(step): \(reason)"
    }
}

/// A public key as its `SubjectPublicKeyInfo` in DER (RFC 5280, section 4.1.2.7): equal keys have equal bytes.
package struct PublicKey: Hashable, Sendable {
    package let der: [UInt8]

    /// - Throws: ``CryptographyError`` unless the bytes are one key and nothing else.
    package init(der: [UInt8]) throws(CryptographyError) {
        let key = try Self.parse(der)
        EVP_PKEY_free(key)
        self.der = der
    }

    /// Without a check, for bytes that OpenSSL wrote.
    init(written der: [UInt8]) { self.der = der }

    /// SHA-256 of ``der``, 32 bytes.
    package var fingerprint: [UInt8] { SHA256.hash(der) }

    /// OpenSSL's form of the key; the caller frees it.
    static func parse(_ der: [UInt8]) throws(CryptographyError) -> OpaquePointer {
        let parsed = der.withUnsafeBufferPointer { bytes -> OpaquePointer? in
            var position = bytes.baseAddress
            guard let key = d2i_PUBKEY(nil, &position, bytes.count) else { return nil }
            if position == bytes.baseAddress.map({ $0 + bytes.count }) { return key }
            EVP_PKEY_free(key)
            return nil
        }
        guard let parsed else { throw CryptographyError("the bytes are not a public key") }
        return parsed
    }
}

/// A private key on the curve P-256, for ECDSA signatures.
package struct PrivateKey: Sendable {
    /// PKCS #8 (RFC 5958) in DER.
    package let der: [UInt8]
    package let publicKey: PublicKey

    /// A new key.
    package static func make() throws(CryptographyError) -> PrivateKey {
        guard let key = dmcheck_new_p256_key() else { throw CryptographyError("a key cannot be made") }
        defer { EVP_PKEY_free(key) }
        return try PrivateKey(key)
    }

    /// - Throws: ``CryptographyError`` unless the bytes are a private key.
    package init(der: [UInt8]) throws(CryptographyError) {
        let key = try Self.parse(der)
        defer { EVP_PKEY_free(key) }
        try self.init(key)
    }

    /// - Throws: ``CryptographyError`` when the text holds no private key, or an encrypted one.
    package init(pem: String) throws(CryptographyError) {
        // Pass an empty password, so that OpenSSL does not prompt for one.
        let key = PEM.read(pem) { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in 0 }, nil) }
        guard let key else { throw CryptographyError("the text holds no private key") }
        defer { EVP_PKEY_free(key) }
        try self.init(key)
    }

    private init(_ key: OpaquePointer) throws(CryptographyError) {
        guard EVP_PKEY_get_base_id(key) == EVP_PKEY_EC, let info = EVP_PKEY2PKCS8(key) else {
            throw CryptographyError("the key is not an elliptic curve key")
        }
        defer { PKCS8_PRIV_KEY_INFO_free(info) }
        der = written { i2d_PKCS8_PRIV_KEY_INFO(info, $0) }
        publicKey = PublicKey(written: written { i2d_PUBKEY(key, $0) })
    }

    /// The text form, with the line `BEGIN PRIVATE KEY`.
    package var pem: String {
        PEM.write { bio in
            guard let key = try? Self.parse(der) else { return false }
            defer { EVP_PKEY_free(key) }
            return PEM_write_bio_PKCS8PrivateKey(bio, key, nil, nil, 0, nil, nil) == 1
        }
    }

    /// OpenSSL's form of the key; the caller frees it.
    static func parse(_ der: [UInt8]) throws(CryptographyError) -> OpaquePointer {
        let key = der.withUnsafeBufferPointer { bytes in
            var position = bytes.baseAddress
            return d2i_AutoPrivateKey(nil, &position, bytes.count)
        }
        guard let key else { throw CryptographyError("the bytes are not a private key") }
        return key
    }
}

/// The text form of keys and certificates (RFC 7468).
enum PEM {
    static func read<Value>(_ text: String, _ body: (OpaquePointer) -> Value?) -> Value? {
        let bytes = Array(text.utf8)
        guard let bio = BIO_new_mem_buf(bytes, Int32(clamping: bytes.count)) else { return nil }
        defer { BIO_free(bio) }
        return withExtendedLifetime(bytes) { body(bio) }
    }

    static func write(_ body: (OpaquePointer) -> Bool) -> String {
        guard let bio = BIO_new(BIO_s_mem()) else { preconditionFailure("no memory for a PEM text") }
        defer { BIO_free(bio) }
        guard body(bio) else { preconditionFailure("a parsed value can be written as PEM") }
        var text = [UInt8](repeating: 0, count: Int(BIO_ctrl_pending(bio)))
        BIO_read(bio, &text, Int32(text.count))
        return String(decoding: text, as: UTF8.self)
    }
}

/// The DER form of what `encode` (an `i2d` function) writes.
func written(_ encode: (UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>?) -> Int32) -> [UInt8] {
    let length = Int(encode(nil))
    precondition(length > 0, "a parsed or generated value can be written as DER")
    return [UInt8](unsafeUninitializedCapacity: length) { buffer, count in
        var position = buffer.baseAddress
        count = Int(encode(&position))
    }
}
