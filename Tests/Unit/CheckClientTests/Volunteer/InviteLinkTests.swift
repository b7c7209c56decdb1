import CheckClient
import Testing

@Suite("Reading an invite link")
struct InviteLinkTests {
    private static let digits = String(repeating: "0a", count: 32)

    @Test("it holds addresses, fingerprint and invite; unknown fields are ignored")
    func fields() throws {
        let text = " https://a.example:1/volunteer#invite=-x_,ca=\(Self.digits.uppercased()),new=1,node=%5B::1%5D:2\n"
        let link = try InviteLink(text)
        #expect(link.nodes.map(\.description) == ["https://a.example:1", "https://[::1]:2"])
        #expect(link.nodes.map(\.isLoopback) == [false, true])
        #expect(link.fingerprint == Self.digits)
        #expect(InviteLink.invite(in: text) == "-x_")
        #expect(InviteLink.invite(in: "-x_") == "-x_")
    }

    @Test("plain HTTP on loopback needs no fingerprint")
    func plain() throws {
        let link = try InviteLink("http://127.0.0.1:1/volunteer#invite=x")
        #expect(link.fingerprint == nil)
    }

    private static let invalid: [String] = [
        "", "SECRET", "https://a:1", "https://a:1/volunteer#invite=SECRET", "https://a:1/volunteer#ca=\(digits)",
        "https://a:1/volunteer#invite=SECRET,ca=\(digits.dropLast())",
        "https://a:1/volunteer#invite=SECRET,ca=../\(digits.dropLast(3))",
        "https://a:1/volunteer#invite=SECRET,ca=\(digits),node=http://b:1",
        "https://a:1,http://b:1/volunteer#invite=SECRET,ca=\(digits)",
        "https://a:1/volunteer#invite=SECRET,ca=\(digits),\(String(repeating: "x", count: 4096))",
        "http://127.0.0.1:1/volunteer#invite=SECRET,ca=\(digits)", "http://127.example:1/volunteer#invite=SECRET",
        "http://127.0.0.1:1/volunteer#invite=SECRET,node=b:1",
    ]

    @Test("a damaged or unprotected link is refused without showing its invite")
    func refused() {
        for text in Self.invalid {
            let error = #expect(throws: ClientError.self, "\(text)") { try InviteLink(text) }
            #expect(error?.description.contains("SECRET") == false)
        }
    }
}
