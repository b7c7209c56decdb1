import PacketFaults

/// The ways to inject faults that work on this machine. Each is tried once.
struct FaultTools: Sendable {
    let network: Network
    /// Decides what happens to diverted packets; `nil` if packets cannot be diverted.
    let fates: PacketFates?
    let clocks: FakeClocks?
    let throttle: DiskThrottle?
    let canMount: Bool
    let canClosePorts: Bool
    let canLimitRates: Bool

    /// - Parameter isProxied: whether to use the proxy even if namespaces are available.
    static func find(basePort: Int, isolated: Bool, isProxied: Bool, folder: String) async -> FaultTools {
        let (network, fates) = await Network.choose(
            basePort: basePort, isolated: isolated, isProxied: isProxied, folder: folder)
        return FaultTools(
            network: network, fates: fates, clocks: await FakeClocks.build(in: folder),
            throttle: DiskThrottle.find(for: folder),
            canMount: isolated ? await SmallDisk.isPermitted(in: folder) : false,
            canClosePorts: network.hasNamespaces ? await Namespaces.canClosePorts() : false,
            canLimitRates: network.hasNamespaces ? await Namespaces.canLimitRates() : false)
    }

    func permit(_ kind: FaultKind) -> Bool {
        switch kind.need {
        case .cuts: network.canCut
        case .portRules: canClosePorts
        case .rateLimit: canLimitRates
        case .namespaces: network.hasNamespaces
        case .names: network.nameServer != nil
        case .mounts: canMount
        case .throttle: throttle != nil
        case .fakeClock: clocks != nil
        case nil: true
        }
    }

    /// Lists the skipped faults with their missing requirements.
    func skipReasons(of kinds: [FaultKind]) -> [String] {
        let missing = Dictionary(grouping: kinds.filter { !permit($0) }, by: { $0.need?.rawValue ?? "" })
        return missing.sorted { $0.key < $1.key }.map { need, kinds in
            "skipped for lack of \(need): \(kinds.map(\.rawValue).joined(separator: ", "))"
        }
    }
}

/// A fault's requirement beyond processes and signals. The raw value is shown if it is missing.
enum Requirement: String, Sendable {
    case cuts = "network namespaces, or loopback addresses and /proc for a proxy (Linux)"
    case namespaces = "network namespaces"
    case names = "network namespaces with IPv6, and a resolv.conf of their own"
    case portRules = "network namespaces with routing rules for ports (Linux 4.17)"
    case rateLimit = "network namespaces, and tc with the queue tbf"
    case mounts = "a mount namespace"
    case throttle = "the blkio controller of version 1 control groups, as root"
    case fakeClock = "clang, or a folder without a space or colon in its path"
}
