import CheckClient

/// Finds out whether an export of follows or relations has any, while its pieces pass by.
struct FollowSearch {
    private(set) var hasFound: Bool = false
    /// Bytes that only an export with a follow has.
    private let sign: [UInt8]
    /// The end of the last piece, in which the sign may have begun.
    private var tail: [UInt8] = []
    private var isInHeader: Bool

    init(in format: ExportFormat) {
        sign = Array((format == .graphml ? "<edge " : "\n").utf8)
        isInHeader = format == .csv
    }

    mutating func search(_ piece: [UInt8]) {
        guard !hasFound else { return }
        var bytes: ArraySlice<UInt8> = (tail + piece)[...]
        if isInHeader, let end = bytes.firstIndex(of: UInt8(ascii: "\n")) {
            bytes = bytes[(end + 1)...]
            isInHeader = false
        }
        hasFound = bytes.firstRange(of: sign) != nil
        tail = Array(bytes.suffix(sign.count - 1))
    }
}
