import Coding

/// The social network that an account belongs to. The form of a name or of an account id tells which one it is.
///
/// To add one, append its case and write its ``PlatformDefinition`` in a file of its own. The compiler then asks for the
/// rest: its checker, and its place in what the shards store.
package enum Platform: String, Hashable, Sendable, CaseIterable {
    case x, bluesky

    package var definition: any PlatformDefinition.Type {
        switch self {
        case .x: XPlatform.self
        case .bluesky: BlueskyPlatform.self
        }
    }

    /// The platform of the first release. Whatever names no platform means this one, and its names and ids bear no mark.
    package static var first: Platform { .x }

    /// The only platform on which this could be a name. A later platform's mark outranks an earlier one's.
    init(ofName text: ShortText) { self = Self.allCases.last { $0.definition.marksName(text) } ?? .first }

    /// The only platform on which this could be an account id.
    init(ofID text: ShortText) { self = Self.allCases.last { $0.definition.marksID(text) } ?? .first }

    /// What the names of any platform contain besides letters and digits.
    package static let nameSigns: String = allCases.map { $0.definition.nameSigns }.joined()
        .reduce(into: "") { if !$0.contains($1) { $0.append($1) } }
}

extension Platform: CodedByProxy {
    /// Empty for the first platform, so that its services have the same bytes in every state version.
    package var proxy: String { self == .first ? "" : rawValue }
    package init?(proxy: String) { self.init(rawValue: proxy.isEmpty ? Platform.first.rawValue : proxy) }
}

/// All that the program knows about a platform, apart from how its checker talks to it. Nothing has a default, so the
/// compiler asks a new platform for every part.
package protocol PlatformDefinition: Sendable {
    /// Its name for people.
    static var title: String { get }

    // MARK: Names

    /// Whether a text has what only this platform's names have.
    static func marksName(_ text: ShortText) -> Bool
    /// The name in lower case; `nil` if it is not valid.
    static func folded(_ text: ShortText) -> ShortText?
    /// In bytes.
    static var longestName: Int { get }
    /// What a name may contain besides letters and digits.
    static var nameSigns: String { get }
    static var nameFormat: TextFormat { get }

    // MARK: Account ids

    /// Whether a text has what only this platform's ids have.
    static func marksID(_ text: ShortText) -> Bool
    static func isID(_ text: ShortText) -> Bool
    /// In bytes.
    static var longestID: Int { get }
    static var idFormat: TextFormat { get }

    // MARK: In people's files

    /// What else a cell with a name could be.
    static var namesResemble: NameLikeness { get }
    /// Whether ids are numbers, which a spreadsheet may round.
    static var idsAreNumbers: Bool { get }
    /// Endings that make a text certainly a name.
    static var certainEndings: [String] { get }
    /// Words by which a heading names the platform.
    static var headingWords: [Substring] { get }
    /// What marks the address of a profile that has an id where ``owner(ofPage:at:)`` finds none.
    static var pagesByID: [String] { get }
    /// The owner's name or id in the address of a profile; `nil` for any other address.
    ///
    /// - Parameter path: the first few parts of the path, the last one with its query.
    static func owner(ofPage path: ArraySlice<Substring>, at host: String) -> Substring?
    /// The group that a page shows; `nil` for any other page, and for a group that cannot be read.
    ///
    /// - Parameter path: the parts of the path, without the query.
    static func group(ofPage path: [String], at host: String) -> AccountGroup.Kind?
    /// The addresses of its groups, for messages.
    static var groupForms: [String] { get }

    // MARK: In the cluster

    /// The ``StateVersion`` that added the platform, with its service for `dm`.
    static var stateVersion: UInt32 { get }
    /// The one that added its services for lists.
    static var listsVersion: UInt32 { get }
    /// The end of the names of its built-in services.
    static var serviceSuffix: String { get }
    /// Users in a bucket, whatever `bucketSize` says, and names in one piece of a list. With the longest names and ids,
    /// they must fit the 256 KiB of a log entry.
    static var usersPerEntry: Int { get }

    // MARK: For volunteers

    static var terms: PlatformTerms { get }
    /// A name for the lists that the demo checker invents.
    static func madeUpName(_ number: Int) -> String
    /// The file of the public pages with which a browser looks accounts up; `nil` if a browser cannot.
    static var browserScript: String? { get }
}

/// A form of text, for error messages and the OpenAPI document.
package struct TextFormat: Sendable {
    package let meaning: String
    /// A regular expression without anchors.
    package let pattern: String
}

/// What the names of a platform can be mistaken for.
package enum NameLikeness: Sendable { case words, domains }

/// The address, the published limits and the price of a platform's API (September 2026).
package struct PlatformTerms: Hashable, Sendable {
    package let platform: Platform
    /// The base address. The variable `DMCHECK_NAME_URL` replaces it.
    package let address: String
    /// Whether a volunteer needs a token, which `dmcheck login` gets.
    package let needsToken: Bool
    package let usersPerRequest: Int
    /// Users on one page of a list.
    package let usersPerPage: Int
    package let requestsPerWindow: Int
    package let windowSeconds: Int
    /// US cents for each user that is read, also in a list.
    package let centsPerUser: Int
    /// Requests that a volunteer has under way at most. With one, the rate limit in the last answer is exact, and a
    /// failure costs one request.
    package let requestsInFlight: Int
    /// For how long the same request gets the same answer.
    package let cacheSeconds: Int

    /// The `platform` of the services that its checker can serve.
    package var name: String { platform.rawValue }
    package var builtInService: String { Question.dm.service(on: platform).text }
}
