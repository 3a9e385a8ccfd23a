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

/// Tests simulate years of the core, so debug builds optimise it too, but keep its assertions.
let coreSettings =
    settings + [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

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
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-asn1.git", from: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates.git", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
        .package(
            url: "https://github.com/apple/swift-configuration.git", from: "1.4.0",
            traits: ["YAML", "CommandLineArguments"]),
        .package(url: "https://github.com/apple/swift-crypto.git", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-http-structured-headers.git", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-log.git", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.6"),
        .package(url: "https://github.com/groue/GRDB.swift.git", from: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird.git", from: "2.28.1", traits: []),
        .package(url: "https://github.com/jpsim/Yams.git", from: "6.2.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", from: "2.13.0"),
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
        core("Overlay", ["Primitives", "Membership", "Allowance", "Catalogue", "Routing"] + collections),
        core("Drawing", ["Primitives"]),
        core("Simulation", ["Overlay", "Drawing", yams, .product(name: "HeapModule", package: "swift-collections")]),

        // Disk, network and the operator's API.
        module("Storage", ["Overlay", "CLeaves", "CLinux", crypto, .product(name: "GRDB", package: "GRDB.swift")]),
        module(
            "Transport",
            [
                "Overlay", "CCurl", "CLinux", crypto,
                .product(name: "RawStructuredFieldValues", package: "swift-http-structured-headers"),
            ]
                + nio),
        module("Geography", ["Primitives", "CMaxMindDB"]),
        module("Certificates", ["Primitives", crypto] + certificates),
        module("Edge", ["Overlay", "Transport", "CLinux", .product(name: "NIOSSL", package: "swift-nio-ssl")] + nio),
        module(
            "Console",
            [
                "Overlay", lifecycle, logging, .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ]),

        .target(
            name: "Website",
            dependencies: [
                "Edge", "Console", "Storage", "Drawing", crypto,
                .product(name: "CryptoExtras", package: "swift-crypto"),
            ],
            resources: ["site.css", "site.js", "icon.svg"].map { .embedInCode("Assets/" + $0) },
            swiftSettings: settings),

        // The node.
        module(
            "Runtime",
            [
                "Storage", "Transport", "Geography", "Certificates", "Edge", "Console", "Website", "CLinux", lifecycle,
                logging, yams, .product(name: "Configuration", package: "swift-configuration"),
            ]),
        .executableTarget(
            name: "node",
            dependencies: [
                "Runtime", "Console", "Catalogue", "Primitives", "Transport", "Simulation",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: settings),

        // C code and C libraries.
        .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
        .systemLibrary(name: "CMaxMindDB", pkgConfig: "libmaxminddb", providers: [.apt(["libmaxminddb-dev"])]),
        .target(name: "CLinux"),
        // Hashing is a hundred times slower without optimisation, so debug builds optimise it too.
        .target(name: "CLeaves", cSettings: [.unsafeFlags(["-O3"])]),

        // Tests. Those of `Network` start real processes.
        .target(
            name: "TestSupport",
            dependencies: ["Primitives", .product(name: "HeapModule", package: "swift-collections")],
            path: "Tests/TestSupport", swiftSettings: coreSettings),
        tests("Primitives", ["Primitives"]),
        tests("Membership", ["Membership", "TestSupport"]),
        tests("Allowance", ["Allowance"]),
        tests("Catalogue", ["Catalogue", "TestSupport", crypto]),
        tests("Routing", ["Routing"]),
        tests("Overlay", ["Overlay", "Simulation"]),
        tests("Simulation", ["Simulation"]),
        tests("Storage", ["Storage", "CLeaves", crypto, .product(name: "GRDB", package: "GRDB.swift")]),
        tests("Transport", ["Transport", "CLinux", crypto] + nio),
        tests("Geography", ["Geography"]),
        tests("Certificates", ["Certificates", "Transport", crypto] + certificates),
        tests("Edge", ["Edge", "Storage", "CLinux"] + nio),
        tests("Console", ["Console", lifecycle, logging]),
        tests("Website", ["Website"]),
        tests("Runtime", ["Runtime"]),
        tests("node", ["node"]),
        tests("Network", ["Geography", "Storage", "Transport", "Edge", "Runtime"]),
        fuzz(["Overlay", "Transport", "Edge", "Geography", "Certificates", "Console", "Website", "Runtime"] + nio),
    ],
    swiftLanguageModes: [.v6]
)
