extension Limits {
    /// The largest count accepted from another node. The sum over 1024 shards still fits in 64 bits, and no table has
    /// that many rows.
    static let tally = 1 << 48

    /// The largest capacity reserved before a list is decoded: one page of a listing. Longer lists grow as needed.
    static let recordsReserved = 1000
}
