import Routes
import Synchronization
import Testing

@Suite("I24: the authority is not converted for each caller")
struct CertificateTextsTests {
    @Test("each certificate is converted once, and a new one gets its own text")
    func once() {
        let conversions: Mutex<Int> = Mutex(0)
        let texts = CertificateTexts { der in
            conversions.withLock { $0 += 1 }
            return "\(der)"
        }
        let asked: [[UInt8]] = [[1], [1], [2], [1], [2]]
        #expect(asked.map(texts.text(of:)) == ["[1]", "[1]", "[2]", "[1]", "[2]"])
        let count: Int = conversions.withLock { $0 }
        #expect(count == 2)
    }

    @Test("other bytes have no text")
    func noCertificate() { #expect(CertificateTexts().text(of: [1, 2, 3]) == nil) }
}
