import Foundation
import LocalCluster
import Logging
import NIOCore
import NIOPosix
import Node
import PeerNetwork
import TestSupport
import Testing
import Values

extension RealNodes {
    @Suite("Names and addresses of nodes", .timeLimit(.minutes(3)))
    final class AddressTests {
        /// A playground refuses every address but loopback.
        private static let noPlayground = ["env", "DMCHECK_PLAYGROUND=false", NodeProcess.program]

        private let folder: String = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID().uuidString)"
        private let nodes: [NodeProcess]

        /// A link-local address of this machine with its interface, such as `fe80::1%eth0`.
        private static let linkLocal: String? = ((try? System.enumerateDevices()) ?? []).lazy.compactMap { device in
            guard let address = device.address, address.isOnThisMachine, let text = address.ipAddress else {
                return nil
            }
            return text.hasPrefix("fe80:") ? "\(text)%\(device.name)" : nil
        }.first

        init() throws {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            let base = try Ports.freeBase(for: 3)
            nodes = (1...3).map { [folder] in NodeProcess($0, in: folder, basePort: base) }
        }

        deinit {
            NodeProcess.stop(nodes, with: SIGKILL)
            try? FileManager.default.removeItem(atPath: folder)
        }

        private func run(_ line: String, environment: [String: String] = [:]) async throws -> CommandRun {
            try await CommandRun.of(line.components(separatedBy: " "), scratch: folder, environment: environment)
        }

        private func list(at node: NodeProcess) async throws -> String {
            try await run("node list --data \(node.data)").output
        }

        /// A node in this process. Every name has `::1` and then `127.0.0.1`, but it listens only on the second.
        private func named(_ node: NodeProcess) -> NodeConfiguration {
            var configuration = NodeConfiguration(
                dataFolder: node.data, name: node.name, http: HostPort(host: "127.0.0.1", port: node.port),
                peer: HostPort(host: "127.0.0.1", port: node.port + 1), advertise: "\(node.name).example", shards: 2)
            configuration.addressBook = AddressBook(lookUp: { name in
                .success(["::1", "127.0.0.1"].compactMap { try? SocketAddress(ipAddress: $0, port: name.port) })
            })
            return configuration
        }

        private func peer(_ node: NodeProcess) -> HostPort {
            HostPort(host: "\(node.name).example", port: node.port + 1)
        }

        @Test("nodes found and join a cluster by names with both kinds of address, and a recovery hears them")
        func I18_bothKindsOfAddress() async throws {
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            let secret = ClusterSecret(ClusterSecret.newText())
            var founders: [Task<RunningNode, any Error>] = []
            for node in nodes.prefix(2) {
                try FileManager.default.createDirectory(atPath: node.folder, withIntermediateDirectories: true)
                var configuration = named(node)
                configuration.join = nodes.prefix(2).map(peer)
                (configuration.expected, configuration.clusterSecret) = (2, secret)
                founders.append(Task { [configuration] in try await RunningNode.start(configuration, logger: logger) })
            }
            var running: [RunningNode] = []
            for founder in founders {
                running.append(
                    try await withTaskCancellationHandler {
                        try await founder.value
                    } onCancel: {
                        founder.cancel()
                    })
            }

            var third = named(nodes[2])
            third.join = [peer(nodes[0])]
            try await eventually("there is a join token") {
                third.joinToken = try await run("join-token create --data \(nodes[0].data)").output
                return third.joinToken?.isEmpty == false
            }
            try FileManager.default.createDirectory(atPath: nodes[2].folder, withIntermediateDirectories: true)
            let joined = try await RunningNode.start(third, logger: logger)
            try await eventually(within: .seconds(120), "three nodes are balanced") {
                let text = try await list(at: nodes[0])
                return text.contains("survives the failure of 1 node") && text.hasSuffix("healthy, balanced\n")
            }
            try await joined.stop()

            // The name server is down by now, so only the folder knows the addresses.
            let replies = try await MajorityProbe.ask(
                around: nodes[2].data, addressBook: AddressBook(lookUp: { _ in .failure(.noNameServer) }))
            let expected = nodes.prefix(2).map { "asked \(peer($0)): it sees a healthy majority for 2 shards" }
            #expect(replies.map(\.description) == expected)
            for node in running { try await node.stop() }
        }

