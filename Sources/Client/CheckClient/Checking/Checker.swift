import Values

/// Looks up users on a platform.
package protocol Checker: Sendable {
    /// Checks users of one lease and passes each result to `say` as soon as it is known.
    ///
    /// Returns after the last result. It must return soon after cancellation; later output is dropped.
    ///
    /// - Throws: ``CheckerFailure`` or ``PlatformFailure`` if it fails. Users without a result are retried.
    func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws

    /// The same for the schema `users`. `say` suspends while too many results wait for the cluster.
    func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws

    /// Releases its resources; called after the last run. A second call does nothing.
    func close() async
}

extension Checker {
    /// Does nothing by default.
    package func close() async {}
}

/// Why a run of a checker failed.
package struct CheckerFailure: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// One item of a checker's output.
package enum CheckerLine: Hashable, Sendable {
    case result(CheckResult)
    /// Progress on a list of a platform's run: that of the named user, or else of the only one.
    case step(ListStep, of: String? = nil)
    /// A message for the person who runs the volunteer.
    case remark(String)
    /// The user cannot be judged, and asking again would not help.
    case skipped(screenName: String)
    /// The platform's rate limit allows no further request for this long.
    case pause(seconds: Double)

    /// Reads a line of NDJSON; `nil` for a blank one. What a node would refuse is no result.
    ///
    /// - Parameter begun: the names, in lower case, whose lists have entries in earlier lines.
    package init?(_ line: some StringProtocol, continuing begun: Set<String> = []) {
        guard line.utf8.contains(where: { $0 > 0x20 }) else { return nil }
        func invalid(_ reason: String) -> CheckerLine {
            .remark("the checker wrote an invalid result (\(reason)): \(line.prefix(200))")
        }
        do {
            let result: CheckResult = try JSONCoding.decode(CheckResult.self, from: line.utf8)
            let fault: String? = result.fault(beginsList: !begun.contains(result.screenName.lowercased()))
            self = fault.map(invalid) ?? .result(result)
        } catch {
            self = invalid((error as? DecodingError)?.fault ?? "it cannot be read")
        }
    }
}

extension DecodingError {
    /// Which field is wrong, and how.
    var fault: String {
        switch self {
        case .keyNotFound(let key, _): return "\(key.stringValue) is missing"
        case .typeMismatch(let type, let context):
            return context.field.isEmpty ? "it is not a JSON object" : "\(context.field) must be a \(type)"
        case .valueNotFound(_, let context): return "\(context.field) is null"
        case .dataCorrupted(let context):
            return context.field.isEmpty ? "it is not JSON" : "\(context.field): \(context.debugDescription)"
        @unknown default: return "it cannot be read"
        }
    }
}

extension DecodingError.Context {
    fileprivate var field: String { codingPath.map(\.stringValue).joined(separator: ".") }
}

/// Which of an account's two lists a service asks for.
package enum ListDirection: String, Hashable, Sendable, CaseIterable {
    /// The accounts that follow it.
    case followers
    /// The accounts that it follows.
    case followings

    /// Derives the direction from a service's name. Fails if the name suggests both or neither.
    package init?(service name: String) {
        guard let list = ServiceName(name)?.direction else { return nil }
        self.init(rawValue: list.rawValue)
    }
}

/// What a checker has to know about a service of the schema `users`.
package struct ListService: Hashable, Sendable {
    package let name: String
    /// `nil` if nothing says which list it asks for. A platform's checker takes no such service.
    package let knownDirection: ListDirection?
    /// A longer list ends as `skipped`.
    package let maxConnections: Int

    package var direction: ListDirection { knownDirection ?? .followings }

    package init(name: String, direction: ListDirection?, maxConnections: Int) {
        self.name = name
        knownDirection = direction
        self.maxConnections = maxConnections
    }
}

/// One run of a checker for a service of the schema `users`.
///
/// A platform's checker reads the ``page`` of one user if that is set, and else looks the accounts up. Other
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
    /// The list can be read. `size` is its length according to the account's profile, and `name` its name now.
    case account(id: String, size: Int?, name: String? = nil, profile: AccountProfile? = nil)
    /// `read` also counts the entries that are left out. `next` is `nil` on the last page. `hidden` has the ids of
    /// those that are left out because they have opted out.
    case page([UserReference], read: Int, next: String?, hidden: [String] = [])
}

extension UserReference {
    /// An entry of a list. Without a valid name it goes by its id; `nil` if it has neither.
    init?(listed name: String?, id: String?, on platform: Platform) {
        let account: AccountID? = id.flatMap { AccountID($0) }.flatMap { $0.platform == platform ? $0 : nil }
        guard let shown = platform.validName(name) ?? account.map({ ScreenName(id: $0).folded }) else { return nil }
        self.init(screenName: shown, accountID: account?.text)
    }

    /// The id to ask for, since names change.
    var knownID: AccountID? { accountID.flatMap { AccountID($0) } ?? ScreenName(screenName)?.id }
}

extension Platform {
    /// The text, if it is a name on this platform.
    func validName(_ text: String?) -> String? {
        text.flatMap { ScreenName($0) }.flatMap { $0.platform == self && !$0.isID ? text : nil }
    }
}
