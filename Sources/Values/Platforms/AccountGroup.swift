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

        package var owner: String? {
            switch self {
            case .followers(let owner), .followings(let owner), .pack(let owner, _): owner
            case .list(let owner, _): owner
            case .shortLink: nil
            }
        }

        /// The account whose followers or follows these are; `nil` for a list or a pack.
        package var ownerOfFollows: String? {
            switch self {
            case .followers(let owner), .followings(let owner): owner
            case .list, .pack, .shortLink: nil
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

    /// A short description of the group, for titles and default names.
    package var label: String {
        switch kind {
        case .followers(let owner): "followers of \(owner)"
        case .followings(let owner): "follows of \(owner)"
        case .list(_, let key): "list \(key)"
        case .pack(_, let key), .shortLink(let key): "starter pack \(key)"
        }
    }
}
