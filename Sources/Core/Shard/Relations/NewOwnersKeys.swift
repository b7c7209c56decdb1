import ShardMessages

/// A Bloom filter of the keys of the owners whose first list is arriving.
///
/// Each page of a first list must be compared with the pages before it, and almost never repeats an account. The filter
/// saves those look-ups in the index. It is only in memory and never denies a stored key, so replicas need not agree on it.
struct NewOwnersKeys {
    /// 64 KiB.
    private static let words: Int = 1 << 13
    /// Beyond this, more than one look-up in eight would find nothing, so a new owner gets an empty filter.
    private static let mostKeys: Int = 8 * words
    /// The owner of a list that was abandoned stays until the filter is emptied.
    private static let mostOwners: Int = 1024

    /// The owners all of whose keys were added.
    private var owners: Set<OwnerID> = []
    /// Empty while there is no owner.
    private var bits: [UInt64] = []
    private var keys: Int = 0

    /// Whether the owner is known not to have the key.
    func excludes(_ key: Int64, of owner: OwnerID) -> Bool {
        guard owners.contains(owner) else { return false }
        let (word, bit) = Self.place(of: key, owner)
        return bits[word] & bit == 0
    }

    mutating func forget(_ owner: OwnerID) {
        owners.remove(owner)
        if owners.isEmpty { bits = [] }
    }

    /// - Parameter areFirst: whether the owner has no other keys.
    mutating func add(_ added: [Int64], of owner: OwnerID, areFirst: Bool) {
        if areFirst {
            if bits.isEmpty || keys > Self.mostKeys || owners.count >= Self.mostOwners { reset() }
            owners.insert(owner)
        }
        guard owners.contains(owner) else { return }

        keys += added.count
        for key in added {
            let (word, bit) = Self.place(of: key, owner)
            bits[word] |= bit
        }
    }

    private mutating func reset() {
        owners = []
        bits = Array(repeating: 0, count: Self.words)
        keys = 0
    }

    /// A key is a keyed hash already. The owner moves it, because many lists have the same popular accounts.
    private static func place(of key: Int64, _ owner: OwnerID) -> (word: Int, bit: UInt64) {
        let ownerOffset = (owner.rawValue &* 0x1E37_79B9_7F4A_7C15) >> 32
        let number = Int(truncatingIfNeeded: key &+ ownerOffset)
        return ((number >> 6) & (words - 1), 1 << (number & 63))
    }
}
