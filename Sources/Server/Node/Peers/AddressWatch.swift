import Coordinator
import Logging
import PeerNetwork
import Routes
import ServiceLifecycle
import Synchronization
import Values

import enum API.Wording

/// Finds two slips that nothing else reveals: a `--join` that leads to another cluster, and a member that does not
/// answer at the address that it advertises. It only reads certificates. Its findings go to the log and to `node list`.
struct AddressWatch: ServiceLifecycle.Service {
    /// A member whose link goes to another address than the one that it advertises.
    struct Detour: Sendable {
        let name: String
        let id: String
        let advertised: HostPort
        let linked: HostPort
    }

    /// The pause between two looks. For `--join` it starts short and doubles, because nodes often start together.
    private static let pauses: (first: Duration, longest: Duration) = (.seconds(1), .seconds(5))

    let network: ClusterNetwork
    let configuration: NodeConfiguration
    let logger: Logger

    func run() async throws {
        network.findings.withLock { $0.node = configuration.name }
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                // Only a cancellation ends these with an error.
                for address in Set(configuration.join).subtracting([configuration.advertisedPeer]) {
                    group.addTask { try? await watch(join: address) }
                }
                group.addTask { try? await watchAdvertisements() }
            }
        }
    }

    private var isAlone: Bool { (network.registry?.members.count ?? 1) <= 1 }

    /// Looks at an address until a member of this cluster answers there.
    private func watch(join address: HostPort) async throws {
        var pause = Self.pauses.first
        var logged: Set<String> = []
        while true {
            let occupant = await network.peers.occupant(of: address)
            try Task.checkCancellation()
            network.findings.withLock { findings in
                findings.otherCluster.remove(address)
                if occupant == .otherCluster { findings.otherCluster.insert(address) }
            }
            if case .member = occupant { return }
            if let text = warning(about: occupant, at: address), logged.insert(text).inserted {
                logger.warning("\(text)")
            }
            try await Task.sleep(for: pause)
            pause = min(pause * 2, Self.pauses.longest)
        }
    }

    private func warning(about occupant: Occupant, at address: HostPort) -> String? {
        switch occupant {
        case .otherCluster: Wording.otherCluster(at: ["\(address)"], joinedBy: configuration.name, isAlone: isAlone)
        case .nobody(let failure) where isAlone:
            "this node serves its own cluster of one, and only an empty folder joins another; \(address) of --join "
                + "gives no answer (\(failure))"
        case .nobody, .newcomer, .member: nil
        }
    }

    private func watchAdvertisements() async throws {
        var failedBefore: [String: HostPort] = [:]
        while true {
            try await Task.sleep(for: Self.pauses.longest)
            let failed = await unanswered(network.detours)
            try Task.checkCancellation()
            // One failure may be a member that is just moving or restarting.
            let confirmed = failed.filter { failedBefore[$0.name] == $0.linked }
            failedBefore = Self.links(of: failed)
            let known = network.findings.withLock { exchange(&$0.reachedOnlyAt, with: Self.links(of: confirmed)) }
            for detour in confirmed where known[detour.name] == nil {
                let advice = Wording.wrongAdvertisement(
                    of: detour.name, "\(detour.advertised)", reachedAt: "\(detour.linked)")
                logger.warning("\(advice)")
            }
        }
    }

    /// Those members that do not answer at their advertised address.
    private func unanswered(_ detours: [Detour]) async -> [Detour] {
        await withTaskGroup(of: [Detour].self) { group in
            for detour in detours {
                group.addTask {
                    await network.peers.occupant(of: detour.advertised) == .member(id: detour.id) ? [] : [detour]
                }
            }
            return await group.reduce(into: []) { $0 += $1 }
        }
    }

    private static func links(of detours: [Detour]) -> [String: HostPort] {
        Dictionary(detours.map { ($0.name, $0.linked) }) { first, _ in first }
    }
}
