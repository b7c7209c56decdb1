import SwiftProtobuf
import Wire

extension CommandEnvelope {
    /// The version that this program writes and the highest that it applies.
    package static let version: UInt32 = 1

    /// Encodes the entry for the log.
    package func encoded() -> [UInt8] {
        var entry = command.entry
        entry.stamp = stamp.milliseconds
        entry.drawHigh = UInt64(truncatingIfNeeded: seed.rawValue >> 64)
        entry.drawLow = UInt64(truncatingIfNeeded: seed.rawValue)
        return entry.encodedBytes()
    }

    /// Reads an entry of the log.
    ///
    /// - Throws: ``CommandDecodingError``; the replica must halt, since skipping an entry would let replicas differ.
    package init(encoded bytes: [UInt8]) throws(CommandDecodingError) {
        let entry = try WireEntry(encodedBytes: bytes)
        self.init(
            stamp: Timestamp(milliseconds: entry.stamp),
            seed: RandomSeed(rawValue: UInt128(entry.drawHigh) << 64 | UInt128(entry.drawLow)),
            command: try Command(entry: entry)
        )
    }
}

extension Command {
    /// Encodes the command for the node that will propose it. That node adds the time and the random seed.
    package func encoded() -> [UInt8] { entry.encodedBytes() }

    /// Decodes the output of ``encoded()``. Safe for arbitrary bytes.
    ///
    /// - Throws: ``CommandDecodingError``, also for a command that this version does not know.
    package init(encoded bytes: [UInt8]) throws(CommandDecodingError) {
        self = try Command(entry: try WireEntry(encodedBytes: bytes))
    }

    fileprivate var entry: WireEntry {
        .with {
            $0.version = CommandEnvelope.version
            $0.command = wire
        }
    }

    fileprivate init(entry: WireEntry) throws(CommandDecodingError) {
        guard entry.version == CommandEnvelope.version else { throw .unknownVersion(entry.version) }
        guard let command = entry.command else { throw .unknownCommand }
        self = try Command(wire: command)
    }
}