        @Test("a recovery passes over a foreign node at a member's address, and says so if there is no other")
        func I18_foreignNode() async throws {
            let (member, stopped) = (nodes[0], nodes[1])
            try member.launch(["--shards", "1", "--advertise", "localhost"])
            var token = ""
            try await eventually("there is a join token") {
                token = try await run("join-token create --data \(member.data)").output
                return !token.isEmpty
            }
            // A node remembers whichever answers first, the advertised address or its --join. So both are the name.
            let address = "localhost:\(member.port + 1)"
            try stopped.launch(NodeProcess.joinOptions(peers: [address], token: token, file: "\(folder)/token"))
            try await eventually(within: .seconds(120), "the second node is a member") {
                let text = try await list(at: member)
                return text.ranges(of: " active ").count == 2 && text.hasSuffix("healthy, balanced\n")
                    && Files.exists("\(stopped.data)/node.peers")
            }
            let foreign = nodes[2]
            try foreign.launch(["--shards", "1"])
            try await eventually("the foreign node serves") { try await list(at: foreign).contains("healthy") }
            stopped.kill()
            // A damaged file must not keep the question from being asked.
            try Files.write(["{\"localhost"], to: "\(stopped.data)/node.addresses")

            func replies(from hosts: [NodeProcess]) async throws -> [String] {
                let addresses = try hosts.map { try SocketAddress(ipAddress: "127.0.0.1", port: $0.port + 1) }
                let book = AddressBook(lookUp: { _ in .success(addresses) })
                return try await MajorityProbe.ask(around: stopped.data, addressBook: book).map(\.description)
            }
            async let both = replies(from: [foreign, member])
            async let foreignOnly = replies(from: [foreign])
            let asked = "asked \(address)"
            let reply = try await both.joined()
            #expect(reply.hasPrefix("\(asked): it sees a healthy majority for"))
            #expect(try await foreignOnly == ["\(asked): no answer (another node has taken that address)"])
        }

        @Test("a command reaches a node by its name while the look-up of an earlier name hangs")
        func I18_hangingNameInCommand() async throws {
            let node = nodes[0]
            try node.launch(["--shards", "1", "--advertise", "localhost"])
            try await eventually("it serves") { try await list(at: node).contains("healthy") }

            var environment = try await MadeUpNames.environment(in: folder)
            let urls = [MadeUpNames.hanging, "localhost"].map { "https://\($0):\(node.port)" }
            environment["DMCHECK_URL"] = urls.joined(separator: ",")
            environment["no_proxy"] = "*"
            // With more event loops, the two names might not meet.
            environment["NIO_SINGLETON_GROUP_LOOP_COUNT"] = "1"
            let counts = try await run(
                "counts --ca \(node.authority) --token-file \(node.data)/operator.token", environment: environment)
            #expect(counts.errorOutput == "dmcheck: \(urls[0]) does not answer; trying the other nodes\n")
            #expect(counts.status == 0)
        }

        @Test(
            "a node listens on a link-local address in --peer, which is given as it is or by a name",
            .enabled(if: linkLocal != nil, "needs an interface with IPv6"), arguments: [false, true])
        func linkLocalPeer(byName: Bool) async throws {
            let address = try #require(Self.linkLocal)
            let peer = HostPort(host: byName ? MadeUpNames.known : address, port: nodes[0].port + 1)
            let node = NodeProcess(name: "n1", folder: nodes[0].folder, port: nodes[0].port, peer: "\(peer)")
            defer { node.kill() }
            let variables = try await MadeUpNames.environment(in: folder, address: address).map { "\($0)=\($1)" }
            try node.launch(["--shards", "1"], command: ["env"] + variables + Self.noPlayground)
            try await node.wait(until: "serving", within: .seconds(60)) { try await list(at: node).contains("healthy") }

            let addresses = try AddressBook.askSystem(for: HostPort(host: address, port: peer.port)).get()
            let loop = MultiThreadedEventLoopGroup.singleton.any()
            let channel = try await Connecting.connect(to: addresses, on: loop, within: .seconds(10)) { $0 }.get()
            #expect(channel.remoteAddress == addresses.first)
            try await channel.close()
        }

