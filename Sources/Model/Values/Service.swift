import Coding

/// A kind of check. Services are data, created and changed at run time.
package struct Service: Hashable, Sendable, NumberedRecord {
    /// Whether the service forms and grants buckets.
    package enum State: String, Hashable, Sendable, CaseIterable, CodedByProxy { case active, paused, revoked }

    /// The kind of result.
    package enum Schema: String, Hashable, Sendable, CaseIterable, CodedByProxy {
        /// One verdict for each user.
        case verdict
        /// A list of other users for each user.
        case users
    }

    /// `[a-z][a-z0-9-]{0,31}`.
    package let name: ServiceName
    /// Never changes.
    package let schema: Schema
    /// The platform whose users it checks; never changes.
    package let platform: Platform
    /// Whether it forms and grants buckets.
    package var state: State
    package var settings: ServiceSettings
    package var runs: CrawlRuns = CrawlRuns()

    /// The services that discovered users are marked for.
    package var discoversFor: [ServiceName] { settings.discoverFor ?? [name] }

    /// Which list it reads: by its setting, else by its name. `nil` if neither says, or if it reads no lists.
    package var direction: Question? { schema == .users ? settings.direction ?? name.direction : nil }

    package init(
        name: ServiceName, schema: Schema, platform: Platform = .first, state: State, settings: ServiceSettings
    ) {
        self.name = name
        self.schema = schema
        self.platform = platform
        self.state = state
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var service = try Self(
            name: coder.field(1, \.name), schema: coder.field(2, \.schema), platform: coder.field(5, \.platform),
            state: coder.field(3, \.state), settings: ServiceSettings())
        let numbers = try coder.rows(4) { service in
            service.settings.storedNames.map { UInt32(clamping: service.settings[$0]) }
        }
        for (name, number) in zip(ServiceSettingName.allCases, numbers) { service.settings[name] = Int(number) }
        service.settings.discoverFor = try coder.field(6, \.settings.discoverFor?.wire).map([ServiceName].init(wire:))
        service.settings.direction = try coder.field(7, \.settings.direction)
        service.runs = try coder.field(8, \.storedRuns) ?? CrawlRuns()
        return service
    }
}

/// The name of a service: `[a-z][a-z0-9-]{0,31}`.
package struct ServiceName: Hashable, Comparable, Sendable, CustomStringConvertible, CodedByProxy {
    package let text: String

    /// `nil` when the name does not follow the rule.
    package init?(_ text: String) {
        let utf8 = Array(text.utf8)
        guard (1...32).contains(utf8.count), (0x61...0x7A).contains(utf8[0]),
            utf8.allSatisfy({ (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) || $0 == 0x2D })
        else { return nil }
        self.text = text
    }

    package init(stored: String) { text = stored }

    /// The default service: whether a user can be messaged.
    package static let dmcheck = ServiceName(stored: "dmcheck")
    /// The services for lists on the first platform. ``Question/service(on:)`` names those of any.
    package static let followers = ServiceName(stored: "followers")
    package static let followings = ServiceName(stored: "followings")

    /// The list that the name suggests; `nil` if it suggests both or neither. Stored services go by this rule, so it
    /// never changes.
    package var direction: Question? {
        func has(_ words: String...) -> Bool { words.contains { text.firstRange(of: $0) != nil } }
        return
            switch (has("follower", "followed-by", "followedby"), has("following", "follows", "followee", "friends"))
        {
        case (true, false): .followers
        case (false, true): .followings
        case (true, true), (false, false): nil
        }
    }

    package static func < (lhs: ServiceName, rhs: ServiceName) -> Bool { lhs.text < rhs.text }
    package var description: String { text }

    package var proxy: String { text }
    package init?(proxy: String) { self.init(proxy) }
}

extension [ServiceName] {
    /// The names, separated by spaces.
    package var wire: String { map(\.text).joined(separator: " ") }

    package init(wire: String) { self = wire.split(separator: " ").compactMap { ServiceName(String($0)) } }
}

extension Service.Schema {
    /// The first ``StateVersion`` with this kind of result.
    package var stateVersion: UInt32 {
        switch self {
        case .verdict: 1
        case .users: StateVersion.relationsAndTrust
        }
    }

    /// The possible outcomes. One that carries data, such as `listed`, must belong to one schema alone.
    package var verdicts: [Verdict] {
        switch self {
        case .verdict: [.dm, .nonDM, .unknown, .nonexistent, .protected, .suspended]
        case .users: [.listed, .skipped, .unknown, .nonexistent, .protected, .suspended]
        }
    }
}
