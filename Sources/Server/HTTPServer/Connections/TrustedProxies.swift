import NIOCore
import Networking
import Values

/// The proxies that are trusted to report a client's address (`--trusted-proxy`).
package struct TrustedProxies: Sendable {
    private let ranges: [AddressRange]

    package init() { ranges = [] }

    /// - Parameter texts: Addresses, or ranges such as `10.0.0.0/8`. `nil` when one is neither.
    package init?(_ texts: [String]) {
        ranges = texts.compactMap { AddressRange($0) }
        guard ranges.count == texts.count else { return nil }
    }

    package func contains(_ address: InternetAddress) -> Bool { ranges.contains { $0.contains(address) } }

    /// The client's address: the right-most entry of `X-Forwarded-For` that is not a trusted proxy. Entries further
    /// left can be forged.
    ///
    /// - Parameters:
    ///   - peer: The remote address of the connection.
    ///   - fields: The values of `X-Forwarded-For`, in order.
    package func client(behind peer: InternetAddress, forwardedFor fields: [String]) -> InternetAddress {
        var client = peer
        for field in fields.reversed() {
            for entry in field.utf8.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false).reversed() {
                guard contains(client), let next = Self.address(entry) else { return client }
                client = next
            }
        }
        return client
    }

    /// Parses an address with optional blanks and port, such as `192.0.2.7:51000` or `[2001:db8::7]:51000`.
    private static func address(_ entry: Substring.UTF8View) -> InternetAddress? {
        let text = Substring(entry).drop { $0 == " " || $0 == "\t" }.prefix { $0 != " " && $0 != "\t" }
        if let address = InternetAddress(text) { return address }
        if text.first == "[" { return InternetAddress(text.dropFirst().prefix { $0 != "]" }) }
        return InternetAddress(text.prefix { $0 != ":" })
    }
}

/// Reads the PROXY protocol header (haproxy.org, proxy-protocol.txt; versions 1 and 2) at the start of a connection
/// from a trusted proxy, then removes itself. The header is optional: the proxy may use `X-Forwarded-For` or send its
/// own requests.
final class ProxyHeaderReader: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private var received = ByteBuffer()
    private var isDone = false
    private let found: (InternetAddress) -> Void

    /// - Parameter found: called with the client's address.
    init(found: @escaping (InternetAddress) -> Void) { self.found = found }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isDone else { return context.fireChannelRead(data) }
        received.writeImmutableBuffer(unwrapInboundIn(data))
        switch ProxyHeader.read(from: &received) {
        case .incomplete: return
        case .malformed: return context.channel.abort()
        case .absent: break
        case .client(let address): if let address { found(address) }
        }
        isDone = true
        if received.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(received)) }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }
}

/// The result of parsing a PROXY protocol header.
package enum ProxyHeader: Hashable, Sendable {
    /// More bytes are needed.
    case incomplete
    /// The connection does not start with a header.
    case absent
    /// The client's address; `nil` for the proxy's own connection or an unknown client.
    case client(InternetAddress?)
    case malformed

    private static let text = Array("PROXY ".utf8)
    private static let signature: [UInt8] = [13, 10, 13, 10, 0, 13, 10, 81, 85, 73, 84, 10]
    /// Maximum line length of version 1, from the specification.
    private static let longestLine = 107
    /// Maximum size of the addresses and extensions in version 2.
    private static let longestBody = 1024

    /// Takes the header off the buffer if there is one.
    package static func read(from buffer: inout ByteBuffer) -> ProxyHeader {
        let bytes = buffer.readableBytesView
        if bytes.starts(with: signature.prefix(bytes.count)) {
            return bytes.count < signature.count + 4 ? .incomplete : binary(&buffer)
        }
        guard bytes.starts(with: text.prefix(bytes.count)) else { return .absent }
        guard let end = bytes.prefix(longestLine).firstIndex(of: UInt8(ascii: "\n")) else {
            return bytes.count < longestLine ? .incomplete : .malformed
        }
        let line = String(decoding: bytes[..<end], as: UTF8.self)
        buffer.moveReaderIndex(to: end + 1)
        let words = line.dropLast(line.hasSuffix("\r") ? 1 : 0).split(separator: " ", omittingEmptySubsequences: false)
        guard words.count >= 2 else { return .malformed }
        if words[1] == "UNKNOWN" { return .client(nil) }
        guard words.count == 6, words[1] == "TCP4" || words[1] == "TCP6", let address = InternetAddress(words[2]) else {
            return .malformed
        }
        return .client(address)
    }

    private static func binary(_ buffer: inout ByteBuffer) -> ProxyHeader {
        let start = buffer.readerIndex + signature.count
        guard let command = buffer.getInteger(at: start, as: UInt8.self),
            let family = buffer.getInteger(at: start + 1, as: UInt8.self),
            let length = buffer.getInteger(at: start + 2, as: UInt16.self), command >> 4 == 2, command & 15 < 2,
            length <= longestBody
        else { return .malformed }
        guard buffer.readableBytes >= signature.count + 4 + Int(length) else { return .incomplete }
        buffer.moveReaderIndex(to: start + 4)
        guard var body = buffer.readSlice(length: Int(length)) else { return .malformed }
        // The LOCAL command: the proxy's own connection, such as a health check.
        guard command & 15 == 1 else { return .client(nil) }
        switch family >> 4 {
        case 1: return body.readInteger(as: UInt32.self).map { .client(InternetAddress(ipv4: $0)) } ?? .malformed
        case 2:
            guard let high = body.readInteger(as: UInt64.self), let low = body.readInteger(as: UInt64.self) else {
                return .malformed
            }
            return .client(InternetAddress(high: high, low: low))
        default: return .client(nil)
        }
    }
}
