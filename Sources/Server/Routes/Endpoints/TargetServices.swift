import Coordinator
import ShardMessages
import Values

/// The services that a call applies to: the one that it names, or else those that answer a question, one for each platform.
struct TargetServices: Sendable {
    /// Never empty. The first also gets the users of a platform without a service, and reports them as `unsuitable`.
    let all: [ServiceName]
    private let byPlatform: [Platform: ServiceName]

    /// - Parameter takingWork: whether to leave out revoked services, which still have their results.
    init(named name: ServiceName?, else question: Question = .dm, in registry: Registry?, takingWork: Bool = false) {
        let answering = Platform.allCases.compactMap { platform in
            registry?.service(question.service(on: platform)).flatMap {
                name == nil && question.isAnswered(by: $0) && !(takingWork && $0.state == .revoked) ? $0 : nil
            }
        }
        byPlatform = answering.reduce(into: [:]) { $0[$1.platform] = $1.name }
        all = answering.isEmpty ? [name ?? question.service(on: .first)] : answering.map(\.name)
    }

    func service(on platform: Platform) -> ServiceName { byPlatform[platform] ?? all[0] }

    /// Whether a built-in service answers the question on this platform.
    func covers(_ platform: Platform) -> Bool { byPlatform[platform] != nil }
}

extension Endpoints {
    /// The named service, or else the question `dm` on each platform.
    func targetServices(_ name: ServiceName?) -> TargetServices {
        TargetServices(named: name, in: environment.registry())
    }

    /// The sum of the services' counts.
    func counts(of services: TargetServices, for call: Call) async throws -> ShardCounts {
        var sum = ShardCounts()
        for var counts in try await call.run(all: services.all.map(CountsCall.init)) {
            // These are figures of the whole cluster, which the counts of every service repeat.
            counts.deleted = max(0, counts.deleted - sum.deleted)
            counts.possiblyRenamed = max(0, counts.possiblyRenamed - sum.possiblyRenamed)
            if let counted = sum.discovery?.underWay, let underWay = counts.discovery?.underWay {
                counts.discovery?.underWay = max(0, underWay - counted)
            }
            sum.add(counts)
        }
        return sum
    }
}
