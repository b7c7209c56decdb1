// swift-tools-version: 6.2
import PackageDescription

/// All targets use Swift 6, write `any` for existentials, and import every module whose members they use.
let language: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// Limits the package to these targets and their dependencies. `Scripts/test SUITE`, `sanitize` and `fuzz` use it.
let part = Context.environment["DMCHECK_PART"]?.split(separator: " ").map { String($0) }

/// libFuzzer needs to see which edges and comparisons an input reaches.
let isFuzzing = part == ["Fuzzer"]
let instrumentation = isFuzzing ? ["-sanitize=fuzzer,address"] : []

let strict = language + (isFuzzing ? [.unsafeFlags(instrumentation)] : [])

/// For tests whose own code only makes calls and compares. Optimizing it would take far longer than running it.
let unoptimized: [SwiftSetting] = strict + [.unsafeFlags(["-Onone", "-gnone"], .when(configuration: .release))]

func nio(_ name: String) -> Target.Dependency { .product(name: name, package: "swift-nio") }
let tls: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")

let package = Package(
    name: "dmcheck",
    platforms: [.macOS(.v15)],
    products: [
        .executable(name: "dmcheck", targets: ["dmcheck"]),
        .library(name: "CheckClient", targets: ["CheckClient"]),
    ],
    traits: [
        .trait(
            name: "PlantedFaults",
            description: "Adds the deliberate bugs that DMCHECK_PLANTED_FAULT selects. For tests only.")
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
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    ],
    targets: [
        // System libraries, which are only linked.
        .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CXXHash", providers: [.apt(["libxxhash-dev"])]),
        .systemLibrary(name: "CZip", providers: [.apt(["libzip-dev"])]),
        .systemLibrary(name: "CExpat", providers: [.apt(["libexpat1-dev"])]),
        .systemLibrary(name: "CUchardet", providers: [.apt(["libuchardet-dev"])]),
        .target(name: "Values", dependencies: ["Coding", "HashRing"], swiftSettings: strict),
        .target(name: "API", dependencies: ["Coding", "HashRing", "Values"], swiftSettings: strict),
        .target(name: "Cryptography", dependencies: ["COpenSSL"], swiftSettings: strict),
        .target(
            name: "Membership",
            dependencies: ["SeededRandom", .product(name: "DequeModule", package: "swift-collections")],
            swiftSettings: strict
        ),
        .target(
            name: "Files", dependencies: [.product(name: "SystemPackage", package: "swift-system")],
            swiftSettings: strict),
        .target(name: "Coding", swiftSettings: strict),
        .target(name: "SeededRandom", swiftSettings: strict),
        .target(name: "HashRing", dependencies: ["SeededRandom"], swiftSettings: strict),
        .target(
            name: "Consensus",
            dependencies: ["SeededRandom", .product(name: "DequeModule", package: "swift-collections")],
            swiftSettings: strict
        ),
        .target(
            name: "Wire",
            dependencies: [
                "Coding", "Consensus", "Cryptography", "Membership",
            ],
            swiftSettings: strict
        ),
        .target(
            name: "ShardStore",
            dependencies: ["CSQLite", "CXXHash", "Files"],
            swiftSettings: strict
        ),
        .target(name: "TrustRules", dependencies: ["Coding", "Values"], swiftSettings: strict),
        .target(name: "AnswerRules", dependencies: ["Coding", "Values"], swiftSettings: strict),
        .target(
            name: "ShardMessages",
            dependencies: ["AnswerRules", "Coding", "Cryptography", "HashRing", "TrustRules", "Values"],
            swiftSettings: strict
        ),
        .target(name: "Shard", dependencies: ["SeededRandom", "ShardMessages", "ShardStore"], swiftSettings: strict),
        .target(
            name: "Tables", dependencies: ["CExpat", "CUchardet", "CZip", "CZlib", "Files", "Values"],
            swiftSettings: strict),
        .target(
            name: "Coordinator",
            dependencies: [
                "Coding", "Consensus", "HashRing", "Membership", "ShardMessages", "Wire",
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "Networking",
            dependencies: [.product(name: "Logging", package: "swift-log"), nio("NIOCore"), tls],
            swiftSettings: strict
        ),
        .target(
            name: "HTTPServer",
            dependencies: [
                "API", "Coding", "Cryptography", "Networking", "Values",
                .product(name: "Logging", package: "swift-log"), nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "PeerNetwork",
            dependencies: [
                "Cryptography", "Files", "HashRing", "Membership", "Networking", "Values",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"), nio("NIOCore"), nio("NIOPosix"), nio("NIOTLS"),
                tls,
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "Pages", dependencies: ["API", "Cryptography", "HTTPServer", "Values"],
            resources: [
                "actions.js", "answers.js", "api.js", "backup.js", "bluesky.js", "changes.js", "checking.js",
                "client.js", "common.js", "console.css", "console.js", "curve.js", "dataset.css", "duties.js",
                "followers.js", "group.js", "icon.svg", "identity.js", "layout.js", "lists.js", "live.js", "network.js",
                "notes.js", "picture.css", "picture.js", "private.js", "progress.js", "rows.js", "senders.js",
                "style.css", "table.js", "thanks.html", "thanks.js", "ties.js", "timer.js", "upload.js",
                "volunteer.html", "volunteer.js", "words.js",
            ].map { Resource.embedInCode("Assets/\($0)") },
            swiftSettings: strict
        ),
        .target(
            name: "Datasets", dependencies: ["API", "Coordinator", "HTTPServer", "Pages", "ShardStore", "Tables"],
            swiftSettings: strict),
        .target(
            name: "Routes",
            dependencies: [
                "Datasets", "HTTPServer", "Pages", "PeerNetwork", .product(name: "Metrics", package: "swift-metrics"),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "Node",
            dependencies: [
                "Coordinator", "Datasets", "PeerNetwork", "Routes", "Shard", "ShardStore",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
                nio("NIOTLS"), .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
                .byName(name: "PlantedFaults", condition: .when(traits: ["PlantedFaults"])),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "CheckClient",
            dependencies: [
                "API", "Cryptography", "SeededRandom", "Values",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "NIOHTTPCompression", package: "swift-nio-extras"),
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
            ],
            swiftSettings: strict
        ),
        .target(
            name: "ClusterSimulation",
            dependencies: [
                "Shard", "Coding", "Consensus", "Coordinator", "CrawlModel", "HashRing", "Membership", "PlantedFaults",
                "ShardStore",
            ],
            path: "Tests/Simulation/ClusterSimulation",
            swiftSettings: strict
        ),
        .target(name: "LocalCluster", swiftSettings: strict),
        .target(
            name: "CommandIO",
            dependencies: ["CheckClient", "Files", "Tables", .product(name: "Logging", package: "swift-log")],
            swiftSettings: strict),
        .target(
            name: "LocalCheck", dependencies: ["CheckClient", "CommandIO", "Datasets", "Node"], swiftSettings: strict),
        .executableTarget(
            name: "dmcheck",
            dependencies: [
                "CheckClient", "CommandIO", "LocalCheck", "LocalCluster", "Node",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Configuration", package: "swift-configuration"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Subprocess", package: "swift-subprocess"),
            ],
            swiftSettings: strict
        ),
        .executableTarget(
            name: "dmcheck-bench",
            dependencies: [
                "LocalCluster", "SeededRandom",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                "CSQLite",
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
            ],
            path: "Tests/Tools/Benchmarks",
            swiftSettings: strict
        ),
        .target(
            name: "PlantedFaults", dependencies: ["Consensus", "Coordinator", "HashRing", "Shard", "ShardStore"],
            path: "Tests/Simulation/PlantedFaults", swiftSettings: strict),
        // Compiled as another package would compile it: it sees only public names.
        .target(
            name: "ReleasedNames", dependencies: ["CheckClient"], path: "Tests/Fixtures/Releases/Names",
            packageAccess: false,
            swiftSettings: unoptimized),
        .target(name: "Packing", dependencies: ["CZlib"], path: "Tests/Tools/Packing", swiftSettings: strict),
        .target(
            name: "CrawlModel", dependencies: ["SeededRandom"], path: "Tests/Tools/CrawlModel", swiftSettings: strict),
        .target(
            name: "ChaosChecker", dependencies: ["CrawlModel"], path: "Tests/Tools/ChaosChecker", swiftSettings: strict),
        .target(
            name: "PacketFaults",
            dependencies: [
                "SeededRandom",
                nio("NIOCore"), nio("NIOPosix"),
            ],
            path: "Tests/Tools/PacketFaults",
            swiftSettings: strict
        ),
        .executableTarget(
            name: "dmcheck-chaos",
            dependencies: [
                "ChaosChecker", "CrawlModel", "LocalCluster", "PacketFaults", "SeededRandom",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
            ],
            path: "Tests/Tools/Chaos",
            swiftSettings: strict
        ),
        .testTarget(
            name: "ChaosCheckerTests", dependencies: ["ChaosChecker", "CrawlModel"],
            path: "Tests/Unit/ChaosCheckerTests", swiftSettings: unoptimized),
        .testTarget(
            name: "ChaosScheduleTests", dependencies: ["dmcheck-chaos"], path: "Tests/Unit/ChaosScheduleTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "PacketFaultsTests",
            dependencies: [
                "PacketFaults",
                nio("NIOCore"), nio("NIOPosix"),
            ], path: "Tests/Unit/PacketFaultsTests",
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "CodingTests", dependencies: ["Coding"], path: "Tests/Unit/CodingTests", swiftSettings: unoptimized),
        .testTarget(
            name: "CryptographyTests", dependencies: ["Cryptography"], path: "Tests/Unit/CryptographyTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "MembershipTests", dependencies: ["Membership"], path: "Tests/Unit/MembershipTests",
            swiftSettings: strict),
        .testTarget(
            name: "CoordinatorTests",
            dependencies: [
                "Shard", "ClusterSimulation", "Coding", "Consensus", "Coordinator", "HashRing", "Membership",
                "SeededRandom",
            ], path: "Tests/Unit/CoordinatorTests",
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "ClusterSimulationTests",
            dependencies: [
                "Shard", "ClusterSimulation", "Coding", "Consensus", "Coordinator", "HashRing", "PlantedFaults",
            ], path: "Tests/Simulation/ClusterSimulationTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "WireTests", dependencies: ["Coding", "Consensus", "HashRing", "Membership", "SeededRandom", "Wire"],
            path: "Tests/Unit/WireTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "ShardStoreTests", dependencies: ["ShardStore"], path: "Tests/Unit/ShardStoreTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "TrustRulesTests", dependencies: ["Coding", "TrustRules", "Values"],
            path: "Tests/Unit/TrustRulesTests", swiftSettings: unoptimized),
        .testTarget(
            name: "AnswerRulesTests", dependencies: ["AnswerRules"], path: "Tests/Unit/AnswerRulesTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "ShardTests",
            dependencies: ["Shard", "Coding", "HashRing", "SeededRandom", "ShardStore", "TrustRules"],
            path: "Tests/Unit/ShardTests",
            swiftSettings: unoptimized),
        .testTarget(
            name: "TablesTests", dependencies: ["Files", "Packing", "SeededRandom", "Tables", "Values"],
            path: "Tests/Unit/TablesTests", swiftSettings: unoptimized
        ),
        .testTarget(
            name: "HashRingTests", dependencies: ["HashRing", "SeededRandom"], path: "Tests/Unit/HashRingTests",
            swiftSettings: strict),
        .testTarget(
            name: "ConsensusTests", dependencies: ["Consensus"], path: "Tests/Unit/ConsensusTests",
            resources: [.copy("Scenarios")],
            swiftSettings: strict),
        .testTarget(
            name: "NodeTests",
            dependencies: [
                "API", "Shard", "Coding", "Coordinator", "Cryptography", "HashRing", "HTTPServer", "Networking",
                "CheckClient", "Node", "Pages", "PeerNetwork", "SeededRandom", "Values",
                "ShardStore", "Tables",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Tests/Unit/NodeTests",
            exclude: ["Corpus"],
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "CheckClientTests",
            dependencies: [
                "CheckClient", "Values",
                nio("NIOCore"), nio("NIOHTTP1"), nio("NIOPosix"), tls,
            ], path: "Tests/Unit/CheckClientTests",
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "dmcheckTests", dependencies: ["dmcheck", "CheckClient", "Shard", "Node"],
            path: "Tests/Unit/dmcheckTests", swiftSettings: unoptimized
        ),
        .target(
            name: "FuzzedDecoders",
            dependencies: [
                "API", "Shard", "Coding", "Coordinator", "Cryptography", "HTTPServer", "Membership", "Node",
                "Files", "Packing", "PeerNetwork", "Tables", "Values", "Wire",
                .product(name: "Logging", package: "swift-log"),
                nio("NIOCore"), nio("NIOEmbedded"), nio("NIOHTTP1"),
            ],
            path: "Tests/Tools/Fuzzers/Decoders",
            swiftSettings: strict
        ),
        .testTarget(
            name: "FuzzerTests", dependencies: ["Shard", "FuzzedDecoders", "HashRing", "Node"],
            path: "Tests/Unit/FuzzerTests",
            swiftSettings: unoptimized),
        .target(
            name: "TestSupport",
            dependencies: [
                "LocalCluster",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                nio("NIOCore"), nio("NIOHTTP1"),
            ],
            path: "Tests/EndToEnd/TestSupport",
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "ClusterTests",
            dependencies: [
                "Shard", "Coding", "Coordinator", "Cryptography", "HashRing", "LocalCluster", "Node", "SeededRandom",
                "Packing", "ShardStore", "TestSupport",
                nio("NIOPosix"), .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Logging", package: "swift-log"),
                nio("NIOCore"), nio("NIOHTTP1"), tls,
            ], path: "Tests/EndToEnd/ClusterTests",
            swiftSettings: unoptimized
        ),
        .testTarget(
            name: "ChaosTests",
            dependencies: [
                "Shard", "dmcheck", "LocalCluster", "SeededRandom", "ShardStore", "TestSupport",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                nio("NIOCore"), nio("NIOHTTP1"), tls,
            ], path: "Tests/EndToEnd/ChaosTests",
            swiftSettings: unoptimized
        ),
    ]
)

if isFuzzing {
    package.targets.append(
        .executableTarget(
            name: "Fuzzer", dependencies: ["FuzzedDecoders"], path: "Tests/Tools/Fuzzers/Fuzzer", swiftSettings: strict,
            // The other linkers of the toolchain cannot handle the instrumentation's sections.
            linkerSettings: [.unsafeFlags(instrumentation + ["-use-ld=lld"], .when(platforms: [.linux]))]))
}

if let part {
    let targets = Dictionary(uniqueKeysWithValues: package.targets.map { ($0.name, $0) })
    var kept: Set<String> = []
    var wanted = part
    while let name = wanted.popLast() {
        guard let target = targets[name], kept.insert(name).inserted else { continue }
        wanted += target.dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } }
    }
    package.targets.removeAll { !kept.contains($0.name) }
    package.products.removeAll { _ in true }
}
