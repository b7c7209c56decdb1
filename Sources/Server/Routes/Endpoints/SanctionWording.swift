/// Rewords the reasons that shards store for warning, throttling or quarantining a client.
///
/// The stored words are replicated, so they cannot change without a new state version.
package enum SanctionWording {
    /// The reason as people read it. Any other text is returned unchanged.
    package static func shown(_ stored: String) -> String {
        if stored == "a bucket died" { return "a lease missed its deadline" }
        let words: [Substring] = stored.split(separator: " ")
        if words.count > 1, let times = Int(words[1]),
            stored == "asked \(times) times in one window after its users were used up"
        {
            return "asked for work \(times) times after reaching its limit of users"
        }
        guard words.count > 2, let dead = Int(words[0]), let ended = Int(words[2]),
            stored == "\(dead) of \(ended) buckets died"
        else { return stored }
        // A lease in its grace period is dead but has not ended, so `dead` can exceed `ended`.
        return "\(dead) of \(max(dead, ended)) leases missed their deadline"
    }
}
