import Cryptography
import Testing

@Suite("Base64url")
struct Base64URLTests {
    @Test(
        "every length is written without padding and read back",
        arguments: [([0xFB], "-w"), ([0xFB, 0xFF], "-_8"), ([0xFB, 0xFF, 0], "-_8A")] as [([UInt8], String)])
    func spelling(bytes: [UInt8], text: String) {
        #expect(Base64URL.encode(bytes) == text)
        #expect(Base64URL.decode(text) == bytes)
    }

    @Test(
        "any other spelling is refused",
        arguments: ["", "A", "AAAAA", "-x", "-w==", "====", "+/8A", "AA A", "AAA\n", "éé"])
    func refusal(text: String) { #expect(Base64URL.decode(text) == nil) }
}
