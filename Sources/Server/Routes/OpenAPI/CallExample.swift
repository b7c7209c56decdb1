import API

/// An example of a client's call in the OpenAPI document. `test_client.py` sends each request to a real node, and
/// compares the answers.
struct CallExample: Sendable {
    let name: String
    let request: JSONValue?
    let answer: JSONValue?

    private init(_ name: String = "usual", request: String? = nil, answer: String? = nil) {
        self.name = name
        self.request = request.map(Self.parse)
        self.answer = answer.map(Self.parse)
    }

    private static func parse(_ text: String) -> JSONValue {
        guard let value = try? JSONCoding.decode(JSONValue.self, from: Array(text.utf8)) else {
            preconditionFailure("an example is valid JSON: \(text)")
        }
        return value
    }

    static let pathValues: [String: String] = ["id": clientID, "lease": leaseID]

    static let byOperation: [String: [CallExample]] = [
        "PUT /v1/clients/{id}": [
            CallExample(
                request: """
                    {"screenName": "my_client", "secret": "replace-this-with-32-random-bytes-in-base64url",
                     "capability": {"usersPerWindow": 3000, "windowSeconds": 300}}
                    """, answer: client)
        ],
        "GET /v1/clients/{id}": [CallExample(answer: client)],
        "DELETE /v1/clients/{id}": [CallExample()],
        "GET /v1/clients/{id}/services": [
            CallExample(answer: page(#"{"name": "dmcheck-bluesky", "schema": "verdict", "platform": "bluesky"}"#))
        ],
        "POST /v1/leases": [
            CallExample(
                request: #"{"service": "dmcheck-bluesky", "waitSeconds": 10}"#,
                answer: #"{"requested": 1, "granted": 1, "cap": 10, "outstanding": 0, "leases": [\#(lease)]}"#),
            CallExample(
                "workElsewhere", request: #"{"service": "dmcheck"}"#,
                answer: """
                    {"requested": 1, "granted": 0, "cap": 10, "outstanding": 0, "leases": [], "retryAfterSeconds": 1,
                     "servicesWithWork": ["dmcheck-bluesky"]}
                    """),
        ],
        "GET /v1/leases": [CallExample(answer: page(lease))],
        "GET /v1/leases/{lease}": [CallExample(answer: lease)],
        "DELETE /v1/leases/{lease}": [CallExample()],
        "POST /v1/leases/{lease}/renew": [CallExample(answer: #"{"deadline": "2026-03-01T12:35:00.000Z"}"#)],
        "POST /v1/leases/{lease}/results": [
            CallExample(
                "verdicts", request: #"{"results": [{"screenName": "ann.example", "verdict": "dm"}]}"#, answer: receipt),
            CallExample(
                "lists",
                request: #"{"results": [{"screenName": "ann.example", "related": [{"screenName": "bo.example"}]}]}"#,
                answer: receipt),
        ],
        "POST /v1/private-leases": [CallExample("notVouched", answer: #"{"retryAfterSeconds": 10}"#)],
        "POST /v1/private-leases/{lease}/results": [
            CallExample(
                "senders",
                request: """
                    {"senders": [{"state": "active", "accountID": "did:web:me.example", "currentName": "me.example"}]}
                    """)
        ],
        "GET /v1/progress": [
            CallExample(
                answer: """
                    {"at": "2026-03-01T12:00:00.000Z", "finished": 0, "remaining": 1, "remainingForBrowsers": 1,
                     "resultsPerSecond": 0, "curve": [], "volunteerCount": 0, "allVolunteersCounted": true, "volunteers": []}
                    """)
        ],
        "GET /v1/limits": [
            CallExample(
                answer: page(
                    #"{"name": "requestsPerSecondPerClient", "value": 100, "unit": "requests/s", "source": "a cluster setting; each node counts for itself"}"#
                )
            )
        ],
    ]

    private static let clientID: String = "4815162342"
    private static let leaseID: String = "AAF3kq0Zb1xT9mWc2hVn7RpE"

    private static let client: String = """
        {"id": "\(clientID)", "screenName": "my_client", "state": "active",
         "firstRegisteredAt": "2026-03-01T12:00:00.000Z", "lastRegisteredAt": "2026-03-01T12:00:00.000Z",
         "lastAccessAt": "2026-03-01T12:00:00.000Z", "capability": {"usersPerWindow": 3000, "windowSeconds": 300},
         "statistics": {"bucketsAssigned": 0, "bucketsDone": 0, "bucketsDead": 0, "bucketsReleased": 0, "bucketsHeld": 0,
          "usersByVerdict": {}, "usersInWindow": 0,
          "faults": {"unassignedUser": 0, "notOwnBucket": 0, "unknownBucket": 0, "malformed": 0}}}
        """

    private static let lease: String = """
        {"id": "\(leaseID)", "service": "dmcheck-bluesky", "schema": "verdict", "state": "open", "slow": false,
         "grantedAt": "2026-03-01T12:00:00.000Z", "deadline": "2026-03-01T12:20:00.000Z", "attempt": 1,
         "users": [{"screenName": "ann.example"}], "remaining": 1}
        """

    private static let receipt: String =
        #"{"accepted": 1, "replayed": 0, "discarded": 0, "rejected": [], "remaining": 0, "state": "done"}"#

    private static func page(_ item: String) -> String { #"{"items": [\#(item)], "nextCursor": null}"# }
}
