import Foundation

/// The API's request and response bodies, with the fields that this client uses.
enum Body {
    /// A JSON object whose values have different types. Those that are `nil` are left out.
    struct Object: Encodable {
        private struct Value: Encodable {
            let value: any Encodable
            func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }
        }

        private let fields: [String: Value]

        init(_ fields: [String: (any Encodable)?]) { self.fields = fields.compactMapValues { $0.map(Value.init) } }

        func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
    }

    struct Registration: Encodable {
        struct Capability: Encodable {
            // High enough that only the cap on leases limits grants.
            var usersPerWindow = 1_000_000
            var windowSeconds = 900
            var byID: Bool?
        }
        var screenName: String
        var secret: String
        var invite: String?
        var capability = Capability()
    }

    struct Invite: Decodable { var invite: String }

    struct LeaseRequest: Encodable {
        var count: Int
        var leaseSeconds: Int?, maxUsers: Int?
    }

    struct Leases: Decodable { var leases: [Lease] }

    struct Listing<Item: Decodable>: Decodable {
        var items: [Item]
        var nextCursor: String?
    }

    struct Lease: Decodable {
        var id: String
        var service: String
        var grantedAt: Moment
        var deadline: Moment
        var users: [User]
    }

    struct User: Codable { var screenName: String }

    struct ShownUser: Decodable {
        struct Task: Decodable {
            var service: String
            var state: String
        }
        struct Verdict: Decodable {
            var service: String
            var verdict: String
            var validFrom: Moment
            var validTo: Moment?
            var clients: [String]
            var leases: [String]
        }
        var tasks: [Task]
        var verdicts: [Verdict]
    }

    struct Results: Encodable {
        struct Row: Encodable {
            var screenName: String
            var verdict: String
        }
        var results: [Row]
        var release: Bool
    }

    struct Reported: Decodable {
        struct Rejection: Decodable { var screenName: String }
        var accepted: Int
        var replayed: Int
        var discarded: Int
        var rejected: [Rejection]
    }

    struct Renewed: Decodable { var deadline: Moment }

    struct Addition: Encodable {
        struct Mark: Encodable {
            var service = "dmcheck"
            var priority: String
        }
        var users: [User]
        var mark: Mark
    }

    /// For marks and rechecks.
    struct Names: Encodable {
        var service = "dmcheck"
        var priority: String
        var users: [String]
    }

    /// A file in CSV, which is sent as it is.
    struct Table: Encodable { var lines: [String] }

    struct Counts: Decodable {
        var unmarked: Int
        var pending: Int
        var bucketed: Int
        var leased: Int
        /// Tasks that are neither done nor failed.
        var waiting: Int { pending + bucketed + leased }
    }
}
