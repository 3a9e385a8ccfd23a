import Allowance
import Foundation
import Glibc
public import Primitives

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

    /// The settings of one file, without flags and variables.
    public init(_ file: SettingsFile, data: String) throws(SettingsError) {
        try self.init(SettingsLayers(overrides: [:], environment: [:], file: file), data: data)
    }

    init(_ layers: SettingsLayers, data: String) throws(SettingsError) {
        self.data = data
        given = layers.file?.nested ?? [:]
        for key in Key.allCases where !key.isInFileOnly {
            guard var source = layers.find(key) else { continue }
            let start = source.isInFile ? data : FileManager.default.currentDirectoryPath
            source.absolute = { SettingValueParser.absolute($0, in: start, home: layers.environment["HOME"]) }
            given[key.rawValue] = try key.read(source)
            guard let ambiguity = source.ambiguity else { continue }
            let error = SettingsError(source.place, "“\(source.texts.joined().excerpt)” \(ambiguity)")
            // A node that has run with this amount has to start again. It takes the smaller meaning.
            guard layers.file != nil, !layers.changed.contains(key) else { throw error }
            warnings.append(error.description)
        }
        if layers.overrides[Key.acme.rawValue] != nil {
            var acme = self.acme
            acme.isAgreed = false
            given[Key.acme.rawValue] = SettingValue(acme)
        }
        warnings += Self.misspellings(in: layers.environment)
        try checkCombination(layers)
    }

    /// Reads a value of `--allowance` as `init` does, and converts it to 30 days.
    public static func monthlyAllowance(_ text: String) throws(SettingsError) -> ByteCount {
        let layers = SettingsLayers(overrides: [Key.allowance.rawValue: text], environment: [:], file: nil)
        let quota = try Settings(layers, data: "/").allowance
        return ByteCount(clamping: Double(quota.limit.bytes) * (Duration.month / quota.period.length))
    }

    /// Other programs have variables with the same prefix, so only those that resemble one of ours count.
    private static func misspellings(in environment: [String: String]) -> [String] {
        let prefix = "NODE_"
        let known =
            Key.allCases.map { String($0.environmentVariable.dropFirst(prefix.count)) } + ["DATA", "INVITE", "SUPPORT"]
        return environment.keys.filter { $0.hasPrefix(prefix) }.sorted().compactMap { name in
            let meant = SpellingSuggestion.word(to: String(name.dropFirst(prefix.count)), of: known)
            guard let meant, environment[prefix + meant] == nil else { return nil }
            return "The variable \(name.excerpt) has no effect; did you mean \(prefix)\(meant)?"
        }
    }

    /// Refuses values that do not fit together.
    private mutating func checkCombination(_ layers: SettingsLayers) throws(SettingsError) {
        if let networkName = self.networkName, [self.domain, urlAuthority?.host].contains(networkName) {
            throw SettingsError(
                layers.source(of: Key.networkName) ?? "",
                "\(networkName) is this node's own name already; a network needs a name of its own, which leads to "
                    + "several nodes")
        }
        if tls == nil, self.tlsCertificate != nil {
            throw SettingsError(
                layers.source(of: Key.tlsCertificate) ?? "", "a certificate needs its private key; set tlsKey too")
        }
        if tls == nil, self.tlsKey != nil {
            throw SettingsError(
                layers.source(of: Key.tlsKey) ?? "", "a key needs its certificate; set tlsCertificate too")
        }
        try refuseUnreachable(layers)
        try judgeAmounts(layers)
        let (share, quota) = (self.share, self.allowance)
        if let start = self.periodStarts, start.kind != quota.period {
            throw SettingsError(
                layers.source(of: Key.periodStarts) ?? "periodStarts",
                "“\(start)” begins a \(start.kind.rawValue), but the allowance is per \(quota.period.rawValue); "
                    + "change both together, with --period-starts or in node.yaml"
            )
        }
        if share > quota.limit {
            let isOfAllowance = layers.changed.contains(Key.allowance) && !layers.changed.contains(Key.share)
            throw SettingsError(
                layers.source(of: isOfAllowance ? Key.allowance : Key.share) ?? "share",
                "a share of \(share) is more than the allowance of \(quota.limit) per \(quota.period.rawValue); "
                    + (layers.changed.isEmpty
                        ? "lower the share or raise the allowance"
                        : "lower the share with --share, or raise the allowance with --set"))
        }
    }

    /// Refuses amounts that are so small that their unit is probably missing. In `node.yaml`, such an amount causes
    /// only a warning, except for the setting `allowance`.
    private mutating func judgeAmounts(_ layers: SettingsLayers) throws(SettingsError) {
        let quota = self.allowance
        guard quota.limit >= Self.quotaMinimum else {
            let period = quota.period.rawValue
            throw SettingsError(
                layers.source(of: Key.allowance) ?? "allowance",
                Self.sentence(
                    on: quota.limit, each: " a \(period)", atLeast: Self.quotaMinimum, ending: "/\(period)"))
        }
        for (key, sentence) in tinyAmounts {
            let error = SettingsError(layers.source(of: key) ?? key.rawValue, sentence)
            guard layers.find(key)?.isInFile == true else { throw error }
            warnings.append(error.description)
        }
    }

    /// Refuses a private address unless `private` is set: nodes elsewhere cannot use such an address.
    private func refuseUnreachable(_ layers: SettingsLayers) throws(SettingsError) {
        guard !self.isPrivate, let address = urlAuthority?.address, address.isPrivate else { return }
        // When a node is created, its flags are saved in `node.yaml`, so the advice is to add a flag. Later, a flag
        // would apply only until the node stops, so the advice is to edit the file.
        let advice =
            layers.file == nil
            ? "for a network at home, add --private; otherwise set this node's public URL with --url"
            : adviceOnPrivateAddresses(otherwise: Key.url, "this node's public URL")
        throw SettingsError(
            layers.source(of: Key.url) ?? layers.source(of: Key.listen) ?? "url",
            "nodes elsewhere cannot use \(address), which is a private address: \(advice)")
    }

    /// All addresses of both families, or of IPv4 if the system has no IPv6.
    public static let listenDefault: Endpoint = {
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
