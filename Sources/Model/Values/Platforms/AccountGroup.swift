/// A set of accounts that a URL identifies, such as somebody's followers or a starter pack.
package struct AccountGroup: Hashable, Sendable {
    /// An owner is a name or an id, as the address has it.
    package enum Kind: Hashable, Sendable {
        case followers(of: String)
        case followings(of: String)
        /// On some platforms the key alone names a list.
        case list(owner: String?, key: String)
        case pack(owner: String, key: String)
        /// The code of a short link to a pack.
        case shortLink(String)
        /// Those who have liked or reposted the owner's post.
        case likes(owner: String, key: String)
        case reposts(owner: String, key: String)

        package var owner: String? {
            switch self {
            case .followers(let owner), .followings(let owner), .pack(let owner, _): owner
            case .likes(let owner, _), .reposts(let owner, _): owner
            case .list(let owner, _): owner
            case .shortLink: nil
            }
        }

        /// What tells the group from others of its owner; `nil` for followers and follows.
        package var key: String? {
            switch self {
            case .followers, .followings: nil
            case .list(_, let key), .pack(_, let key), .shortLink(let key), .likes(_, let key), .reposts(_, let key):
                key
            }
        }

        /// The account whose followers or follows these are; `nil` for any other group.
        package var ownerOfFollows: String? {
            switch self {
            case .followers(let owner), .followings(let owner): owner
            case .list, .pack, .shortLink, .likes, .reposts: nil
            }
        }

        /// A short description of the group, for titles and default names.
        package var label: String {
            switch self {
            case .followers(let owner): "followers of \(owner)"
            case .followings(let owner): "follows of \(owner)"
            case .list(_, let key): "list \(key)"
            case .pack(_, let key), .shortLink(let key): "starter pack \(key)"
            case .likes(let owner, let key): "likes of \(owner)/\(key)"
            case .reposts(let owner, let key): "reposts of \(owner)/\(key)"
            }
        }
    }

    package let platform: Platform
    package let kind: Kind

    /// `nil` unless the text is the address of a group that can be read.
    package init?(address: String) {
        guard let (host, path) = WrittenName.trimmed(address).flatMap(WrittenName.page) else { return nil }
        let parts: [String] = path.joined(separator: "/")[...].withoutQuery.split(separator: "/").map(String.init)
        for platform in Platform.allCases {
            guard let kind = platform.definition.group(ofPage: parts, at: host) else { continue }
            self.platform = platform
            self.kind = kind
            return
        }
        return nil
    }

    package var label: String { kind.label }
}

/// The groups whose members make one list: at least one, all on one platform, and each once, in the order given.
package struct GroupList: Hashable, Sendable {
    /// Why addresses do not make a list. It is a sentence without its full stop.
    package struct Fault: Error, Hashable, CustomStringConvertible {
        package let description: String
    }

    package static let mostGroups: Int = 20
    /// In characters. It leaves 300 for each address.
    package static let longestText: Int = 6000

    package let all: [AccountGroup]

    package var platform: Platform { all[0].platform }
    package var kinds: [AccountGroup.Kind] { all.map(\.kind) }
    /// Whether the table has the column `groups`.
    package var areSeveral: Bool { all.count > 1 }

    /// Reads addresses that are separated by white space.
    package init(_ text: String) throws(Fault) {
        guard text.unicodeScalars.count <= Self.longestText else {
            throw Fault(description: "the addresses have more than \(Self.longestText) characters")
        }
        // The label of a Markdown link may have blanks.
        let isOneLink: Bool = WrittenName.markdownLink(text.withoutBlanks)?.label.isEmpty == false
        try self.init(addresses: isOneLink ? [text] : text.split(whereSeparator: \.isWhitespace).map(String.init))
    }

    private init(addresses: [String]) throws(Fault) {
        var groups: [AccountGroup] = []
        for address in addresses {
            guard let group = AccountGroup(address: address) else { throw Self.fault(of: address) }
            if !groups.contains(group) { groups.append(group) }
        }
        guard let first = groups.first else { throw Fault(description: "the address of a group is missing") }
        guard groups.count <= Self.mostGroups else {
            throw Fault(description: "at most \(Self.mostGroups) groups can be combined, and these are \(groups.count)")
        }
        if let other = groups.first(where: { $0.platform != first.platform }) {
            let places: [String] = [first, other].map { "\($0.label) on \($0.platform.definition.title)" }
            throw Fault(description: "only groups on one platform can be combined, not \(places[0]) and \(places[1])")
        }
        all = groups
    }

    private static func fault(of address: String) -> Fault {
        let shown: String = "'\(String(address.unicodeScalars.prefix(300)).shown())'"
        let audiences: [String] = BlueskyPlatform.audiences(ofPost: address).map(BlueskyPlatform.address)
        guard audiences.isEmpty else {
            return Fault(
                description:
                    "\(shown) is a post, which has two groups. Give \(audiences.joined(separator: " or ")) or both")
        }
        let forms: [String] = Platform.allCases.flatMap { $0.definition.groupForms }
        return Fault(
            description: "\(shown) is not a group that dmcheck can read. It reads \(forms.joined(separator: ", "))")
    }
}
