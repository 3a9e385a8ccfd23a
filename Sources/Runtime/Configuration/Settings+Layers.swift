import Catalogue
import Configuration
import Foundation
import Glibc
import Logging
import Primitives

extension Settings {
    /// Reads the settings from the command line, the environment and `node.yaml`.
    /// - Parameters:
    ///   - overrides: settings from the command line, keyed by their names in `node.yaml`; lists are joined by commas.
    ///   - environment: variables such as `NODE_NAME`; an empty one counts as not set.
    ///   - data: the data directory. Its `node.yaml` may be missing.
    public init(
        overrides: [String: String] = [:], environment: [String: String], data: String
    ) throws(SettingsError) {
        let file = try SettingsFile(directory: data)
        try self.init(SettingsLayers(overrides: overrides, environment: environment, file: file), data: data)
        launchOptions = LaunchOptions(overrides: overrides, environment: environment)
    }

    init(_ layers: SettingsLayers, data: String) throws(SettingsError) {
        self.data = data
        name = try layers.value(of: .name, SettingValueParser.name) ?? SettingValueParser.hostName()
        contact = try layers.value(of: .contact, SettingValueParser.readerText)
        notice = try layers.value(of: .notice, SettingValueParser.readerText)
        listen = try layers.value(of: .listen, SettingValueParser.listen) ?? Self.listenDefault
        domain = try layers.value(of: .domain, SettingValueParser.domain)
        networkName = try layers.value(of: .networkName, SettingValueParser.domain)
        let named = domain.flatMap { [port = listen.port] in NodeURL("http://\($0):\(port)") }
        let url =
            try layers.value(of: .url, NodeURL.init) ?? (listen.address.isLoopback ? nil : named)
            ?? NodeURL(listeningOn: listen)
        self.url = url?.description
        advertise =
            try layers.value(of: .advertise, HostAndPort.init(_:))
            ?? url.map { [port = listen.port] in HostAndPort(host: $0.authority.host, port: port) }
        if let networkName, [domain, url?.authority.host].contains(networkName) {
            throw SettingsError(
                layers.source(of: .networkName) ?? "",
                "\(networkName) is this node's own name already; a network needs a name of its own, which leads to "
                    + "several nodes")
        }
        tls = try Self.certificateFiles(layers, data: data)
        tlsAuthority = try layers.path(of: .tlsAuthority, relativeTo: data)
        acme = layers.file?.nested.acme ?? AuthoritySettings()
        if layers.declinesAuthority { acme.isAgreed = false }
        isPrivate = try layers.value(of: .isPrivate, SettingValueParser.flag) ?? listen.address.isLoopback
        location = try layers.value(of: .location, or: "auto", SettingValueParser.location)
        quota = try layers.value(of: .allowance, SettingValueParser.quota) ?? Self.quotaDefault
        share =
            try layers.value(of: .share, SettingValueParser.amount) ?? quota.limit.percent(Self.shareDefaultPercent)
        keep = try layers.value(of: .keep, or: "auto") { ByteCount($0) }
        daily = try layers.value(of: .daily, or: "unlimited", SettingValueParser.dailyAmount)
        rate = try layers.value(of: .rate, or: "unlimited") { BitRate($0) }
        timeZone = try layers.value(of: .timeZone, SettingValueParser.timeZone) ?? .gmt
        disk = try layers.value(of: .disk) { ByteCount($0) }
        replicas = try layers.value(of: .replicas) { UInt8($0) } ?? 3
        isOpen = try layers.value(of: .isOpen, SettingValueParser.flag) ?? false
        admitsNewcomers = try layers.value(of: .admitNewcomers, SettingValueParser.flag) ?? true
        followsBans = try layers.value(of: .followBans, SettingValueParser.flag) ?? true
        pulse = try layers.value(of: .pulse, or: "auto", SettingValueParser.pulse)
        geo = try layers.path(of: .geo, relativeTo: data)
        trustedProxies = try layers.values(of: .trustedProxies) { AddressRange($0) }
        policy = layers.file?.nested.policy ?? HoldingPolicy()
        lists = layers.file?.nested.lists ?? [:]
        log = try layers.value(of: .log) { Logger.Level(rawValue: $0.lowercased()) } ?? .info
        accessLog = try layers.path(of: .accessLog, relativeTo: data)
        metrics = try layers.value(of: .metrics) {
            SettingValueParser.listen($0).flatMap { $0.address.isLoopback ? $0 : nil }
        }
        try refuseUnreachable(url, layers)
        try judgeAmounts(layers)
        if share > quota.limit {
            let isOfAllowance = layers.changed.contains(.allowance) && !layers.changed.contains(.share)
            throw SettingsError(
                layers.source(of: isOfAllowance ? .allowance : .share) ?? "share",
                "a share of \(share) is more than the allowance of \(quota.limit) per \(quota.period.rawValue); "
                    + (layers.changed.isEmpty
                        ? "lower the share or raise the allowance"
                        : "lower the share with --share, or raise the allowance with --set"))
        }
    }

