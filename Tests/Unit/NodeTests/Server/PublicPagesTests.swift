import Coordinator
import Datasets
import HTTPServer
import Logging
import NIOHTTP1
import Pages
import Routes
import ShardMessages
import Testing
import Values

import enum API.Audience

@Suite("The public pages and their figures")
struct PublicPagesTests {
    /// 600 of 1,000 tasks were done a minute ago.
    private struct Cluster: CallPerforming {
        var clients: [ClientRecord] = []
        var hasEndlessClients = false
        var isSampled = false
        let done = Mutable(600)
        let isDown = Mutable(false)
        let reads = Mutable(0)

        func perform(_ submission: Submission) async -> Result<AnyServed, Refusal> {
            reads.set { $0 += 1 }
            await Task.yield()
            guard !isDown.value, submission.isStale else {
                return .failure(.internalError("a private detail"))
            }
            return .success(AnyServed(response(to: submission.call)))
        }

        private func response(to call: any CoordinatorCall) -> any Sendable {
            if call is RegistryReadCall { return Registry(services: StandInCoordinator.services) }
            if call is ListingCall<ClientRecord> {
                return Listing(items: clients, next: hasEndlessClients ? [1] : nil)
            }
            var counts = ShardCounts()
            (counts.done, counts.pending, counts.leased) = (done.value, 300, 100)
            var totals = ShardStatistics()
            totals.services = [.init(service: .dmcheck, counts: counts)]
            if isSampled { totals.trust.services = [.init(service: .dmcheck)] }
            totals.history.record(600, at: StandInRecords.now.adding(seconds: -60))
            return ClusterStatistics(totals: totals, at: StandInRecords.now)
        }
    }

    private struct Reply {
        var status: Int
        var headers: [String: String]
        var text: String

        func json() throws -> ParsedJSON { try JSONDocument(parsing: Array(text.utf8)).root }
    }

    /// The routes without a server, so that no time limit applies.
    private struct Site {
        let settings = Mutable(ClusterSettings())
        let milliseconds = Mutable<Int64>(0)
        private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        private let table: RouteTable

        init(_ cluster: Cluster = Cluster(), bluesky: WebAddress = .bluesky) {
            var environment = HTTPEnvironment(
                performer: cluster, settings: { [settings] in settings.value }, now: { StandInRecords.now },
                monotonicMilliseconds: { [milliseconds] in milliseconds.value }, ownCaller: .node,
                metrics: PrometheusRegistry(), logger: logger)
            environment.bluesky = bluesky
            environment.registry = { Registry(stateVersion: StateVersion.newest) }
            table = Endpoints(environment).table()
            settings.set { $0.publicPage = true }
        }

        func get(_ path: String) async throws -> Reply {
            guard case .route(let position, let parameters) = table.match(.GET, try RequestTarget(path).segments),
                case .anyone = table.routes[position].access
            else { throw HTTPProblem.notFound() }
            let call = Call(
                caller: .nobody, parameters: parameters, query: try QueryValues([], for: []),
                peer: HTTPPeer(address: "192.0.2.1"), trace: .new(), performer: Cluster(), logger: logger)
            let answer: Answer
            do {
                answer = try await table.routes[position].perform(call)
            } catch let problem as HTTPProblem {
                answer = Answer(problem)
            }
            var reply = Reply(status: answer.status, headers: [:], text: "")
            for header in answer.headers { reply.headers[header.name] = header.value }
            if case .bytes(_, let bytes) = answer.body { reply.text = String(decoding: bytes, as: UTF8.self) }
            return reply
        }
    }

    private static let figures = "/volunteer/figures"

    private func client(_ name: String, _ results: Int, _ state: ClientState = .active, reason: String? = nil)
        -> ClientRecord
    {
        var client = StandInRecords.client(ClientID(rawValue: 987_654_321), name)
        client.state = state
        client.reason = reason
        client.statistics.usersByVerdict = [VerdictCount(verdict: .dm, count: results)]
        return client
    }

