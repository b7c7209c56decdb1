import Node
import TestConditions
import Testing

@Suite("The operator of a restored cluster", .needsRealNodes, .timeLimit(.minutes(2)))
struct RestoredOperatorTests {
    @Test("the token given at the first start works, and one given at a later start does not")
    func givenToken() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/new"
            try await FolderNode.run(in: scratch + "/old") { node in _ = try await node.backup(to: scratch + "/b") }
            #expect(!NodeConfiguration.belongsToCluster(folder: folder))
            _ = try Restore.run(scratch + "/b", into: folder)
            #expect(NodeConfiguration.belongsToCluster(folder: folder))
            let first = ClusterSecret.newOperatorToken()
            let later = ClusterSecret.newOperatorToken()
            for given in [first, later] {
                try await FolderNode.run(in: folder, operatorToken: given) { (node) async throws in
                    #expect(node.operatorToken == first)
                    #expect(try await node.call("GET", "/v1/counts", token: first).status == 200)
                    #expect(try await node.call("GET", "/v1/counts", token: later).status == 401)
                }
            }
        }
    }
}
