import struct Values.PlatformTerms

/// What a volunteer has learned about the size of its job, in requests to the platform.
package struct Outlook: Hashable, Sendable {
    /// What is assumed before the first answers.
    private static let usual: (pages: Double, roundTrip: Double) = (4, 0.3)

    /// The requests that were answered.
    package private(set) var requests: Int = 0
    /// The seconds that a recent request has taken.
    private(set) var roundTrip: Double = Self.usual.roundTrip
    /// The accounts that were looked up for their lists, and the pages that their profiles' counts come to.
    var lists: Int = 0, pages: Int = 0
    /// The unfinished ones of those lists: their number, their pages that are still to be read, and those of the longest.
    private(set) var open: Int = 0, pagesLeft: Int = 0, longest: Int = 0

    package init() {}

    var pagesPerList: Double { lists == 0 ? Self.usual.pages : Double(pages) / Double(lists) }

    mutating func noteRequest(taking seconds: Double) {
        requests += 1
        roundTrip += (seconds - roundTrip) / 8
    }

    /// Brings the unfinished lists up to date.
    mutating func survey(_ leases: [HeldLease], usersPerPage: Int) {
        (open, pagesLeft, longest) = (0, 0, 0)
        for lease in leases {
            for list in lease.lists.values where list.position != nil {
                let pages = list.remaining / usersPerPage + 1
                open += 1
                pagesLeft += pages
                longest = max(longest, pages)
            }
        }
    }

    /// The requests that these unfinished tasks still take. A list that is not looked up yet counts like those that are.
    package func requestsLeft(verdicts: Int, lists: Int, on platform: PlatformTerms) -> Double {
        let unknown = Double(max(0, lists - open))
        let perList: Double = platform.requestsInFlight > 1 ? 1 / Double(platform.usersPerRequest) : 1
        return Double(verdicts) / Double(platform.usersPerRequest) + unknown * (pagesPerList + perList)
            + Double(pagesLeft)
    }

    /// The time for so many requests, if those so far have taken `elapsed`. The pages of one list follow each other.
    package func seconds(for left: Double, after elapsed: Double) -> Double? {
        requests == 0 ? nil : max(left * elapsed / Double(requests), Double(longest) * roundTrip)
    }
}