    /// The certificate and its key, which are useless without each other.
    private static func certificateFiles(
        _ layers: SettingsLayers, data: String
    ) throws(SettingsError) -> CertificateFiles? {
        let certificate = try layers.path(of: .tlsCertificate, relativeTo: data)
        let key = try layers.path(of: .tlsKey, relativeTo: data)
        if let certificate, let key { return CertificateFiles(certificate: certificate, key: key) }
        if certificate != nil {
            throw SettingsError(
                layers.source(of: .tlsCertificate) ?? "", "a certificate needs its private key; set tlsKey too")
        }
        if key != nil {
            throw SettingsError(layers.source(of: .tlsKey) ?? "", "a key needs its certificate; set tlsCertificate too")
        }
        return nil
    }

    /// Refuses amounts that are so small that their unit is probably missing. In `node.yaml`, such an amount causes
    /// only a warning, except for the setting `allowance`.
    private mutating func judgeAmounts(_ layers: SettingsLayers) throws(SettingsError) {
        guard quota.limit >= Self.quotaMinimum else {
            let period = quota.period.rawValue
            throw SettingsError(
                layers.source(of: .allowance) ?? "allowance",
                Self.sentence(
                    on: quota.limit, each: " a \(period)", atLeast: Self.quotaMinimum, ending: "/\(period)"))
        }
        for (key, sentence) in tinyAmounts {
            let error = SettingsError(layers.source(of: key) ?? key.rawValue, sentence)
            guard layers.isInFile(key) else { throw error }
            warnings.append(error.description)
        }
    }

    /// Refuses a private address unless `private` is set: nodes elsewhere cannot use such an address.
    private func refuseUnreachable(_ url: NodeURL?, _ layers: SettingsLayers) throws(SettingsError) {
        guard !isPrivate, let address = url?.authority.address, address.isPrivate else { return }
        // When a node is created, its flags are saved in `node.yaml`, so the advice is to add a flag. Later, a flag
        // would apply only until the node stops, so the advice is to edit the file.
        let advice =
            layers.file == nil
            ? "for a network at home, add --private; otherwise set this node's public URL with --url"
            : adviceOnPrivateAddresses(otherwise: .url, "this node's public URL")
        throw SettingsError(
            layers.source(of: .url) ?? layers.source(of: .listen) ?? "url",
            "nodes elsewhere cannot use \(address), which is a private address: \(advice)")
    }

