// swift-tools-version: 6.2
import PackageDescription

/// `Tests/Fuzzing/run` builds the modules with coverage counters, and in place of the fuzz tests a program that libFuzzer
/// drives.
let isFuzzing = Context.environment["POTLUCK_FUZZ"] != nil

let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
    // Generic code crosses targets on every hot path; without this it is many times slower.
    .unsafeFlags(["-cross-module-optimization"], .when(configuration: .release)),
    .unsafeFlags(isFuzzing ? ["-sanitize=fuzzer", "-enable-testing", "-parse-as-library"] : []),
]

let collections: [Target.Dependency] = [
    .product(name: "DequeModule", package: "swift-collections"),
    .product(name: "OrderedCollections", package: "swift-collections"),
]
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let cryptoExtras: Target.Dependency = .product(name: "CryptoExtras", package: "swift-crypto")
let nio: [Target.Dependency] = [
    .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "NIOPosix", package: "swift-nio"),
]
/// Certificates, and the binary form that they are written in.
let certificates: [Target.Dependency] = [
    .product(name: "X509", package: "swift-certificates"),
    .product(name: "SwiftASN1", package: "swift-asn1"),
]
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")

/// Tests simulate years of the core, so debug builds optimise it too, but keep its assertions. With the number of
/// threads, the compiler writes an object file for each source, as the package manager expects.
let optimisation = [
    "-O", "-whole-module-optimization", "-disable-batch-mode", "-num-threads", "2", "-assert-config", "Debug",
    "-cross-module-optimization",
]
let coreSettings = settings + [.unsafeFlags(optimisation, .when(configuration: .debug))]

/// A module outside the core.
func module(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies, swiftSettings: settings)
}

/// A module of the core, which has no clock, disk or socket.
func core(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies, swiftSettings: coreSettings)
}

/// The tests of a module.
func tests(_ module: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: module + "Tests", dependencies: dependencies, swiftSettings: settings)
}

/// Fuzz tests of all parsers of untrusted bytes: as tests, or as a program for long campaigns.
func fuzz(_ dependencies: [Target.Dependency]) -> Target {
    isFuzzing
        ? .executableTarget(
            name: "fuzz", dependencies: dependencies, path: "Tests/FuzzTests", exclude: ["Corpus", "Tests"],
            swiftSettings: settings, linkerSettings: [.unsafeFlags(["-sanitize=fuzzer"])])
        : .testTarget(
            name: "FuzzTests", dependencies: dependencies, exclude: ["Corpus", "Campaign"], swiftSettings: settings)
}

