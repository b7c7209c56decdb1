import NIOCore
import SeededRandom

/// A generated graph of who follows whom. Users are numbers, and a list is computed when it is needed.
///
/// User `n` follows `2n + 1` and `2n + 2`, so everybody can be reached from user 0. Every tenth user follows user 0.
/// The other relations are random, which leaves a cache little to gain.
struct SocialGraph: Sendable {
    let names: [String]
    /// The mean length of a list.
    let degree: Int

    init(users: Int, degree: Int) {
        names = Names(count: users).all()
        self.degree = degree
    }

    /// Whom the user follows. From round 1 on, a tenth of the list differs from round 0.
    func list(of user: Int, round: Int) -> [Int] {
        var random = SplitMix64(seed: UInt64(user))
        var list = [2 * user + 1, 2 * user + 2].filter { $0 < names.count } + (user % 10 == 1 ? [0] : [])
        let length = Int.random(in: degree / 2...degree * 3 / 2, using: &random)
        var taken = Set(list + [0, user])
        while list.count < length {
            let drawn = Int.random(in: names.indices, using: &random)
            let other = random.happens(10) ? (drawn + round) % names.count : drawn
            if taken.insert(other).inserted { list.append(other) }
        }
        return list
    }

    /// The followers of each of `users` according to the first `lists` lists of round 0, by name.
    func followers(of users: Range<Int>, amongFirst lists: Int) -> [String: Set<String>] {
        var followers: [String: Set<String>] = [:]
        for follower in 0..<lists {
            for user in list(of: follower, round: 0) where users.contains(user) {
                followers[names[user], default: []].insert(names[follower])
            }
        }
        return followers
    }

    /// Reports each user's list of that round.
    func checker(round: Int) -> Checker {
        Checker(service: "followings") { name, body in
            body.writeStaticString(",\"related\":[")
            for (position, other) in list(of: Names.index(of: name), round: round).enumerated() {
                body.writeStaticString(position == 0 ? "{\"screenName\":\"" : ",{\"screenName\":\"")
                body.writeString(names[other])
                body.writeStaticString("\"}")
            }
            body.writeStaticString("]")
        }
    }
}
