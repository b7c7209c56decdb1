import Coding
import Coordinator
import Cryptography
import Foundation
import Node
import ShardStore
import TestConditions
import Testing

@Suite("A start makes again what can be derived", .needsRealNodes, .timeLimit(.minutes(2)))
struct DerivedFileTests {
    private func certificates(in folder: String) throws -> CertificateFolder.Contents {
        try #require(try CertificateFolder(path: folder + "/certs").load())
    }

    private func registeredKeys(in folder: String) throws -> [[UInt8]] {
        try Registry(encoded: #require(try NodeLog(path: folder + "/node.db").registryState()).bytes).members.map(\.key)
    }

    @Test("a single node keeps its data and its authority, whichever of these files is empty or missing")
    func singleNode() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            let before = try await FolderNode.run(in: folder) { node in
                try await node.add(10, prefix: "user")
                return try await node.export()
            }
            let authority = try certificates(in: folder).authority
            for name in [
                "node.json", "certs/ca.pem", "certs/ca.key", "certs/node.pem", "certs/node.new", "certs/node.key",
                "certs",
            ] {
                let file = URL(filePath: "\(folder)/\(name)")
                if name == "certs" { try FileManager.default.removeItem(at: file) } else { try Data().write(to: file) }
                #expect(try await FolderNode.run(in: folder) { try await $0.export() } == before, "\(name)")
                let made = try certificates(in: folder)
                #expect(made.authority == authority, "\(name)")
                #expect(try registeredKeys(in: folder) == [made.node.key.publicKey.fingerprint], "\(name)")
            }
        }
    }

    @Test("a node that waits because of its log's checksums starts once they are deleted")
    func deletedChecksums() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(10, prefix: "user") }
            try Data("\(folder)/node.db-sums: the checksums are gone".utf8)
                .write(to: URL(filePath: folder + "/node.damaged"))
            try FileManager.default.removeItem(atPath: folder + "/node.db-sums")
            #expect(try await FolderNode.run(in: folder) { try await $0.export() }.count == 10)
            #expect(!FileManager.default.fileExists(atPath: folder + "/node.damaged"))
        }
    }

    @Test("a key whose private half has changed counts as damaged")
    func changedKey() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { _ in }
            var der = try certificates(in: folder).node.key.der
            // In PKCS #8, the 32 bytes of the private half begin at byte 36.
            der[50] ^= 1
            try PrivateKey(der: der).pem.write(toFile: folder + "/certs/node.key", atomically: true, encoding: .utf8)
            #expect(throws: StartError.self) { try certificates(in: folder) }
        }
    }

    @Test("a node that is not the only voter gets no new key until it has recovered")
    func lostKeyOfMember() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(10, prefix: "user") }
            try RecoveryTests.loseMajority(of: folder)
            let keys = try registeredKeys(in: folder)
            try Data().write(to: URL(filePath: folder + "/certs/node.key"))
            let error = await #expect(throws: StartError.self) { try await FolderNode.run(in: folder) { _ in } }
            #expect(error?.remedy.contains(#/empty folder.*shard recover/#) == true)
            #expect(try registeredKeys(in: folder) == keys)
            _ = try Recovery.run(folder, gone: nil, at: "2026-01-31T00:00:00.000Z")
            #expect(try await FolderNode.run(in: folder) { try await $0.export() }.count == 11)
        }
    }

    @Test("no new cluster is founded over the shards of a folder that has lost its identity")
    func noIdentity() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { _ in }
            for name in ["node.json", "node.db"] { try Data().write(to: URL(filePath: "\(folder)/\(name)")) }
            let token = try Data(contentsOf: URL(filePath: folder + "/operator.token"))
            await #expect(throws: StoreError.self) { try await FolderNode.run(in: folder) { _ in } }
            #expect(try Data(contentsOf: URL(filePath: folder + "/operator.token")) == token)
        }
    }
}