    /// All addresses of both families, or of IPv4 if the system has no IPv6.
    static let listenDefault: Endpoint = {
        let probe = socket(AF_INET6, Int32(SOCK_DGRAM.rawValue), 0)
        defer { if probe >= 0 { close(probe) } }
        var loopback = sockaddr_in6()
        (loopback.sin6_family, loopback.sin6_addr) = (sa_family_t(AF_INET6), in6addr_loopback)
        let hasIPv6 = withUnsafeBytes(of: loopback) {
            bind(probe, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count)) == 0
        }
        return Endpoint(address: hasIPv6 ? .v6(high: 0, low: 0) : .v4(0), port: 8080)
    }()
    /// The value of `acme` that declines the authority's terms. No other value can come from the command line.
    public static let decliningAuthority = "{agree: false}"
    static let quotaDefault = Quota(limit: .gigabytes(10), period: .month)

    /// The data directory that the Debian package creates for its service.
    public static let packagedData = "/var/lib/potluck"

    /// The absolute path of the data directory. It is the first of these that applies:
    /// 1. the path in the `--data` flag, if it is given
    /// 2. the path in `NODE_DATA`, if it is set
    /// 3. `~/.local/share/potluck`, if it is not empty
    /// 4. `$XDG_DATA_HOME/potluck`, if it is not empty
    /// 5. the Debian package's directory (`packaged`), if it exists
    /// 6. `$XDG_DATA_HOME/potluck`, if `XDG_DATA_HOME` is set
    /// 7. `~/.local/share/potluck`
    public static func dataDirectory(
        override: String? = nil, environment: [String: String], packaged: String = packagedData
    ) throws(SettingsError) -> String {
        let home = environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        if let path = override ?? environment["NODE_DATA"].flatMap({ $0.isEmpty ? nil : $0 }) {
            guard !path.isEmpty else {
                throw SettingsError("--data", "a path is missing; write the directory where this node keeps its files")
            }
            return SettingValueParser.absolute(path, in: FileManager.default.currentDirectoryPath, home: home)
        }
        let usual = home.map { $0 + "/.local/share/potluck" }
        if let usual, !isEmpty(usual) { return usual }
        // The XDG Base Directory Specification says to ignore a relative path.
        let folder = environment["XDG_DATA_HOME"].flatMap { folder in
            folder.hasPrefix("/") ? SettingValueParser.absolute(folder + "/potluck", in: "/", home: home) : nil
        }
        if folder.map(isEmpty) ?? true, FileManager.default.fileExists(atPath: packaged) { return packaged }
        if let folder { return folder }
        guard let usual else {
            throw SettingsError("--data", "there is no home directory to keep files in; say which directory to use")
        }
        return usual
    }

    /// Whether a directory is missing or empty. A directory that cannot be read counts as not empty.
    private static func isEmpty(_ directory: String) -> Bool {
        let files = FileManager.default
        guard files.fileExists(atPath: directory) else { return true }
        return (try? files.contentsOfDirectory(atPath: directory))?.isEmpty ?? false
    }
}

/// The sources of settings, in order of precedence.
struct SettingsLayers {
    private var layers: [(provider: any ConfigProvider, origin: Origin)] = []
    private let home: String?
    /// The settings file. It also has the settings for which there is no flag or variable.
    let file: SettingsFile?
    let declinesAuthority: Bool
    /// The settings that `node allowance` changes. Error messages about these settings mention the flags of
    /// `node allowance`, not those of `node run`.
    var changed: Set<Settings.Key> = []

    private enum Origin {
        case commandLine, environment
        case file(SettingsFile)
    }

    init(overrides: [String: String], environment: [String: String], file: SettingsFile?) {
        home = environment["HOME"]
        self.file = file
        declinesAuthority = overrides[Settings.Key.acme.rawValue] != nil
        let values = overrides.map { name, text -> (AbsoluteConfigKey, ConfigValue) in
            guard let key = Settings.Key(rawValue: name) else { preconditionFailure("no setting is called \(name)") }
            let content: ConfigContent = key.isList ? .stringArray([text]) : .string(text)
            return (AbsoluteConfigKey([name]), ConfigValue(content, isSecret: false))
        }
        layers.append(
            (InMemoryProvider(name: "command line", values: Dictionary(uniqueKeysWithValues: values)), .commandLine))
        let set = environment.filter { !$0.value.isEmpty }
        layers.append(
            (EnvironmentVariablesProvider(environmentVariables: set).prefixKeys(with: "node"), .environment))
        if let file {
            layers.append((InMemoryProvider(name: "node.yaml", values: file.values), .file(file)))
        }
    }

