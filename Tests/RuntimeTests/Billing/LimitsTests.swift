import Allowance
import Foundation
import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

@Suite("Limits set by the owner")
struct LimitsTests {
    private func settings(_ overrides: [String: String]) throws -> Settings {
        try Settings(overrides: overrides, environment: [:], data: "/nowhere")
    }

    @Test
    func `are read as they are written, and are none unless set`() throws {
        let none = try settings([:])
        #expect(none.daily == nil && none.rate == nil && none.timeZone == .gmt)
        let some = try settings(["daily": "500MB", "rate": "100Mbit", "timeZone": "europe/berlin"])
        #expect(some.daily == .megabytes(500) && some.rate == BitRate(bitsPerSecond: 100_000_000))
        #expect(some.timeZone.identifier == "Europe/Berlin")
        #expect(try settings(["daily": "unlimited", "rate": "Unlimited"]).rate == nil)
        for (key, text) in [("daily", "0"), ("rate", "100MB"), ("timeZone", "Mars/Olympus")] {
            #expect(throws: SettingsError.self) { try settings([key: text]) }
        }
    }

    @Test
    func `tell others what the node can give at once, and no more in the long run than its share`() throws {
        func offer(daily: String?) throws -> String {
            var overrides = ["allowance": "100GB/month", "share": "30GB"]
            overrides["daily"] = daily
            let offer = try settings(overrides).offer
            return "\(offer.share) in \(offer.period.wholeMilliseconds / 86_400_000) days"
        }
        #expect(try offer(daily: nil) == "30.0 GB in 30 days")
        #expect(try offer(daily: "500MB") == "500 MB in 1 days")
        #expect(try offer(daily: "3GB") == "3.00 GB in 3 days")
        #expect(try offer(daily: "3.1GB") == "3.10 GB in 4 days")
        // Not seven days, which would be read as a weekly allowance.
        #expect(try offer(daily: "7GB") == "7.00 GB in 8 days")
        #expect(try offer(daily: "40GB") == "30.0 GB in 30 days")
    }

    @Test
    func `begin their days at midnight, also where clocks are changed`() throws {
        // 25 October 2026, 12:00 UTC: that day has 25 hours in Berlin.
        let noon = WallTime(milliseconds: 1_792_929_600_000)
        let berlin = try settings(["timeZone": "Europe/Berlin"]).day(containing: noon)
        #expect(berlin.starts == noon + .seconds(-14 * 3600) && berlin.ends - berlin.starts == .seconds(25 * 3600))
        let utc = try settings([:]).day(containing: noon)
        #expect(utc.starts == noon + .seconds(-12 * 3600) && utc.ends - utc.starts == .seconds(24 * 3600))
    }

    @Test
    func `let a client come back at midnight, or when the period ends where that has too little left`() throws {
        let limits = SendingLimits(
            try settings(["allowance": "100GB/month", "share": "1GB", "daily": "100MB"]))
        let now = WallTime(milliseconds: 1_792_929_600_000)
        var allowanceLimits = limits.current.limits
        func pause(spent: ByteCount, size: ByteCount, isClockDoubted: Bool = false) -> Duration {
            let usage = AllowanceSnapshot(
                limits: allowanceLimits, spent: ClassTotals(serving: spent), reserved: .zero, durable: .zero,
                wanted: .zero, periodNumber: 0
            )
            return limits.pause(until: size, usage, at: now, isClockDoubted: isClockDoubted)
        }
        #expect(pause(spent: .megabytes(840), size: .megabytes(100), isClockDoubted: true) == .seconds(180))
        #expect(pause(spent: .megabytes(84), size: .megabytes(10)) == .seconds(12 * 3600))
        #expect(pause(spent: .megabytes(840), size: .megabytes(100)) == .seconds(12 * 3600 + 6 * 86_400))
        allowanceLimits = AllowanceLimits(share: .gigabytes(1))
        #expect(pause(spent: .megabytes(860), size: .megabytes(10)) == .seconds(12 * 3600 + 6 * 86_400))
    }

