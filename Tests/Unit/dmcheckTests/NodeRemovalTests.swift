import CheckClient
import Testing
import dmcheck

@Suite("When the removal of a node is complete")
struct NodeRemovalTests {
    private let removal: NodeRemoval

    init() throws {
        removal = NodeRemoval(of: "c", in: try Self.view(10, of: "abc"), authority: try Self.authority(1, of: "abc"))
    }

    /// Each letter is a member's id.
    private static func view(_ version: Int, of ids: String, nameSuffix: String = "") throws -> Cluster {
        let members = ids.map { id in
            """
            {"name":"\(id)\(nameSuffix)","id":"\(id)","http":"\(id):1","peer":"\(id):2","state":"active",\
            "health":"alive","zone":"","weight":1,"shards":0,"leaders":0}
            """
        }
        let text = """
            {"id":"x","version":\(version),"stateVersion":1,"members":[\(members.joined(separator: ","))],"shards":[],\
            "ring":{"version":3},"balanced":true,"healthy":true,"underReplicated":0}
            """
        return try JSONCoding.decode(Cluster.self, from: Array(text.utf8))
    }

    private static func authority(_ generation: Int, of ids: String) throws -> Authority {
        let members = ids.map { #"{"http":"\#($0):1","key":"\#($0)"}"# }.joined(separator: ",")
        let text = #"{"certificate":"\#(generation)","members":[\#(members)]}"#
        return try JSONCoding.decode(Authority.self, from: Array(text.utf8))
    }

    @Test("a later list without the member ends the wait; an outdated list or a new name does not")
    func views() throws {
        #expect(removal.remainingWork(in: try Self.view(20, of: "ab")) == nil)
        #expect(removal.remainingWork(in: try Self.view(5, of: "ab")) != nil)
        #expect(removal.remainingWork(in: try Self.view(20, of: "abc", nameSuffix: "2")) == "c2 is still a member")
    }

    @Test("a node that has never heard of the member does not confirm its removal")
    func authorities() throws {
        #expect(removal.isConfirmed(by: [try Self.authority(2, of: "ab")]))
        #expect(!removal.isConfirmed(by: []))
        #expect(!removal.isConfirmed(by: [try Self.authority(1, of: "ab")]))
        #expect(!removal.isConfirmed(by: [try Self.authority(0, of: "ab"), try Self.authority(1, of: "abc")]))
    }
}
