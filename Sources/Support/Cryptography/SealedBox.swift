import COpenSSL

/// ChaCha20-Poly1305 (RFC 8439): authenticated encryption.
package enum SealedBox {
    /// Lengths in bytes.
    package static let keyByteCount = 32
    package static let nonceByteCount = 12
    package static let tagByteCount = 16

    /// The encrypted bytes, then the tag.
    ///
    /// - Parameters:
    ///   - nonce: never used twice with one key.
    ///   - context: bytes that are not part of the result and must be the same when it is opened.
    package static func seal(_ plain: [UInt8], key: [UInt8], nonce: [UInt8], context: [UInt8]) -> [UInt8] {
        guard let sealed = run(plain, key, nonce, context, encrypts: true, tag: []) else {
            preconditionFailure("sealing cannot fail with a valid key and nonce")
        }
        return sealed
    }

    /// The plaintext; `nil` if the key, the nonce or the context differs, or a byte was changed.
    package static func open(_ sealed: [UInt8], key: [UInt8], nonce: [UInt8], context: [UInt8]) -> [UInt8]? {
        guard sealed.count >= tagByteCount else { return nil }
        return run(
            Array(sealed.dropLast(tagByteCount)), key, nonce, context, encrypts: false,
            tag: Array(sealed.suffix(tagByteCount)))
    }

    private static func run(
        _ input: [UInt8], _ key: [UInt8], _ nonce: [UInt8], _ context: [UInt8], encrypts: Bool, tag: [UInt8]
    ) -> [UInt8]? {
        precondition(
            key.count == keyByteCount && nonce.count == nonceByteCount, "the key or the nonce has the wrong length")
        guard let cipher = EVP_CIPHER_CTX_new() else { return nil }
        defer { EVP_CIPHER_CTX_free(cipher) }
        let direction: Int32 = encrypts ? 1 : 0
        var (count, last) = (Int32(0), Int32(0))
        var output = [UInt8](repeating: 0, count: input.count + tagByteCount)
        var tag = tag
        guard EVP_CipherInit_ex(cipher, EVP_chacha20_poly1305(), nil, key, nonce, direction) == 1,
            encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, Int32(tagByteCount), &tag) == 1,
            EVP_CipherUpdate(cipher, nil, &count, context, Int32(context.count)) == 1,
            EVP_CipherUpdate(cipher, &output, &count, input, Int32(input.count)) == 1,
            output.withUnsafeMutableBufferPointer({
                EVP_CipherFinal_ex(cipher, $0.baseAddress.map { $0 + Int(count) }, &last)
            }) == 1
        else { return nil }
        output.removeLast(output.count - Int(count + last))
        guard encrypts else { return output }
        tag = [UInt8](repeating: 0, count: tagByteCount)
        guard EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, Int32(tagByteCount), &tag) == 1 else { return nil }
        return output + tag
    }
}