    @Test
    func `are said to be exceeded where more was sent before they were set`() throws {
        func notes(_ overrides: [String: String]) throws -> [String] {
            let old = try settings(["allowance": "100GB/month", "share": "1GB"])
            let usage = AllowanceSnapshot(
                limits: old.limits, spent: ClassTotals(serving: .megabytes(834)),
                reserved: ClassTotals(serving: .megabytes(37)),
                durable: .zero, wanted: .zero, periodNumber: 0)
            return try settings(["allowance": "100GB/month", "share": "1GB"].merging(overrides) { $1 })
                .exceeded(by: usage, since: old)
        }
        #expect(try notes([:]).isEmpty && notes(["share": "850MB"]).isEmpty)
        #expect(
            try notes(["share": "500MB"]) == [
                "This node has already sent 834 MB in this period, more than the new share of 500 MB. Current "
                    + "downloads are cut off."
            ])
    }

    @Test
    func `are refused by the names that their command has`() throws {
        func complaint(_ wishes: [Settings.Key: String]) -> String? {
            let launchOptions = Settings.LaunchOptions(environment: [
                "NODE_ALLOWANCE": "10GB/month", "NODE_SHARE": "8GB",
            ])
            let error = #expect(throws: SettingsError.self) { try SettingsEdit(wishes, in: "/nowhere", launchOptions) }
            return error?.description
        }
        let remedy = "lower the share with --share, or raise the allowance with --set."
        #expect(
            complaint([Settings.Key.allowance: "much"])?.hasPrefix("--set: “much” is not an amount per period ") == true
        )
        #expect(
            complaint([Settings.Key.share: "20GB"])
                == "--share: a share of 20.0 GB is more than the allowance of 10.0 GB per month; \(remedy)")
        #expect(
            complaint([Settings.Key.allowance: "5GB/month"])
                == "--set: a share of 8.00 GB is more than the allowance of 5.00 GB per month; \(remedy)")
    }

    @Test
    func `say what keeps them from lasting where the node is started with others`() {
        let launchOptions = Settings.LaunchOptions(
            overrides: ["allowance": "10GB/month"], environment: ["NODE_SHARE": "8GB"])
        let end = " again; to keep it, remove that from the command or service that starts the node."
        #expect(
            launchOptions.advice(on: Settings.Key.allowance)
                == "The new allowance applies until the node is started with `--allowance 10GB/month`" + end)
        #expect(
            launchOptions.advice(on: Settings.Key.share)
                == "The new share applies until the node is started with `NODE_SHARE=8GB` in its environment" + end)
        #expect(launchOptions.advice(on: Settings.Key.daily) == nil)
    }

    @Test
    func `change in node.yaml, and nothing else there does`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appending(path: "node.yaml")
        let before = """
            # Mine; do not touch.
            name: kitchen   # by the window
            share:  8GB     # the provider counts more
            #daily: 500MB
            # daily: 3GB was too much
            allowance: 10GB/month
            """
        try Data(before.utf8).write(to: file)
        func change(_ wishes: [String: String]) throws -> String {
            try LocalNode.setLimits(wishes, in: folder.path(percentEncoded: false), environment: [:])
            return try String(contentsOf: file, encoding: .utf8)
        }
        let after = """
            # Mine; do not touch.
            name: kitchen   # by the window
            share: 150GB     # the provider counts more
            #daily: 500MB
            # daily: 3GB was too much
            daily: 5GB
            allowance: 200GB/month
            rate: 100Mbit

            """
        #expect(
            try change(["allowance": "200GB/month", "share": "150GB", "daily": "5GB", "rate": "100Mbit"]) == after)
        #expect(throws: SettingsError.self) { try change(["share": "300GB"]) }
        #expect(throws: SettingsError.self) { try change(["rate": "fast"]) }
        #expect(try String(contentsOf: file, encoding: .utf8) == after, "what cannot be changes nothing")

        try Data("share: 8GB\r\nname: kitchen\r\nallowance: 10GB/month\r\n".utf8).write(to: file)
        #expect(try change(["share": "9GB"]) == "share: 9GB\r\nname: kitchen\r\nallowance: 10GB/month\r\n")
        // With these line ends, or in UTF-16, the file is left alone.
        let foreign = try #require("share: 9GB\rname: kitchen\rallowance: 10GB/month\r".data(using: .utf16))
        for content in [Data("share: 8GB\rname: kitchen\rallowance: 10GB/month\r".utf8), foreign] {
            try content.write(to: file)
            #expect(throws: SettingsError.self) {
                try LocalNode.setLimits(
                    ["share": "9GB"], in: folder.path(percentEncoded: false), environment: [:])
            }
            #expect(try Data(contentsOf: file) == content)
        }

        // What cannot be read must not be taken for an empty file, which would be replaced.
        try FileManager.default.removeItem(at: file)
        try FileManager.default.createDirectory(at: file, withIntermediateDirectories: false)
        let error = #expect(throws: SettingsError.self) {
            try SettingsEdit(
                [Settings.Key.share: "9GB"], in: folder.path(percentEncoded: false),
                Settings.LaunchOptions(environment: ["NODE_ALLOWANCE": "10GB/month"]))
        }
        #expect(error?.description.contains("cannot be read") == true)
    }

    @Test func `a command keeps an edit by hand that comes while it changes the file`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-edit-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let (data, file) = (folder.path(percentEncoded: false), folder.appending(path: "node.yaml"))
        try Data("allowance: 10GB/month\n".utf8).write(to: file)

        let edit = try SettingsEdit([Settings.Key.share: "5GB"], in: data, Settings.LaunchOptions(environment: [:]))
        try Data("allowance: 8GB/month\n".utf8).write(to: file)
        #expect(try !edit.write())

        try SettingsFile.edit(Settings.Key.daily, in: data) { text in
            try? Data("allowance: 6GB/month\n".utf8).write(to: file)
            return text + "daily: 1GB\n"
        }
        #expect(try String(contentsOf: file, encoding: .utf8) == "allowance: 6GB/month\ndaily: 1GB\n")
        #expect(try FileManager.default.contentsOfDirectory(atPath: data) == ["node.yaml"])
    }
}
