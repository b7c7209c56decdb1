/// Which of an account's two lists a service asks for.
package enum ListDirection: String, Hashable, Sendable, CaseIterable {
    /// The accounts that follow it.
    case followers
    /// The accounts that it follows.
    case followings

    /// Derives the direction from a service's name. Fails if the name suggests both or neither.
    package init?(service name: String) {
        let isFollowers = ["follower", "followed-by", "followedby"].contains { name.contains($0) }
        let isFollowings = ["following", "follows", "followee", "friends"].contains { name.contains($0) }
        guard isFollowers != isFollowings else { return nil }
        self = isFollowers ? .followers : .followings
    }
}

/// What a checker has to know about a service of the schema `users`.
package struct ListService: Hashable, Sendable {
    package let name: String
    package let direction: ListDirection
    /// A longer list ends as `skipped`.
    package let maxConnections: Int

    package init(name: String, direction: ListDirection, maxConnections: Int) {
        self.name = name
        self.direction = direction
        self.maxConnections = maxConnections
    }
}

/// One run of a checker for a service of the schema `users`.
///
/// A platform's checker gets one user and makes one request: for ``page`` if that is set, else for the account. Other
/// checkers read the whole lists of all users.
package struct ListJob: Hashable, Sendable {
    package struct Page: Hashable, Sendable {
        package let accountID: String
        /// `nil` for the first page.
        package let cursor: String?
        package let size: Int

        package init(accountID: String, cursor: String?, size: Int) {
            self.accountID = accountID
            self.cursor = cursor
            self.size = size
        }
    }

    package let service: ListService
    package let users: [UserReference]
    package let page: Page?

    package init(service: ListService, users: [UserReference], page: Page? = nil) {
        self.service = service
        self.users = users
        self.page = page
    }
}

/// What one request to a platform has found out about a list.
package enum ListStep: Hashable, Sendable {
    /// The list can be read. `size` is its length according to the account's profile.
    case account(id: String, size: Int?)
    /// `read` also counts entries without a valid name. `next` is `nil` on the last page.
    case page([UserReference], read: Int, next: String?)
}