    /// The setting's value, parsed by `read`. The first layer that has a value wins; nil if no layer has one.
    func value<Value>(of key: Settings.Key, _ read: (String) -> Value?) throws(SettingsError) -> Value? {
        guard let (content, origin) = try find(key), case .string(let text) = content else { return nil }
        return try self.read(text, as: key, from: origin, read)
    }

    /// Like `value(of:_:)`, but also returns nil if the text is `word`, such as `auto`.
    func value<Value>(
        of key: Settings.Key, or word: String, _ read: (String) -> Value?
    ) throws(SettingsError) -> Value? {
        try value(of: key) { text -> Value?? in
            text.lowercased() == word ? .some(nil) : read(text).map { .some($0) }
        } ?? nil
    }

    /// Like `value(of:_:)`, for a list: `read` parses each item. Empty if no layer has the setting.
    func values<Value>(of key: Settings.Key, _ read: (String) -> Value?) throws(SettingsError) -> [Value] {
        guard let (content, origin) = try find(key), case .stringArray(let items) = content else { return [] }
        let texts = items.flatMap { $0.split { [",", "，", "、"].contains($0) }.map(String.init) }
        guard texts.count <= Settings.listLimit else {
            throw SettingsError(
                name(of: key, in: origin), "a list of \(texts.count) is too long; write at most \(Settings.listLimit)")
        }
        return try texts.map { text throws(SettingsError) in try self.read(text, as: key, from: origin, read) }
    }

    /// The setting as an absolute path; nil for `auto`, or if no layer has it. A relative path in `node.yaml` starts
    /// from the data directory. Any other relative path starts from the working directory.
    func path(of key: Settings.Key, relativeTo data: String) throws(SettingsError) -> String? {
        guard let (content, origin) = try find(key), case .string(let text) = content else { return nil }
        let path = try read(text, as: key, from: origin) { $0.isEmpty ? nil : $0 }
        let start =
            switch origin {
            case .commandLine, .environment: FileManager.default.currentDirectoryPath
            case .file: data
            }
        return path.lowercased() == "auto" ? nil : SettingValueParser.absolute(path, in: start, home: home)
    }

    /// Names the source of a setting: `"--share"`, `"NODE_SHARE"` or `"/data/node.yaml:12"`.
    func source(of key: Settings.Key) -> String? {
        guard let found = try? find(key) else { return nil }
        return name(of: key, in: found.origin)
    }

    /// Whether a setting comes from the file.
    func isInFile(_ key: Settings.Key) -> Bool {
        if case .file? = (try? find(key))?.origin { true } else { false }
    }

    private func find(_ key: Settings.Key) throws(SettingsError) -> (content: ConfigContent, origin: Origin)? {
        let type: ConfigType = key.isList ? .stringArray : .string
        for layer in layers {
            do {
                let found = try layer.provider.value(forKey: AbsoluteConfigKey([key.rawValue]), type: type)
                if let value = found.value { return (value.content, layer.origin) }
            } catch {
                throw SettingsError(name(of: key, in: layer.origin), "the value \(key.complaint)")
            }
        }
        return nil
    }

    private func read<Value>(
        _ text: String, as key: Settings.Key, from origin: Origin, _ read: (String) -> Value?
    ) throws(SettingsError) -> Value {
        if let value = read(key.isFreeText ? text.withoutOuterQuotes : SettingValueParser.typed(text)) { return value }
        let hidden = key.isFreeText ? SettingValueParser.hidden(in: text.withoutOuterQuotes) : nil
        let written = "“\(text.excerpt)”" + (hidden.map { ", with \($0.introduction), in it," } ?? "")
        throw SettingsError(name(of: key, in: origin), "\(written) \(key.complaint)")
    }

    private func name(of key: Settings.Key, in origin: Origin) -> String {
        switch origin {
        case .commandLine: key == .allowance && changed.contains(key) ? "--set" : key.flag
        case .environment: key.environmentVariable
        case .file(let file): file.name(of: key)
        }
    }
}
