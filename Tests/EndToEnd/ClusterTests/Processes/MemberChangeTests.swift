import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import NIOSSL
import TestSupport
import Testing

extension RealNodes {
    @Suite("Membership changes under load")
    struct MemberChangeTests {
        @Test("two nodes are added and removed: clients do not notice, nothing acknowledged is lost")
        func threeToFiveAndBack() async throws {
            try await TestCluster.run(spare: 2) { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    let began = ContinuousClock.now
                    let added = try await cluster.add(2)
                    try await cluster.waitUntilSettled()
                    print("3 -> 5 in \((ContinuousClock.now - began).seconds) s: \(load.summary)")
                    for name in added {
                        #expect(try await cluster.view().member(name)?.shards ?? 0 > 0, "\(name) has its share")
                    }
                    load.writer.forgetGaps()
                    let leaves = ContinuousClock.now
                    for name in added { try await cluster.remove(name) }
                    try await cluster.waitUntilSettled()
                    print("5 -> 3 in \((ContinuousClock.now - leaves).seconds) s: \(load.summary)")
                }
                try await cluster.checkReplicas()
            }
        }

        @Test("a node with a lost disk is replaced: a node with a new name joins, and the old one is removed")
        func wipedNodeReplaced() async throws {
            try await TestCluster.run(spare: 1) { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    let lost = try cluster.process("n3")
                    lost.kill()
                    try lost.wipe()
                    try await load.goOn()
                    try await cluster.add()
                    try await cluster.remove("n3")
                    try await cluster.waitUntilSettled()
                    print("replaced: \(load.summary)")
                }
                #expect(try await cluster.view().names == ["n1", "n2", "n4"])
                try await cluster.checkReplicas()
            }
        }

        @Test("a removed node that is restarted exits with the reason")
        func removedNodeStarted() async throws {
            try await TestCluster.run(spare: 1) { cluster in
                let name = try #require(try await cluster.add().first)
                let process = try cluster.process(name)
                try await cluster.remove(name)
                try process.launch()
                #expect(await process.ended() == 1)
                #expect(process.logTail.contains("this node was removed from the cluster"), "\(process.logTail)")
            }
        }

        @Test("removing a node rotates the authority; clients can use the new one, and the old one for a day")
        func newAuthority() async throws {
            try await TestCluster.run(spare: 1) { cluster in
                let remaining = try cluster.process("n1")
                let authority = "\(remaining.data)/certs/ca.pem"
                let before = try Data(contentsOf: URL(fileURLWithPath: authority))
                let name = try #require(try await cluster.add().first)
                try await cluster.remove(name)
                try await eventually("every node has the new authority") {
                    try cluster.processes.allSatisfy { try Data(contentsOf: URL(filePath: $0.authority)) != before }
                }
                for trusted in [before, try Data(contentsOf: URL(fileURLWithPath: authority))] {
                    var tls = TLSConfiguration.makeClientConfiguration()
                    tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(Array(trusted)))
                    let http = HTTPClient(
                        eventLoopGroupProvider: .singleton, configuration: .init(tlsConfiguration: tls))
                    for process in cluster.processes {
                        let request = HTTPClientRequest(url: "\(process.base)/healthz")
                        let status = try? await http.execute(request, timeout: .seconds(10)).status
                        #expect(status == .ok, "\(process.name), with the old one: \(trusted == before)")
                    }
                    try await http.shutdown()
                }
            }
        }

        /// `HandoverTests` bounds the pause in virtual time, and `Scripts/bench --cluster` measures it.
        @Test("a rolling restart by SIGTERM: each node exits with 0, the others go on, and clients only retry")
        func rollingRestart() async throws {
            try await TestCluster.run { cluster in
                try await ClusterLoad.run(on: cluster) { load in
                    for process in cluster.processes {
                        #expect(await process.terminate() == 0)
                        try await load.goOn()
                        try await cluster.start(process.name)
                        try await cluster.waitUntilSettled()
                        try await load.goOn()
                    }
                    print("rolling restart: \(load.summary)")
                }
                try await cluster.checkReplicas()
            }
        }
    }
}