    @Test("they answer 404 with the default settings, even if figures are cached")
    func setting() async throws {
        let site = Site()
        let paths = ["/volunteer", "/thanks", Self.figures, "/volunteer/assets/client.js"]
        for path in paths { #expect(try await site.get(path).status == 200) }
        site.settings.set { $0 = ClusterSettings() }
        for path in paths { #expect(try await site.get(path).status == 404) }
    }

    @Test("with sampling the figures are rounded, and at least three minutes late")
    func blurred() async throws {
        let cluster = Cluster(clients: [client("ann", 171)], isSampled: true)
        let site = Site(cluster)
        var finished: [Int?] = []
        for done in [611, 722, 833, 944, 955] {
            cluster.done.set { $0 = done }
            finished.append(try await site.get(Self.figures).json()["finished"]?.number?.integer)
            site.milliseconds.set { $0 += 90_000 }
        }
        #expect(finished == [700, 700, 700, 700, 900])
        #expect(try await site.get(Self.figures).text.contains(#""name":"ann","results":200"#))
        #expect(try await site.get(Self.figures).text.contains(#""rounded":true"#))
        #expect(try await !Site().get(Self.figures).text.contains("rounded"))
    }

    @Test("the card of a link has the organiser's title and text, as text", arguments: ["/volunteer", "/thanks"])
    func card(path: String) async throws {
        let site = Site()
        site.settings.set { ($0.publicTitle, $0.publicAbout) = (#"A "club" <b>"#, "One & {{title}}\nTwo") }
        let page = try await site.get(path).text
        let title = (path == "/thanks" ? "Thanks: " : "") + "A &quot;club&quot; &lt;b&gt;"
        #expect(page.contains("<title>\(title) · dmcheck</title>"))
        #expect(page.contains(#"<meta property="og:title" content="\#(title)">"#))
        #expect(page.contains(#"<meta property="og:description" content="One &amp; {{title}} Two">"#))
    }

    @Test("every file that the pages refer to is served, and an unknown one is not")
    func assets() async throws {
        let site = Site()
        var open = ["/volunteer", "/thanks"]
        var seen: Set<String> = []
        while let path = open.popLast() {
            let reply = try await site.get(path)
            #expect(reply.status == 200, "\(path)")
            #expect(!reply.text.contains("innerHTML"), "text from others must not be parsed as HTML")
            for quoted in reply.text.split(separator: "\"") {
                let target = quoted.hasPrefix("./") ? "/volunteer/assets\(quoted.dropFirst())" : String(quoted)
                if target.hasPrefix("/volunteer/assets/"), seen.insert(target).inserted { open.append(target) }
            }
        }
        #expect(seen.count == 27)
        #expect(try await site.get("/volunteer/assets/volunteer.html").status == 404)
        #expect(try await site.get("/volunteer/assets/volunteer.html%00.js").status != 200)
    }

    @Test("the policy allows the node and the one platform address")
    func policy() async throws {
        let site = Site(bluesky: try #require(WebAddress("http://127.0.0.1:9/api/")))
        let page = try await site.get("/volunteer")
        let policy = """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self' http://127.0.0.1:9; base-uri 'none'; form-action 'none'; frame-ancestors 'none'
            """
        #expect(page.headers["Content-Security-Policy"] == policy)
        #expect(page.headers["X-Content-Type-Options"] == "nosniff")
        #expect(page.text.contains(#"data-bluesky="http://127.0.0.1:9/api""#))
    }

    @Test(
        "an address that could change the policy or the page is refused",
        arguments: [
            "", "https://", "javascript:a", "https://*", "https://a b", "https://a;script-src", "https://a/\"><b>",
            "https://a\r\nb", "https://u@a", "https://a:", "https://:1", "https://a:65536", "https://a/?b",
            "http://[::1]",
        ])
    func wrongAddress(text: String) { #expect(WebAddress(text) == nil) }

    @Test("the figures have progress, curve and ranking as documented, and no client id")
    func content() async throws {
        let clients = [
            client("bob", 250), client("Ann", 200), client("ann", 100, .unregistered), client("idle", 0),
            client("rude", 49, .quarantined), client("Escaped", 900, .unregistered, reason: "lies"),
            client("\"<b>\u{202e}", 1, .unregistered),
        ]
        let site = Site(Cluster(clients: clients))
        let reply = try await site.get(Self.figures)
        let json = try reply.json()
        #expect(json["finished"]?.number?.integer == 600)
        #expect(json["remaining"]?.number?.integer == 400)
        #expect(json["timeLeftSeconds"]?.number?.double == 40)
        let curve = try #require(json["curve"]).elements.compactMap { $0["results"]?.number?.integer }
        #expect(curve.first == 0 && curve.last == 600)
        let volunteers = try #require(json["volunteers"]).elements
        #expect(volunteers.compactMap { $0["name"]?.string } == ["Ann", "bob", "\"<b>\\u202e"])
        #expect(volunteers.compactMap { $0["results"]?.number?.integer } == [300, 250, 1])
        #expect(volunteers.compactMap { $0["active"]?.boolean } == [true, true, false])
        #expect(!reply.text.contains("987654321"))
        let answers = DocumentedAnswers(document: try await site.get("/openapi.json").json())
        let schema = try #require(answers.schema("GET", Self.figures, 200))
        #expect(answers.differences(json, schema) == [])
    }

    @Test("visitors share one reading for five seconds, also a failed one")
    func cache() async throws {
        let cluster = Cluster()
        let site = Site(cluster)
        try await withThrowingTaskGroup(of: Int.self) { visitors in
            for _ in 0..<20 { visitors.addTask { try await site.get(Self.figures).status } }
            for try await status in visitors { #expect(status == 200) }
        }
        #expect(cluster.reads.value == 3)
        cluster.isDown.set { $0 = true }
        site.milliseconds.set { $0 = 5000 }
        for _ in 0..<3 {
            let reply = try await site.get(Self.figures)
            #expect(reply.status == 503 && !reply.text.contains("private"))
        }
        #expect(cluster.reads.value == 4)
        cluster.isDown.set { $0 = false }
        site.milliseconds.set { $0 = 10_000 }
        #expect(try await site.get(Self.figures).status == 200)
    }

    @Test("very many clients cause a bounded reading, which is kept longer")
    func bounds() async throws {
        let cluster = Cluster(clients: (1...120).map { client("name\($0)", $0) }, hasEndlessClients: true)
        let site = Site(cluster)
        let json = try await site.get(Self.figures).json()
        #expect(json["volunteers"]?.count == 100)
        #expect(json["volunteerCount"]?.number?.integer == 120)
        #expect(json["allVolunteersCounted"]?.boolean == false)
        site.milliseconds.set { $0 = 499_999 }
        _ = try await site.get(Self.figures)
        #expect(cluster.reads.value == 102)
    }
}
