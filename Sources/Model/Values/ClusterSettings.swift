import Coding

/// The settings of the whole cluster.
///
/// To add one, add a property here and a row to ``ClusterSetting/all``. Storage, HTTP, OpenAPI and `dmcheck settings`
/// follow from that.
package struct ClusterSettings: Hashable, Sendable {
    /// Who may register.
    package enum Enrollment: String, Hashable, Sendable, CaseIterable, CodedByProxy { case open, invite }

    /// When a client counts as malfunctioning.
    package struct Malfunction: Hashable, Sendable {
        /// Whether the rules are applied.
        package var enabled = true
        /// The share of ended buckets that may have died, in thousandths (apply has no floating point).
        package var deadShareThousandths = 500
        /// The number of ended buckets required before the dead share is evaluated.
        package var minimumBuckets = 10
        /// The allowed number of refusals for a full usage window, per window, as a multiple of the client's cap.
        package var windowFactor = 3

        package init() {}
    }

    /// Who may register.
    package var enrollment = Enrollment.open
    /// Registrations a minute from one peer address.
    package var registrationsPerMinutePerSource = 120
    /// Users that one network may be shown within an hour without reporting them, besides twice what it reports.
    package var unreportedUsersPerSource = 2000
    /// Whether the page for volunteers and its figures are open to anyone.
    package var publicPage = false
    /// Who asks for help on that page, and why.
    package var publicTitle: String = ""
    package var publicAbout: String = ""
    /// Requests a second from one client.
    package var requestsPerSecondPerClient = 100
    /// How long a node is dead before its replicas are replaced.
    package var replaceAfterSeconds = 300
    /// When a client counts as malfunctioning.
    package var malfunction = Malfunction()

    package init() {}

    fileprivate var enrollmentWord: String {
        get { enrollment.rawValue }
        set { enrollment = Enrollment(rawValue: newValue) ?? enrollment }
    }
}

/// One row of the table of the cluster's settings.
package struct ClusterSetting: Sendable {
    package typealias Property<Value> = any WritableKeyPath<ClusterSettings, Value> & Sendable

    /// Where a setting is kept, and how it appears in the interface.
    package enum Form: Sendable {
        case integer(Property<Int>, ClosedRange<Int>)
        /// A number from 0 to 1, kept in thousandths.
        case share(Property<Int>)
        case flag(Property<Bool>)
        case word(Property<String>, [String])
        case text(Property<String>, longest: Int)
    }

    /// Its field where it is stored. A number is never reused.
    package let number: Int
    /// The object of the interface that contains it; `nil` at the top.
    package var group: Group?
    package let name: String
    package let form: Form
    /// The ``StateVersion`` that a value other than the default needs. A new setting needs a new one.
    package let since: UInt32
    /// For the reader of the OpenAPI document.
    package var note: String = ""

    package enum Group: String, CaseIterable, Sendable {
        case malfunction

        package var note: String {
            switch self {
            case .malfunction: "when a client counts as malfunctioning"
            }
        }
    }

    private static let positive: ClosedRange<Int> = 1...Int(Int32.max)

    /// In the order of the interface.
    package static let all: [ClusterSetting] = [
        Self(
            number: 1, name: "enrollment",
            form: .word(\.enrollmentWord, ClusterSettings.Enrollment.allCases.map(\.rawValue)), since: 1),
        Self(
            number: 2, name: "registrationsPerMinutePerSource",
            form: .integer(\.registrationsPerMinutePerSource, 1...1_000_000), since: 1),
        Self(
            number: 9, name: "unreportedUsersPerSource", form: .integer(\.unreportedUsersPerSource, 1...1_000_000_000),
            since: 1,
            note:
                "users that one network may be shown within an hour without reporting them, besides twice what it reports"
        ),
        Self(
            number: 3, name: "requestsPerSecondPerClient", form: .integer(\.requestsPerSecondPerClient, 1...1_000_000),
            since: 1),
        Self(number: 4, name: "replaceAfterSeconds", form: .integer(\.replaceAfterSeconds, positive), since: 1),
        Self(
            number: 10, name: "publicPage", form: .flag(\.publicPage), since: StateVersion.bluesky,
            note: "whether the page for volunteers and its figures are open to anyone"),
        Self(
            number: 11, name: "publicTitle", form: .text(\.publicTitle, longest: 200), since: StateVersion.console,
            note: "the heading of the page for volunteers: who asks"),
        Self(
            number: 12, name: "publicAbout", form: .text(\.publicAbout, longest: 2000), since: StateVersion.console,
            note: "the text below it: why"),
        Self(number: 5, group: .malfunction, name: "enabled", form: .flag(\.malfunction.enabled), since: 1),
        Self(
            number: 6, group: .malfunction, name: "deadShare", form: .share(\.malfunction.deadShareThousandths),
            since: 1),
        Self(
            number: 7, group: .malfunction, name: "minimumBuckets",
            form: .integer(\.malfunction.minimumBuckets, positive), since: 1),
        Self(
            number: 8, group: .malfunction, name: "windowFactor", form: .integer(\.malfunction.windowFactor, positive),
            since: 1),
    ]
}
