import struct Values.AccountGroup

/// Reads groups of accounts from a platform, one request at a time. Its calls throw ``PlatformFailure`` as a checker's do.
package protocol GroupSource: Sendable {
    /// Finds a group, without reading a member.
    ///
    /// - Throws: ``GroupRefusal`` if it cannot be read.
    func find(_ group: AccountGroup.Kind) async throws -> FoundGroup

    /// - Parameter withVerdicts: whether the answers to `dm` are needed.
    /// - Throws: ``GroupRefusal`` if the group has gone meanwhile.
    func page(of group: FoundGroup, at cursor: String?, size: Int, withVerdicts: Bool) async throws -> GroupPage

    func close() async
}

/// A group that can be read.
package struct FoundGroup: Codable, Hashable, Sendable {
    /// The kind of group, with the id by which its pages are requested.
    package enum Source: Codable, Hashable, Sendable {
        case followers(id: String)
        case followings(id: String)
        case list(id: String)
        case likes(id: String)
        case reposts(id: String)
    }

    package let source: Source
    /// The group's display title. It is untrusted text, because a stranger may have chosen it.
    package let title: String
    /// The platform's count. It includes accounts that the pages leave out.
    package let size: Int?
    /// The accounts that were looked up to find it.
    package let lookups: Int
    /// The most members on one page.
    package let pageSize: Int
    /// On Bluesky, its address with the id of its owner.
    package var address: String?
    /// For followers on Bluesky: how many accounts their owner follows.
    package var ownerFollows: Int?

    package init(source: Source, title: String, size: Int?, lookups: Int, pageSize: Int) {
        (self.source, self.title, self.size, self.lookups, self.pageSize) = (source, title, size, lookups, pageSize)
    }
}

package struct GroupPage: Sendable {
    package var members: [GroupMember]
    /// `nil` on the last page.
    package var next: String?

    package init(members: [GroupMember], next: String?) { (self.members, self.next) = (members, next) }
}

/// An entry of a page.
package struct GroupMember: Hashable, Sendable {
    package let id: String
    /// The member's name; `nil` if it has no valid one.
    package let name: String?
    package var hasOptedOut: Bool
    /// `nil` if the page does not tell who may write to it.
    package var result: CheckResult?
    package var profile: AccountProfile?

    package init(
        id: String, name: String?, hasOptedOut: Bool = false, result: CheckResult? = nil, profile: AccountProfile? = nil
    ) {
        (self.id, self.name, self.hasOptedOut, self.result, self.profile) = (id, name, hasOptedOut, result, profile)
    }
}

/// Why a group cannot be read. Asking again does not help.
package struct GroupRefusal: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A field of a platform's answer whose value an account's owner chose. An invalid value is treated as missing, and
/// does not fail the whole answer.
struct Lenient<Value: Decodable & Sendable>: Decodable, Sendable {
    let value: Value?

    init(from decoder: any Decoder) { value = try? Value(from: decoder) }
}