        @Test(
            "a node that once ran alone says that --join leads to another cluster, and --data is refused with DMCHECK_URL"
        )
        func otherCluster() async throws {
            let (first, second) = (nodes[0], nodes[1])
            for node in [first, second] {
                try node.launch(["--shards", "1"])
                try await eventually("\(node.name) serves") { try await list(at: node).contains("healthy") }
            }
            second.kill()
            try second.launch(["--join", first.peer])
            let notice = "the --join of n2 leads to another cluster, at \(first.peer). n2 has not joined it"
            try await eventually("node list says so") { try await list(at: second).contains(notice) }
            try await eventually("the log says so") { Files.lines(second.log).contains { $0.contains(notice) } }
            #expect(try await list(at: second).hasSuffix("healthy, balanced\n"))

            let access = [
                "DMCHECK_URL": first.base, "DMCHECK_CA": first.authority,
                "DMCHECK_TOKEN_FILE": "\(first.data)/operator.token",
            ]
            for command in ["node list", "ready"] {
                let overridden = try await run("\(command) --data \(second.data)", environment: access)
                #expect(overridden.status == 2)
                #expect(overridden.errorOutput.contains("DMCHECK_URL names \(first.base), which may be another"))
                #expect(try await run(command, environment: access).errorOutput == "")
            }

            first.kill()
            try await eventually("the notice ends with that cluster") {
                let text = try await list(at: second)
                return text.contains("healthy") && !text.contains(notice)
            }
        }

        @Test("members that listen on another address than they advertise get advice that works")
        func wrongAdvertisement() async throws {
            let pair = Array(nodes.prefix(2))
            #expect(
                try await run("cluster-secret create --out \(folder)/secret --operator-token-out \(folder)/token")
                    .status == 0)
            let options =
                "--shards 1 --expect 2 --join \(pair[0].peer),\(pair[1].peer) --cluster-secret-file \(folder)/secret "
                + "--operator-token-file \(folder)/token --advertise"
            func list() async throws -> String {
                try await run("node list --data \(pair[0].data) --token-file \(folder)/token").output
            }
            for node in pair { try node.launch("\(options) 127.0.0.2".components(separatedBy: " ")) }
            let advice = "n2 answers at \(pair[1].peer), but not at 127.0.0.2:\(pair[1].port + 1)"
            try await eventually(within: .seconds(90), "node list names the address") {
                try await list().contains(advice)
            }
            #expect(try await !list().contains("UDP"))

            pair[1].kill()
            try pair[1].launch("\(options) 127.0.0.1".components(separatedBy: " "))
            try await eventually(within: .seconds(60), "the advice has worked") {
                let text = try await list()
                return text.hasSuffix("healthy, balanced\n") && !text.contains("answers at")
            }
        }

        @Test("a first start with a port in --advertise stores nothing, and a member only warns")
        func portInAdvertise() async throws {
            let node = nodes[0]
            try node.launch(["--advertise", "a.example:7481"], command: Self.noPlayground)
            #expect(await node.child?.ended(within: 30) == 1)
            #expect(node.logTail.contains("give only a.example"))
            #expect(!Files.exists(node.data))

            for options in [["--shards", "1"], ["--advertise", "a.example:7481"]] {
                try node.launch(options, command: Self.noPlayground)
                try await eventually("it serves") { try await list(at: node).contains("healthy") }
                node.kill()
            }
            #expect(Files.lines(node.log).count { $0.contains("give only a.example") } == 2)
        }

        @Test("a --peer whose name stands for loopback does not wait for other machines")
        func nameOfLoopback() async throws {
            #expect(try await run("cluster-secret create --out \(folder)/secret").status == 0)
            // Only the resolver knows that 127.1 is 127.0.0.1. No packet can be sent to fe80::1 without an interface.
            let node = NodeProcess(
                name: "n1", folder: nodes[0].folder, port: nodes[0].port, peer: "127.1:\(nodes[0].port + 1)")
            defer { node.kill() }
            try node.launch(
                [
                    "--advertise", "a.example", "--join", "[fe80::1]:1", "--cluster-secret-file", "\(folder)/secret",
                ], command: Self.noPlayground)
            #expect(await node.child?.ended(within: 30) == 1)
            #expect(node.logTail.contains("listens for peers on \(node.peer), which is 127.0.0.1 here"))
        }
    }
}
