// swift-tools-version: 6.2
import PackageDescription

// Each layer is a folder of Sources. The modules stand from the bottom layer to the top, each with every module that
// it imports. They import only those that stand earlier. Tests/EndToEnd/Scripts/test_manifest.py checks these claims.

/// The package of each library module that is imported.
let packages: [String: String] = [
    "ArgumentParser": "swift-argument-parser", "AsyncHTTPClient": "async-http-client",
    "Configuration": "swift-configuration", "DequeModule": "swift-collections", "HeapModule": "swift-collections",
    "Logging": "swift-log", "Metrics": "swift-metrics", "NIOCore": "swift-nio", "NIOEmbedded": "swift-nio",
    "NIOHTTP1": "swift-nio", "NIOHTTP2": "swift-nio-http2", "NIOHTTPCompression": "swift-nio-extras",
    "NIOPosix": "swift-nio", "NIOSSL": "swift-nio-ssl", "NIOTLS": "swift-nio",
    "ServiceLifecycle": "swift-service-lifecycle", "Subprocess": "swift-subprocess", "SystemPackage": "swift-system",
    "UnixSignals": "swift-service-lifecycle",
]

/// The system's C libraries, and small modules that know nothing of dmcheck.
// swift-format-ignore
let support: [Target] = layer("Support", [
    system("CExpat", pkgConfig: "expat", apt: "libexpat1-dev"),
    system("COpenSSL", pkgConfig: "libcrypto", apt: "libssl-dev"),
    system("CSQLite", pkgConfig: "sqlite3", apt: "libsqlite3-dev"),
    system("CXXHash", pkgConfig: "libxxhash", apt: "libxxhash-dev"),
    system("CZip", pkgConfig: "libzip", apt: "libzip-dev"),
    system("CZlib", pkgConfig: "zlib", apt: "zlib1g-dev"),
    module("Coding"),
    module("Cryptography", imports: ["COpenSSL"]),
    module("Files", imports: ["SystemPackage"]),
    module("Invariants"),
    module("SeededRandom"),
])

/// The cluster's protocols, without I/O.
// swift-format-ignore
let protocols: [Target] = layer("Protocols", [
    module("HashRing", imports: ["Invariants", "SeededRandom"]),
    module("Membership", imports: ["SeededRandom", "DequeModule"]),
    module("Consensus", imports: ["SeededRandom", "DequeModule"]),
    module("Wire", imports: ["Coding", "Consensus", "Cryptography", "Membership"]),
])

/// The values and formats that nodes and clients share.
// swift-format-ignore
let model: [Target] = layer("Model", [
    module("Values", imports: ["Coding", "Cryptography", "HashRing", "Invariants"]),
    module("Tables", imports: ["CExpat", "CZip", "CZlib", "Files", "Values"]),
    module("API", imports: ["Coding", "HashRing", "Values"]),
])

/// What a shard stores and decides, and the coordinator that replicates it.
// swift-format-ignore
let core: [Target] = layer("Core", [
    module("TrustRules", imports: ["Coding", "Values"]),
    module("AnswerRules", imports: ["Coding", "Values"]),
    module("ShardMessages", imports: ["AnswerRules", "Coding", "Cryptography", "HashRing", "SeededRandom", "TrustRules",
        "Values"]),
    module("ShardStore", imports: ["CSQLite", "CXXHash", "Files", "Invariants"]),
    module("Shard", imports: ["AnswerRules", "Coding", "Cryptography", "HashRing", "SeededRandom", "ShardMessages",
        "ShardStore", "TrustRules", "Values"]),
    module("Coordinator", imports: ["Coding", "Consensus", "Cryptography", "HashRing", "Invariants", "Membership",
        "SeededRandom", "ShardMessages", "Values", "Wire", "DequeModule", "HeapModule"]),
])

/// A node: its two ports, and what it serves.
// swift-format-ignore
let server: [Target] = layer("Server", [
    module("Networking", imports: ["Logging", "NIOCore", "NIOSSL"]),
    module("PeerNetwork", imports: ["Cryptography", "Files", "HashRing", "Membership", "Networking", "Values",
        "Logging", "Metrics", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "ServiceLifecycle"]),
    module("HTTPServer", imports: ["API", "Coding", "Cryptography", "Networking", "Values", "Logging", "NIOCore",
        "NIOHTTP1", "NIOPosix", "NIOSSL", "ServiceLifecycle"]),
    .target(name: "PageFiles"),
    // It works once for a page, and never for each account.
    module("Pages", imports: ["API", "Cryptography", "HTTPServer", "PageFiles", "Values"],
        exclude: ["Assets"]).neverOptimised(),
    module("Datasets", imports: ["AnswerRules", "API", "Coding", "Coordinator", "HashRing", "HTTPServer", "Pages",
        "ShardMessages", "ShardStore", "Tables", "Values"]),
    module("Routes", imports: ["AnswerRules", "API", "Coding", "Coordinator", "Cryptography", "Datasets", "Files",
        "HashRing", "HTTPServer", "Networking", "Pages", "PeerNetwork", "ShardMessages", "ShardStore", "Tables",
        "Values", "Logging", "Metrics", "NIOCore", "NIOHTTP1", "NIOPosix"]),
    module("Node", imports: ["API", "Coding", "Consensus", "Coordinator", "Cryptography", "Datasets", "Files",
        "HashRing", "HTTPServer", "Membership", "Networking", "Pages", "PeerNetwork", "Routes", "Shard",
        "ShardMessages", "ShardStore", "Values", "Wire", "Logging", "Metrics", "NIOCore", "NIOPosix", "NIOSSL",
        "ServiceLifecycle", "UnixSignals"]),
])

