extension [UInt8] {
    /// The number of lines that end in these bytes.
    package var lineFeeds: Int { count(where: { $0 == UInt8(ascii: "\n") }) }

    /// The lines that are not empty.
    package var lines: [[UInt8]] { split(separator: UInt8(ascii: "\n")).map { Array($0) } }
}
