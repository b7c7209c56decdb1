import Foundation
import LocalCluster
import NIOCore
import NIOPosix
import Synchronization

/// The name servers of a run in namespaces. They give each node's name an IPv4 and an IPv6 address (RFC 1035, RFC 3596).
///
/// Their faults affect only the nodes. This program and its commands always get the true answer.
final class NameServer: Sendable {
    enum Fault: Sendable {
        /// Questions about this name are not answered.
        case hangingName(String)
        /// The first of the two servers answers nothing.
        case silentFirstServer
        /// This name has a further address of each family, which comes first and drops every packet.
        case deadAddresses(String)
    }

    private static let servers: [String] = ["10.199.0.53", "10.199.0.54"]

    private let fault = Mutex<Fault?>(nil)

    /// Starts the servers, and makes them the only ones of this mount namespace. `nil` if that or IPv6 is not possible.
    ///
    /// - Parameter folder: receives the resolver's files.
    static func start(in folder: String) async -> NameServer? {
        let server = NameServer()
        do {
            try await Namespaces.prepareNames(servers: servers)
            for address in servers {
                _ = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                    .channelInitializer { $0.pipeline.addHandler(Responder(server, isFirst: address == servers[0])) }
                    .bind(host: address, port: 53).get()
            }
            try await replace("resolv.conf", by: servers.map { "nameserver \($0)" }, in: folder)
            if Files.exists("/etc/nsswitch.conf") {
                let others = Files.lines("/etc/nsswitch.conf").filter { !$0.hasPrefix("hosts:") }
                try await replace("nsswitch.conf", by: others + ["hosts: files dns"], in: folder)
            }
            try await ChildProcess.run(["getent", "ahosts", Namespaces.name(of: 1)])
            return server
        } catch {
            printError("the nodes get no names: \(error)")
            return nil
        }
    }

    /// Applies the fault while the body runs.
    func during<Outcome>(_ new: Fault, _ body: () async throws -> Outcome) async rethrows -> Outcome {
        fault.withLock { $0 = new }
        defer { fault.withLock { $0 = nil } }
        return try await body()
    }

    /// Mounts other contents over a file of `/etc`.
    private static func replace(_ name: String, by lines: [String], in folder: String) async throws {
        try Files.write(lines, to: "\(folder)/\(name)")
        // With systemd, the file is a link into /run, which is empty in this namespace.
        let script = """
            target=$(realpath -m "$2")
            case $target in /run/*) mkdir -p "${target%/*}" && touch "$target" ;; esac
            mount --bind "$1" "$target"
            """
        try await ChildProcess.run(["sh", "-ec", script, "sh", "\(folder)/\(name)", "/etc/\(name)"])
    }

    /// `nil` if the server stays silent.
    private func answer(_ question: NameQuestion, from asker: SocketAddress, isFirst: Bool) -> ByteBuffer? {
        var hasDeadAddresses = false
        let isNode = !Self.servers.contains(asker.ipAddress ?? "")
        switch isNode ? fault.withLock({ $0 }) : nil {
        case .hangingName(let name): if name == question.name { return nil }
        case .silentFirstServer: if isFirst { return nil }
        case .deadAddresses(let name): hasDeadAddresses = name == question.name
        case nil: break
        }
        guard let number = Namespaces.number(named: question.name) else { return question.answer(nil) }
        let families = Namespaces.Family.allCases
        let dead = hasDeadAddresses ? families.map { $0.deadAddress(of: number) } : []
        return question.answer(dead + families.map { $0.address(of: number) })
    }

    private final class Responder: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>
        typealias OutboundOut = AddressedEnvelope<ByteBuffer>

        private let server: NameServer
        private let isFirst: Bool

        init(_ server: NameServer, isFirst: Bool) { (self.server, self.isFirst) = (server, isFirst) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let datagram = unwrapInboundIn(data)
            guard let question = NameQuestion(datagram.data),
                let answer = server.answer(question, from: datagram.remoteAddress, isFirst: isFirst)
            else { return }
            let envelope = AddressedEnvelope(remoteAddress: datagram.remoteAddress, data: answer)
            context.writeAndFlush(wrapOutboundOut(envelope), promise: nil)
        }
    }
}

/// A DNS query with one question (RFC 1035, section 4.1).
private struct NameQuestion {
    private static let headerBytes: Int = 12
    /// The address family and the length of an address, for the record types A and AAAA.
    private static let families: [UInt16: (family: Int32, bytes: Int)] = [1: (AF_INET, 4), 28: (AF_INET6, 16)]
    /// The flags of an answer from a server that has the authority and offers recursion.
    private static let answerFlags: UInt16 = 0x8580
    private static let noSuchName: UInt16 = 3
    /// Refers to the name in the question, which follows the header.
    private static let namePointer: UInt16 = 0xC00C
    private static let internetClass: UInt16 = 1

    let name: String
    private let id: UInt16
    private let type: UInt16
    /// The question as it was sent, which an answer repeats.
    private let section: [UInt8]

    init?(_ message: ByteBuffer) {
        var rest = message
        guard let id: UInt16 = rest.readInteger(), rest.readSlice(length: Self.headerBytes - 2) != nil else {
            return nil
        }
        let start = rest.readerIndex
        var labels: [String] = []
        while let length: UInt8 = rest.readInteger(), length > 0 {
            guard let label = rest.readString(length: Int(length)) else { return nil }
            labels.append(label.lowercased())
        }
        guard let type: UInt16 = rest.readInteger(), rest.readInteger(as: UInt16.self) == Self.internetClass,
            let section = message.getBytes(at: start, length: rest.readerIndex - start)
        else { return nil }
        (self.id, self.type, self.section, name) = (id, type, section, labels.joined(separator: "."))
    }

    /// An answer with those addresses that have the family in question. `nil` stands for a name that does not exist.
    func answer(_ addresses: [String]?) -> ByteBuffer {
        let records = (addresses ?? []).compactMap(bytes)
        let flags = Self.answerFlags | (addresses == nil ? Self.noSuchName : 0)
        var message = ByteBuffer()
        for field in [id, flags, 1, UInt16(records.count), 0, 0] { message.writeInteger(field) }
        message.writeBytes(section)
        for record in records {
            // The two zeros are the time to live.
            for field in [Self.namePointer, type, Self.internetClass, 0, 0, UInt16(record.count)] {
                message.writeInteger(field)
            }
            message.writeBytes(record)
        }
        return message
    }

    private func bytes(of address: String) -> [UInt8]? {
        guard let (family, count) = Self.families[type] else { return nil }
        var bytes = [UInt8](repeating: 0, count: count)
        return inet_pton(family, address, &bytes) == 1 ? bytes : nil
    }
}