/// The client library and the command line.
// swift-format-ignore
let client: [Target] = layer("Client", [
    module("CheckClient", imports: ["API", "Cryptography", "Files", "Invariants", "SeededRandom", "Values",
        "AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOHTTPCompression", "NIOPosix", "NIOSSL"]),
    // It has what a command does for each row or byte, because the commands themselves are not optimised.
    module("CommandIO", imports: ["CheckClient", "Files", "Tables", "Values", "Logging"]),
    module("LocalCheck", imports: ["AnswerRules", "CheckClient", "Coding", "CommandIO", "Cryptography", "Datasets",
        "Files", "Node", "Routes", "ShardMessages", "ShardStore", "Tables", "Values", "Logging"]),
    // It starts programs and waits for them.
    module("LocalCluster", imports: ["Files"]).neverOptimised(),
    // It parses options and prints. Work for each row or byte belongs in the modules before it.
    program("dmcheck", imports: ["AnswerRules", "CheckClient", "CommandIO", "Cryptography", "Datasets", "Files",
        "HTTPServer", "LocalCheck", "LocalCluster", "Node", "Pages", "Routes", "ShardMessages", "Tables",
        "TrustRules", "Values", "ArgumentParser", "Configuration", "Logging", "Subprocess"]).neverOptimised(),
])

let product: [Target] = Array([support, protocols, model, core, server, client].joined())

