import CZlib

/// Builds the archives that tests read.
package enum Packing {
    package static func gzip(_ bytes: [UInt8]) -> [UInt8] {
        var file: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3]
        var size = compressBound(uLong(bytes.count))
        var packed = [UInt8](repeating: 0, count: Int(size))
        compress(&packed, &size, bytes, uLong(bytes.count))
        // Without the header and the checksum of the zlib format.
        file += packed[2..<Int(size) - 4]
        return file + checksum(bytes) + little(bytes.count, 4)
    }

    package static func zip(_ parts: KeyValuePairs<String, String>) -> [UInt8] {
        zip(bytes: parts.map { ($0, Array($1.utf8)) })
    }

    /// The parts are stored without compression.
    package static func zip(bytes parts: [(name: String, bytes: [UInt8])]) -> [UInt8] {
        var (file, directory): ([UInt8], [UInt8]) = ([], [])
        for (name, bytes) in parts {
            let facts = [
                [20, 0, 0, 0, 0, 0, 0, 0, 0x21, 0], checksum(bytes), little(bytes.count, 4), little(bytes.count, 4),
                little(name.utf8.count, 4),
            ].flatMap(\.self)
            directory += [[0x50, 0x4B, 1, 2, 20, 0], facts, little(0, 10), little(file.count, 4), Array(name.utf8)]
                .joined()
            file += [[0x50, 0x4B, 3, 4], facts, Array(name.utf8), bytes].joined()
        }
        let end = [
            [0x50, 0x4B, 5, 6, 0, 0, 0, 0], little(parts.count, 2), little(parts.count, 2), little(directory.count, 4),
            little(file.count, 4), [0, 0],
        ]
        return file + directory + end.joined()
    }

    /// The text of a small part of an archive; `nil` if it has none of that name.
    package static func text(of name: String, in archive: [UInt8]) -> String? {
        func number(at offset: Int, _ count: Int) -> Int {
            archive[offset..<offset + count].reversed().reduce(0) { $0 << 8 | Int($1) }
        }
        // The first mention is that in the part's own header, whose fixed fields take 30 bytes.
        guard let found = archive.firstRange(of: Array(name.utf8)) else { return nil }
        let header: Int = found.lowerBound - 30
        var packed = Array(
            archive[(found.upperBound + number(at: header + 28, 2))...].prefix(number(at: header + 18, 4)))
        guard number(at: header + 8, 2) != 0 else { return String(decoding: packed, as: UTF8.self) }
        var text = [UInt8](repeating: 0, count: number(at: header + 22, 4))
        // With the header of the zlib format. Only its checksum is then missed, after all bytes are written.
        packed = [0x78, 0x9C] + packed
        var size = uLongf(text.count)
        uncompress(&text, &size, packed, uLong(packed.count))
        return String(decoding: text, as: UTF8.self)
    }

    private static func checksum(_ bytes: [UInt8]) -> [UInt8] { little(Int(crc32(0, bytes, uInt(bytes.count))), 4) }

    private static func little(_ value: Int, _ count: Int) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }
}
