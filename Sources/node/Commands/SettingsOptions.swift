import ArgumentParser
import Console
import Foundation
import Primitives
import Runtime

/// The flags for the node's settings. Each flag overrides its environment variable, which overrides `node.yaml`.
struct SettingsOptions: ParsableArguments {
    @OptionGroup var data: DataOption

    @Option(help: Self.help(.name, "text"))
    var name: String?

    @Option(help: Self.help(.contact, "text"))
    var contact: String?

    @Option(help: Self.help(.notice, "text"))
    var notice: String?

    @Option(help: Self.help(.listen, "ip:port"))
    var listen: String?

    @Option(help: Self.help(.url, "url"))
    var url: String?

    @Option(help: Self.help(.advertise, "host:port"))
    var advertise: String?

    @Option(help: Self.help(.domain, "name"))
    var domain: String?

    @Option(help: Self.help(.networkName, "name"))
    var networkName: String?

    @Option(help: Self.help(.tlsCertificate, "path"))
    var tlsCertificate: String?

    @Option(help: Self.help(.tlsKey, "path"))
    var tlsKey: String?

    @Option(help: Self.help(.tlsAuthority, "path"))
    var tlsAuthority: String?

    @Flag(help: "Do not agree to a certificate authority's terms, and ask for no certificate.")
    var noCertificate = false

    @Flag(name: .customLong("private"), help: Self.help(.isPrivate))
    var isPrivate = false

    @Option(help: Self.help(.location, "place"))
    var location: String?

    @Option(help: Self.help(.allowance, "bytes/period"))
    var allowance: String?

    @Option(help: Self.help(.share, "bytes"))
    var share: String?

    @Option(help: Self.help(.keep, "bytes"))
    var keep: String?

    @Option(help: Self.help(.daily, "bytes"))
    var daily: String?

    @Option(help: Self.help(.rate, "bits"))
    var rate: String?

    @Option(help: Self.help(.timeZone, "zone"))
    var timeZone: String?

    @Option(help: Self.help(.disk, "bytes"))
    var disk: String?

    @Option(help: Self.help(.replicas, "n"))
    var replicas: String?

    @Flag(name: .customLong("open"), help: Self.help(.isOpen))
    var isOpen = false

    @Option(help: Self.help(.admitNewcomers, "yes|no"))
    var admitNewcomers: String?

    @Option(help: Self.help(.followBans, "yes|no"))
    var followBans: String?

    @Option(help: Self.help(.pulse, "duration"))
    var pulse: String?

    @Option(help: Self.help(.geo, "path"))
    var geo: String?

    @Option(parsing: .upToNextOption, help: Self.help(.trustedProxies, "cidr"))
    var trustedProxies: [String] = []

    @Option(help: Self.help(.log, "level"))
    var log: String?

    @Option(help: Self.help(.accessLog, "path"))
    var accessLog: String?

    @Option(help: Self.help(.metrics, "ip:port"))
    var metrics: String?

    /// The flags on the command line, by the keys of `node.yaml`.
    var overrides: [String: String] {
        func flag(_ isSet: Bool) -> String? { isSet ? "true" : nil }
        let proxies = trustedProxies.isEmpty ? nil : trustedProxies.joined(separator: ",")
        let flags: [Settings.Key: String?] = [
            .name: name, .contact: contact, .notice: notice, .listen: listen, .url: url, .advertise: advertise,
            .domain: domain, .networkName: networkName,
            .tlsCertificate: tlsCertificate, .tlsKey: tlsKey, .tlsAuthority: tlsAuthority,
            .isPrivate: flag(isPrivate),
            .location: location, .allowance: allowance, .share: share, .keep: keep, .daily: daily, .rate: rate,
            .timeZone: timeZone,
            .disk: disk, .replicas: replicas, .isOpen: flag(isOpen),
            .admitNewcomers: admitNewcomers, .followBans: followBans, .pulse: pulse, .geo: geo,
            .trustedProxies: proxies, .log: log,
            .accessLog: accessLog, .metrics: metrics, .acme: noCertificate ? Settings.decliningAuthority : nil,
        ]
        return Dictionary(uniqueKeysWithValues: flags.compactMap { key, value in value.map { (key.rawValue, $0) } })
    }

    /// The flags that differ from the settings of the running node.
    func changes(to status: StatusView) throws -> [String: String] {
        try Self.changes(
            overrides, to: status, environment: ProcessInfo.processInfo.environment, data: try data.directory())
    }

    static func changes(
        _ overrides: [String: String], to status: StatusView, environment: [String: String], data: String
    ) throws -> [String: String] {
        let settings = try Settings(environment: environment, data: data)
        return overrides.filter { key, value in
            if key == Settings.Key.name.rawValue { return value != status.name }
            let changed = try? Settings(overrides: [key: value], environment: environment, data: data)
            return changed?.isAlike(settings) != true
        }
    }

    /// Asks the user for the limits of a new node, if no flag or environment variable sets them.
    mutating func askForLimits() throws {
        let answers = LimitQuestions.ask(overrides, in: try data.directory())
        if let answer = answers[Settings.Key.allowance.rawValue] { allowance = answer }
        if let answer = answers[Settings.Key.share.rawValue] { share = answer }
    }

    /// Asks whether a new node may agree to the certificate authority's terms (RFC 8555, section 7.3).
    /// - Returns: what to tell the user once the node exists, if nobody could be asked.
    mutating func askAboutTerms() throws -> String? {
        let settings = try settings()
        guard settings.acme.isAgreed, !LocalNode.exists(in: settings.data) else { return nil }
        let question =
            "For links with https, the node obtains certificates. Do you agree to \(settings.acme.terms)? [Y/n]"
        while Terminal.canAsk, let answer = Terminal.ask(question)?.trimmingCharacters(in: .whitespaces).lowercased() {
            noCertificate = ["n", "no"].contains(answer)
            if noCertificate || ["", "y", "yes"].contains(answer) { return nil }
        }
        return "When the node asks for a certificate, it agrees to \(settings.acme.terms); --no-certificate, or “acme: "
            + "\(Settings.decliningAuthority)” in node.yaml, declines."
    }

    /// The settings from flags, environment and `node.yaml`.
    func settings() throws -> Settings {
        try Settings(overrides: overrides, environment: ProcessInfo.processInfo.environment, data: try data.directory())
    }

    private static func help(_ key: Settings.Key, _ valueName: String? = nil) -> ArgumentHelp {
        ArgumentHelp("\(key.explanation) [\(key.environmentVariable)]", valueName: valueName)
    }
}
