/// The frame that the accepting side of a link sends to a removed node instead of the welcome frame.
enum RemovalNotice {
    /// The dialling node was permanently removed from the cluster.
    static let removed: [UInt8] = [1]
}