let package = Package(
    name: "potluck",
    products: [.executable(name: "node", targets: ["node"])],
    // Versions are exact: warnings are errors, so a new version could break the build without a commit.
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser.git", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-asn1.git", exact: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates.git", exact: "1.21.1"),
        .package(url: "https://github.com/apple/swift-collections.git", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-crypto.git", exact: "4.5.2"),
        .package(url: "https://github.com/apple/swift-http-structured-headers.git", exact: "1.7.0"),
        .package(url: "https://github.com/apple/swift-log.git", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio.git", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", exact: "2.37.6"),
        .package(url: "https://github.com/groue/GRDB.swift.git", exact: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird.git", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/jpsim/Yams.git", exact: "6.2.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", exact: "2.13.0"),

        // What those depend on. The package manager warns that no target here uses them.
        .package(url: "https://github.com/apple/swift-algorithms.git", exact: "1.2.1"),
        .package(url: "https://github.com/apple/swift-async-algorithms.git", exact: "1.1.4"),
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing.git", exact: "1.7.3"),
        .package(url: "https://github.com/apple/swift-http-types.git", exact: "1.8.0"),
        .package(url: "https://github.com/apple/swift-metrics.git", exact: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio-extras.git", exact: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-http2.git", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-transport-services.git", exact: "1.28.0"),
        .package(url: "https://github.com/apple/swift-numerics.git", exact: "1.1.1"),
        .package(url: "https://github.com/apple/swift-service-context.git", exact: "1.5.1"),
        .package(url: "https://github.com/apple/swift-system.git", exact: "1.8.1"),
        .package(url: "https://github.com/swift-server/async-http-client.git", exact: "1.37.0"),
    ],
    targets: [
        // The core, and its simulation.
        core("Primitives", []),
        core("Membership", ["Primitives"]),
        core("Allowance", ["Primitives"]),
        core(
            "Catalogue",
            ["Primitives", crypto, .product(name: "HeapModule", package: "swift-collections")] + collections),
        core("Routing", ["Primitives"]),
        core("Serving", ["Allowance", "Routing"]),
        core("Overlay", ["Primitives", "Membership", "Allowance", "Catalogue", "Routing"] + collections),
        core("Drawing", ["Primitives"]),
        core("Claims", ["Catalogue"]),
        core("Indexes", ["Primitives", crypto, cryptoExtras]),
        core("Torrent", ["Catalogue", crypto] + collections),
        core(
            "Simulation",
            ["Overlay", "Serving", "Drawing", yams, .product(name: "HeapModule", package: "swift-collections")]),
        core("Estimation", ["Simulation", "Claims"]),

        // Disk, network and the operator's API.
        module(
            "Storage",
            [
                "Overlay", "Claims", "Indexes", "CLeaves", "CLinux", crypto,
                .product(name: "GRDB", package: "GRDB.swift"),
            ]),
        module(
            "Transport",
            [
                "Overlay", "CCurl", "CLinux", crypto,
                .product(name: "RawStructuredFieldValues", package: "swift-http-structured-headers"),
            ]
                + nio),
        // Without optimisation, each start of a node would parse the country tables for three seconds.
        .target(name: "Geography", dependencies: ["Primitives", "CMaxMindDB"], swiftSettings: coreSettings),
        module("XMLTree", ["CLibXML"]),
        module("Certificates", ["Primitives", crypto] + certificates),
        module(
            "Edge",
            [
                "Overlay", "Serving", "Torrent", "Transport", "CLinux",
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ]
                + nio),
        module("Operations", ["Overlay", "Serving"]),
        module("Buckets", ["Operations", "Storage", "Transport", "XMLTree", crypto]),
        module("Library", ["Buckets", "Claims", "Edge", "Operations", "Storage", "CZlib", crypto]),
        module(
            "Console",
            [
                "Operations", lifecycle, logging, .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ]),

        .target(
            name: "Website",
            dependencies: ["Library", "Drawing", "XMLTree", crypto, cryptoExtras],
            resources: ["site.css", "site.js", "download.js", "download-worker.js", "player.js", "icon.svg"].map {
                .embedInCode("Assets/" + $0)
            },
            swiftSettings: settings),

        // The node.
        module("Workers", ["Library", "CLinux", logging]),
        module("NodeSettings", ["Workers", "Drawing", logging, yams]),
        module("Runtime", ["NodeSettings", "Geography", "Certificates", "Console", "Website", lifecycle, logging]),
        .executableTarget(
            name: "node",
            dependencies: [
                "Runtime", "Operations", "Catalogue", "Claims", "Primitives", "Transport", "Estimation",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            resources: ["nginx", "apache", "caddy"].map { .embedInCode("WebServers/" + $0) },
            swiftSettings: settings),

        // C code and C libraries.
        .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
        .systemLibrary(name: "CMaxMindDB", pkgConfig: "libmaxminddb", providers: [.apt(["libmaxminddb-dev"])]),
        // The program has its own copy; see Sources/Design/Program.md#libraries-and-builds.
        .target(
            name: "CLibXML", exclude: ["include/libxml"],
            linkerSettings: [":libxml2.a", "lzma", "z", "m"].map { .linkedLibrary($0) }),
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        .target(name: "CLinux"),
        // Hashing is a hundred times slower without optimisation, so debug builds optimise it too.
        .target(name: "CLeaves", cSettings: [.unsafeFlags(["-O3"])]),

        // Tests. Those of `Network` start real processes.
        .target(
            name: "TestSupport",
            dependencies: ["Primitives", .product(name: "HeapModule", package: "swift-collections")],
            path: "Tests/TestSupport", swiftSettings: coreSettings),
        .target(name: "IOTestSupport", path: "Tests/IOTestSupport", swiftSettings: settings),
        tests("Primitives", ["Primitives"]),
        tests("Membership", ["Membership", "TestSupport"]),
        tests("Allowance", ["Allowance"]),
        tests("Catalogue", ["Catalogue", "TestSupport", crypto]),
        tests("Routing", ["Routing"]),
        tests("Serving", ["Serving"]),
        tests("Claims", ["Claims"]),
        tests("Indexes", ["Indexes"]),
        tests("Torrent", ["Torrent"]),
        tests("Overlay", ["Overlay", "Simulation"]),
        tests("Simulation", ["Simulation"]),
        tests("Estimation", ["Estimation"]),
        tests("Storage", ["Storage", "CLeaves", "CLinux", crypto, .product(name: "GRDB", package: "GRDB.swift")]),
        tests("Transport", ["Transport", "CLinux", "IOTestSupport", crypto] + nio),
        tests("Geography", ["Geography"]),
        tests("Certificates", ["Certificates", "Transport", "IOTestSupport", crypto] + certificates),
        tests("Edge", ["Edge", "Storage", "Simulation", "CLinux", "IOTestSupport"] + nio),
        tests("Operations", ["Console", lifecycle, logging]),
        tests("Library", ["Library"]),
        tests("Website", ["Website"]),
        tests("Buckets", ["Buckets"]),
        tests("Workers", ["Workers"]),
        tests("NodeSettings", ["NodeSettings"]),
        tests("Runtime", ["Runtime"]),
        tests("node", ["node"]),
        tests("Network", ["Geography", "Storage", "Transport", "Edge", "Runtime", "IOTestSupport"]),
        fuzz(
            [
                "Overlay", "Transport", "Edge", "Geography", "Certificates", "Console", "Website", "Runtime",
                "Estimation",
            ] + nio),
    ],
    swiftLanguageModes: [.v6]
)

// The package manager compiles a module again only after a change of those that it names. A module that also uses the types
// of one further below would keep their old layout, and crash. So each names all that are below it.
var modulesBelow: [String: Set<String>] = [:]
for target in package.targets where [.regular, .executable, .test].contains(target.type) {
    let named = Set(
        target.dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } })
    let all = named.reduce(named) { $0.union(modulesBelow[$1] ?? []) }
    modulesBelow[target.name] = all
    target.dependencies += all.subtracting(named).sorted().map { .byName(name: $0) }
}
