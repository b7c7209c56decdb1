import SeededRandom
import Synchronization

/// A node's HTTP address.
struct Endpoint: Sendable, Hashable {
    let name: String
    let url: String
}

/// The addresses that clients use, and their invite. Members that are down are included.
final class Directory: Sendable {
    private let members = Mutex<[Endpoint]>([])
    private let code: Mutex<String> = Mutex("")

    var all: [Endpoint] { members.withLock { $0 } }

    var invite: String {
        get { code.withLock { $0 } }
        set { code.withLock { $0 = newValue } }
    }

    func add(_ endpoint: Endpoint) { members.withLock { $0.append(endpoint) } }
    func remove(_ name: String) { members.withLock { $0.removeAll { $0.name == name } } }

    /// A random endpoint. There is always at least one.
    func draw(_ random: inout SplitMix64) -> Endpoint {
        let all = all
        return all.isEmpty
            ? Endpoint(name: "none", url: "https://127.0.0.1:1") : all[Int.random(in: all.indices, using: &random)]
    }
}
