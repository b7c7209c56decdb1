import API
import Values

/// The organiser's words for the cluster's terms. Only the page about the cluster uses the terms themselves.
///
/// `words.js` has the same words for verdicts.
package enum PlainWords {
    static func question(_ name: String) -> String {
        switch Question(rawValue: name) {
        case .dm: "Accepts messages?"
        case .followings: "Follows whom?"
        case .followers: "Followed by whom?"
        case nil: name
        }
    }

    /// A built-in service is its question on its platform. Any other keeps the name that an operator gave it.
    static func service(_ name: String) -> String {
        for platform in Platform.allCases {
            if let asked = Question.allCases.first(where: { $0.service(on: platform).text == name }) {
                return "\(question(asked.rawValue)) (\(platform.definition.title))"
            }
        }
        return name
    }

    package static func verdict(_ name: String) -> String {
        switch Verdict(name: name) {
        case .dm: "Accepts messages"
        case .nonDM: "Does not accept"
        case .unknown: "Unclear"
        case .nonexistent: "Not found"
        case .protected: "Not public"
        case .suspended: "Suspended"
        case .listed: "List read"
        case .skipped: "List too long"
        case nil: name
        }
    }

    /// A service of one's own asks another question, so its `dm` is only a yes.
    static func verdict(_ name: String, in service: String?) -> String {
        let isOwn: Bool = service.flatMap { ServiceName($0) }?.isBuiltIn == false
        return switch Verdict(name: name) {
        case .dm where isOwn: "Yes"
        case .nonDM where isOwn: "No"
        default: verdict(name)
        }
    }

    static func state(ofTask state: String) -> String {
        ["unmarked": "not asked", "pending": "waiting", "bucketed": "waiting", "leased": "being checked"][state]
            ?? state
    }

    /// The name of an event or of its field, such as `leaseExpired`, or a reason that the cluster has written.
    static func phrase(_ text: String) -> String {
        let spaced: String = text.contains(" ") ? text : text.replacing(/[A-Z]/) { " " + $0.0.lowercased() }
        return spaced.replacing(/[a-z]+/) { terms[$0.0] ?? $0.0 }
    }

    private static let terms: [Substring: Substring] = [
        "lease": "batch", "leases": "batches", "leased": "handed out", "bucket": "batch", "buckets": "batches",
        "bucketed": "put in a batch", "marked": "queued", "client": "volunteer", "clients": "volunteers",
        "service": "question", "services": "questions", "task": "check", "tasks": "checks", "dead": "overdue",
    ]

    static func count(_ count: Int, _ one: String, _ many: String) -> String {
        "\(HTML.number(count)) \(count == 1 ? one : many)"
    }

    /// A day in UTC, such as "29 November". It has its year unless that is the present one.
    package static func day(_ time: Timestamp, seenAt now: Timestamp) -> String {
        let parts: [Int] = time.text.prefix(10).split(separator: "-").compactMap { Int($0) }
        let year: String = time.text.prefix(4) == now.text.prefix(4) ? "" : " \(parts[0])"
        return "\(parts[2]) \(months[parts[1] - 1])\(year)"
    }

    private static let months: [String] = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
        "December",
    ]

    /// What a platform charges for so many accounts.
    static func price(of accounts: Int, on platform: Platform) -> String {
        let cents: Int = accounts * platform.definition.terms.centsPerUser
        return "\(HTML.number(cents / 100)).\(cents % 100 / 10)\(cents % 10) USD"
    }
}

/// The names of the volunteers that a page mentions.
struct VolunteerNames {
    private var names: [String: String] = [:]

    /// One whose record cannot be read now keeps its number.
    init(_ ids: [String], _ visit: Visit) async {
        for id in Set(ids) { names[id] = try? await visit.ask(.client(id)).name }
    }

    func link(_ id: String) -> HTML { "<a href=\"/dashboard/clients/\(id)\">\(names[id] ?? id)</a>" }
}

extension Client {
    var name: String { displayName ?? screenName }
}
