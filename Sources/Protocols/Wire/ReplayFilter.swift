/// The replay window and cached subkey of each sender.
///
/// Only authenticated datagrams create rows. When the table is full, the least recently heard sender is evicted.
struct ReplayFilter {
    private var rows: [UInt128: SenderState] = [:]
    private var clock: UInt64 = 0

    var count: Int { rows.count }

    /// Returns the sender's cached subkey if it matches the header's key and boot id.
    func subkey(of header: SealHeader) -> [UInt8]? {
        guard let state = rows[header.sender], state.bootID == header.bootID, let subkey = state.subkey else {
            return nil
        }
        return subkey.key == header.key ? subkey.secret : nil
    }

    /// Clears the cached subkeys after a change of the keyring. The replay windows stay.
    mutating func forgetSubkeys() {
        for sender in rows.keys { rows[sender]?.subkey = nil }
    }

    /// Records an authenticated datagram. Returns `false` if it is a replay or comes from an earlier start of its
    /// sender.
    mutating func admit(_ header: SealHeader, openedWith secret: [UInt8]) -> Bool {
        if rows[header.sender] == nil { evictIfFull() }
        clock += 1
        return rows[header.sender, default: SenderState(bootID: header.bootID)]
            .admit(header, openedWith: secret, at: clock)
    }

    /// O(n), but only with more senders than the largest cluster has.
    private mutating func evictIfFull() {
        guard rows.count >= WireLimits.senders, let oldest = rows.min(by: { $0.value.lastHeard < $1.value.lastHeard })
        else {
            return
        }
        rows[oldest.key] = nil
    }
}

/// The replay state for the newest process of one sender.
private struct SenderState {
    var bootID: BootID
    var window = ReplayWindow()
    /// The subkey of the last datagram, with its key number. One is enough, because a sender switches once per
    /// rotation.
    var subkey: (key: UInt32, secret: [UInt8])?
    /// The filter's logical clock at the last accepted datagram.
    var lastHeard: UInt64 = 0

    init(bootID: BootID) { self.bootID = bootID }

    mutating func admit(_ header: SealHeader, openedWith secret: [UInt8], at time: UInt64) -> Bool {
        guard bootID <= header.bootID else { return false }
        if bootID < header.bootID { self = SenderState(bootID: header.bootID) }
        guard window.admit(header.counter) else { return false }
        lastHeard = time
        subkey = (header.key, secret)
        return true
    }
}

/// A sliding window over the counters received from one process. Counters older than the window count as seen.
///
/// The bitmap is a ring of words, so advancing needs no shifts (RFC 6479).
package struct ReplayWindow: Sendable {
    private static let wordBits = UInt64(UInt64.bitWidth)
    private static let wordCount = UInt64(WireLimits.replayWindow) / wordBits
    /// The number of counters in the window. One word is excluded because it is partly ahead of the newest counter.
    package static let width = (wordCount - 1) * wordBits

    private var newest: UInt64 = 0
    private var words: [UInt64]

    /// Counters begin with 1, so 0 counts as seen.
    package init() {
        words = Array(repeating: 0, count: Int(Self.wordCount))
        words[0] = 1
    }

    /// Records a counter. Returns `false` if it was already seen.
    package mutating func admit(_ counter: UInt64) -> Bool {
        let word = counter / Self.wordBits
        if counter > newest {
            let passed = min(word - newest / Self.wordBits, Self.wordCount)
            for step in 0..<passed { words[index(of: word - step)] = 0 }
            newest = counter
        } else if newest - counter >= Self.width {
            return false
        }
        let bit: UInt64 = 1 << (counter % Self.wordBits)
        guard words[index(of: word)] & bit == 0 else { return false }
        words[index(of: word)] |= bit
        return true
    }

    private func index(of word: UInt64) -> Int { Int(word % Self.wordCount) }
}