/// What the tests share, and the programs that only test. Their folders are in `Tests`.
// swift-format-ignore
let testTools: [Target] = [
    .target(name: "TestEnvironment", path: "Tests/Tools/TestEnvironment"),
    module("TestConditions", in: "Tools/TestConditions", imports: ["SeededRandom"]),
    module("Packing", in: "Tools/Packing", imports: ["CZlib"]),
    module("CrawlModel", in: "Tools/CrawlModel", imports: ["SeededRandom"]),
    module("ChaosChecker", in: "Tools/ChaosChecker", imports: ["CrawlModel"]),
    module("PacketFaults", in: "Tools/PacketFaults", imports: ["SeededRandom", "NIOCore", "NIOPosix"]),
    module("PlantedFaults", in: "Simulation/PlantedFaults", imports: ["Consensus", "Coordinator", "HashRing", "Shard",
        "ShardMessages", "ShardStore", "Values"]),
    module("ShardChecks", in: "Simulation/ShardChecks", imports: ["Shard", "ShardMessages"]),
    module("ClusterSimulation", in: "Simulation/ClusterSimulation", imports: ["AnswerRules", "Coding", "Consensus",
        "Coordinator", "CrawlModel", "HashRing", "Invariants", "Membership", "PlantedFaults", "SeededRandom", "Shard",
        "ShardChecks", "ShardMessages", "ShardStore", "Values"]),
    module("FuzzedDecoders", in: "Tools/Fuzzers/Decoders", imports: ["API", "Coding", "Coordinator", "Cryptography",
        "Datasets", "Files", "HTTPServer", "Membership", "Node", "Packing", "PeerNetwork", "Routes", "ShardMessages",
        "Tables", "Values", "Wire", "Logging", "NIOCore", "NIOEmbedded", "NIOHTTP1"]),
    module("TestSupport", in: "EndToEnd/TestSupport", imports: ["Coordinator", "LocalCluster", "Node", "Routes",
        "SeededRandom", "ShardMessages", "Values", "AsyncHTTPClient", "Logging", "NIOCore", "NIOHTTP1",
        "NIOSSL"]).neverOptimised(),
    // Compiled as another package would compile it: it sees only public names.
    module("ReleasedNames", in: "Fixtures/Releases/Names", imports: ["CheckClient"],
        packageAccess: false).neverOptimised(),
    program("dmcheck-bench", in: "Tools/Benchmarks", imports: ["Coding", "Consensus", "CSQLite", "HashRing",
        "LocalCluster", "SeededRandom", "Wire", "ArgumentParser", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL"]),
    program("dmcheck-chaos", in: "Tools/Chaos", imports: ["ChaosChecker", "CrawlModel", "LocalCluster", "PacketFaults",
        "SeededRandom", "ArgumentParser", "AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL"]),
]

/// These contain simulations of their own, which need the optimiser.
// swift-format-ignore
let protocolTests: [Target] = [
    tests("Unit/HashRingTests", imports: ["HashRing", "SeededRandom", "TestConditions"]),
    tests("Unit/MembershipTests", imports: ["Membership", "TestConditions"]),
    tests("Unit/ConsensusTests", imports: ["Consensus", "SeededRandom", "TestConditions"],
        resources: [.copy("Scenarios")]),
]

/// These only make calls and compare. Optimising them would take far longer than running them.
// swift-format-ignore
let otherTests: [Target] = [
    tests("Unit/CodingTests", imports: ["Coding"]),
    tests("Unit/CryptographyTests", imports: ["Cryptography"]),
    tests("Unit/WireTests", imports: ["Coding", "Consensus", "Membership", "SeededRandom", "TestConditions", "Wire"]),
    tests("Unit/TrustRulesTests", imports: ["Coding", "TrustRules", "Values"]),
    tests("Unit/AnswerRulesTests", imports: ["AnswerRules", "Values"]),
    tests("Unit/ShardStoreTests", imports: ["ShardStore"]),
    tests("Unit/ShardTests", imports: ["AnswerRules", "Coding", "HashRing", "SeededRandom", "Shard", "ShardChecks",
        "ShardMessages", "ShardStore", "TestConditions", "TrustRules", "Values"]),
    tests("Unit/CoordinatorTests", imports: ["ClusterSimulation", "Coding", "Consensus", "Coordinator", "HashRing",
        "Invariants", "Membership", "SeededRandom", "ShardMessages", "TestConditions", "Values"]),
    tests("Unit/TablesTests", imports: ["Files", "Packing", "SeededRandom", "Tables", "TestConditions", "Values"]),
    tests("Unit/PagesTests", imports: ["API", "HTTPServer", "Pages", "Values"]),
    tests("Unit/NodeTests", imports: ["API", "CheckClient", "Coding", "Coordinator", "Cryptography", "Datasets",
        "HashRing", "HTTPServer", "Networking", "Node", "Pages", "PeerNetwork", "Routes", "SeededRandom",
        "ShardMessages", "ShardStore", "Tables", "TestConditions", "Values", "Logging", "Metrics", "NIOCore",
        "NIOHTTP1", "NIOPosix", "NIOSSL", "ServiceLifecycle"], exclude: ["Corpus"]),
    tests("Unit/CheckClientTests", imports: ["CheckClient", "Invariants", "TestConditions", "Values", "AsyncHTTPClient",
        "NIOCore", "NIOHTTP1", "NIOHTTP2", "NIOPosix", "NIOSSL"]),
    tests("Unit/dmcheckTests", imports: ["AnswerRules", "CheckClient", "CommandIO", "Coordinator", "Datasets",
        "dmcheck", "LocalCheck", "Node", "Pages", "ShardMessages", "Tables", "Values"]),
    tests("Unit/FuzzerTests", imports: ["FuzzedDecoders", "HashRing", "HTTPServer", "Routes", "ShardMessages",
        "TestConditions", "Values"]),
    tests("Unit/ChaosCheckerTests", imports: ["ChaosChecker", "CrawlModel"]),
    tests("Unit/ChaosScheduleTests", imports: ["LocalCluster", "dmcheck-chaos"]),
    tests("Unit/PacketFaultsTests", imports: ["PacketFaults", "TestConditions", "NIOCore", "NIOPosix"]),
    tests("Simulation/ClusterSimulationTests", imports: ["ClusterSimulation", "Coding", "Consensus", "Coordinator",
        "CrawlModel", "HashRing", "PlantedFaults", "SeededRandom", "ShardMessages", "TestConditions", "Values"]),
    tests("EndToEnd/DesignTests", imports: ["TestConditions", "TestSupport", "NIOHTTP1"]),
    tests("EndToEnd/ClusterTests", imports: ["Coding", "Coordinator", "Cryptography", "HashRing", "LocalCluster",
        "Node", "Packing", "PeerNetwork", "Routes", "SeededRandom", "ShardMessages", "ShardStore", "TestConditions",
        "TestSupport", "Values", "AsyncHTTPClient", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL"]),
    tests("EndToEnd/ChaosTests", imports: ["LocalCluster", "SeededRandom", "ShardMessages", "ShardStore",
        "TestConditions", "TestSupport", "Values", "AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOSSL"]),
].map { $0.neverOptimised() }

let package = Package(
    name: "dmcheck",
    platforms: [.macOS(.v15)],
    products: [
        .executable(name: "dmcheck", targets: ["dmcheck"]), .library(name: "CheckClient", targets: ["CheckClient"]),
    ],
    traits: [
        .trait(name: "PlantedFaults", description: "For tests: adds the bugs that DMCHECK_PLANTED_FAULT selects.")
    ],
    // Ranges, so that a package that depends on `CheckClient` can choose its own versions.
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: ["JSON"]),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    ],
    targets: product + testTools + protocolTests + otherTests
)

// The one import of a test tool by the product. It exists only in a build with that trait.
package["Node"].dependencies.append(.byName(name: "PlantedFaults", condition: .when(traits: ["PlantedFaults"])))

// MARK: What the scripts ask for

// The quick build passes -Onone to all modules, and names the few that it wants optimised. An option for the compiler's
// frontend takes precedence. To their own code, the others look like a debug build.
if !names(in: "DMCHECK_OPTIMISED_MODULES").isEmpty {
    for target in package.targets {
        let isOptimised = names(in: "DMCHECK_OPTIMISED_MODULES").contains(target.name)
        target.swiftSettings?.append(isOptimised ? .unsafeFlags(["-Xfrontend", "-O"]) : .define("DEBUG"))
    }
}

// CI compiles the benchmark, but never runs it.
for name in names(in: "DMCHECK_UNOPTIMISED_MODULES") { _ = package[name].neverOptimised() }

// libFuzzer needs to see which edges and comparisons an input reaches.
if names(in: "DMCHECK_PART") == ["Fuzzer"] {
    package.targets.append(program("Fuzzer", in: "Tools/Fuzzers/Fuzzer", imports: ["FuzzedDecoders"]))
    for target in package.targets { target.swiftSettings? += [.unsafeFlags(["-sanitize=fuzzer,address"])] }
    // The other linkers of the toolchain cannot handle the instrumentation's sections.
    package["Fuzzer"].linkerSettings = [.unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld"])]
}

// Only these targets and what they import, so that one suite does not wait for the build of all.
if !names(in: "DMCHECK_PART").isEmpty {
    var kept: Set<String> = []
    var wanted = names(in: "DMCHECK_PART")
    while let name = wanted.popLast() {
        guard kept.insert(name).inserted else { continue }
        for case .byNameItem(let imported, _) in package[name].dependencies { wanted.append(imported) }
    }
    package.targets.removeAll { !kept.contains($0.name) }
    package.products = []
}

// MARK: Helpers

func names(in variable: String) -> [String] {
    Context.environment[variable, default: ""].split(separator: " ").map(String.init)
}

/// Places modules in a folder of `Sources`.
func layer(_ folder: String, _ modules: [Target]) -> [Target] {
    for module in modules { module.path = "Sources/\(folder)/\(module.name)" }
    return modules
}

func system(_ name: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

func module(
    _ name: String, in folder: String? = nil, imports: [String] = [], exclude: [String] = [],
    packageAccess: Bool = true
) -> Target {
    .target(name: name, path: folder.map { "Tests/\($0)" }, exclude: exclude, packageAccess: packageAccess)
        .importing(imports)
}

func program(_ name: String, in folder: String? = nil, imports: [String]) -> Target {
    .executableTarget(name: name, path: folder.map { "Tests/\($0)" }).importing(imports)
}

/// Every test target links `TestEnvironment`, which acts without being imported.
func tests(_ folder: String, imports: [String], exclude: [String] = [], resources: [Resource]? = nil) -> Target {
    let name = String(folder.split(separator: "/")[1])
    let target = Target.testTarget(name: name, path: "Tests/\(folder)", exclude: exclude, resources: resources)
        .importing(imports + ["TestEnvironment"])
    // SwiftPM insists on an index of the tests. It need not cover the toolchain's modules.
    target.swiftSettings? += [.unsafeFlags(["-index-ignore-system-modules"], .when(configuration: .release))]
    return target
}

extension Package {
    subscript(name: String) -> Target {
        guard let target = targets.first(where: { $0.name == name }) else { preconditionFailure("no target \(name)") }
        return target
    }
}

extension Target {
    func importing(_ modules: [String]) -> Target {
        dependencies = modules.map { name in
            packages[name].map { .product(name: name, package: $0) } ?? .byName(name: name)
        }
        // With the second, a file must import every module whose members it uses. So the lists above are complete.
        swiftSettings = [.enableUpcomingFeature("ExistentialAny"), .enableUpcomingFeature("MemberImportVisibility")]
        return self
    }

    /// Assertions stay off, as in the modules that are optimised.
    func neverOptimised() -> Target {
        swiftSettings? += [.unsafeFlags(["-Onone", "-assert-config", "Release"], .when(configuration: .release))]
        return self
    }
}
