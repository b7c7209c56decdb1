import LocalCluster
import NIOCore
import NIOPosix

/// A connection to Redis, for commands that return one value.
struct RedisConnection: Sendable {
    private let channel: any Channel

    init(port: Int, group: any EventLoopGroup) async throws {
        channel = try await ClientBootstrap(group: group)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Exchange(RedisParser()))
                }
            }
            .connect(host: "127.0.0.1", port: port).get()
    }

    func send(_ command: RedisCommand) -> EventLoopFuture<ByteBuffer> {
        Exchange<RedisParser>.send(command.bytes, on: channel).futureResult
    }

    @discardableResult
    func call(_ words: [String]) async throws -> String { String(buffer: try await send(RedisCommand(words)).get()) }
}

/// A command in Redis's protocol: an array of strings, each with its length.
struct RedisCommand {
    private var words: [UInt8] = []
    private var count = 0

    init(_ words: [String]) {
        for word in words { Array(word.utf8).withUnsafeBytes { append($0) } }
    }

    mutating func append(_ word: UnsafeRawBufferPointer) {
        count += 1
        words.append(UInt8(ascii: "$"))
        append(digitsOf: word.count)
        endLine()
        words.append(contentsOf: word)
        endLine()
    }

    var bytes: ByteBuffer {
        var bytes = ByteBuffer(string: "*\(count)\r\n")
        bytes.writeBytes(words)
        return bytes
    }

    // No `String` here: the client's time would count against Redis.
    private mutating func append(digitsOf number: Int) {
        if number >= 10 { append(digitsOf: number / 10) }
        words.append(UInt8(ascii: "0") + UInt8(number % 10))
    }

    private mutating func endLine() {
        words.append(UInt8(ascii: "\r"))
        words.append(UInt8(ascii: "\n"))
    }
}

/// Reads strings and numbers. Any other reply is an error.
private struct RedisParser: ReplyParser {
    private var buffer = ByteBuffer()

    mutating func append(_ bytes: inout ByteBuffer) {
        buffer.discardReadBytes()
        buffer.writeBuffer(&bytes)
    }

    mutating func next() throws -> ByteBuffer? {
        var rest = buffer
        guard let end = rest.readableBytesView.firstIndex(of: UInt8(ascii: "\n")),
            let line = rest.readString(length: end + 1 - rest.readerIndex)?.prefix(while: { !$0.isNewline })
        else { return nil }
        var value = ByteBuffer(substring: line.dropFirst())
        if line.first == "$", let length = Int(line.dropFirst()), length >= 0 {
            guard let string = rest.readSlice(length: length), rest.readSlice(length: 2) != nil else { return nil }
            value = string
        } else if line.first != "+" && line.first != ":" {
            throw LocalFailure("Redis answered \(line)")
        }
        buffer = rest
        return value
    }
}
