import Allowance
import Catalogue
import Foundation
import Logging
import Primitives
import Testing

@testable import NodeSettings

/// Reads settings from text instead of a file.
func readSettings(
    _ overrides: [String: String] = [:], environment: [String: String] = [:], yaml: String? = nil
) throws(SettingsError) -> Settings {
    let file: SettingsFile? =
        if let yaml { try SettingsFile(yaml: yaml, path: "/data/node.yaml") } else { nil }
    return try Settings(SettingsLayers(overrides: overrides, environment: environment, file: file), data: "/data")
}

func settingsComplaint(
    _ overrides: [String: String] = [:], environment: [String: String] = [:], yaml: String? = nil
) -> String? {
    do throws(SettingsError) {
        _ = try readSettings(overrides, environment: environment, yaml: yaml)
        return nil
    } catch {
        return error.description
    }
}

@Suite struct `Settings that nobody touched` {
    @Test
    func `are those of the manual`() throws {
        let settings = try readSettings()
        #expect(settings.data == "/data")
        #expect((1...Settings.nameLimit).contains(settings.name.utf8.count))
        #expect(settings.listen == Endpoint("[::]:8080"))
        #expect(settings.url == nil)
        #expect(settings.advertise == nil)
        #expect(!settings.isPrivate)
        #expect(settings.location == nil)
        #expect(settings.allowance == Settings.Quota(limit: .gigabytes(10), period: .month))
        #expect(settings.share == .gigabytes(8))
        #expect(settings.disk == nil)
        #expect(settings.replicas == 3)
        #expect(!settings.isOpen && settings.followsBans && settings.admitsNewcomers)
        #expect(settings.pulse == nil)
        #expect(settings.geo == nil)
        #expect(settings.trustedProxies == [])
        #expect(settings.policy == HoldingPolicy())
        #expect(settings.log == .info)
    }

    @Test
    func `follow from others`() throws {
        let settings = try readSettings(["listen": "127.0.0.1:9000", "allowance": "50MB/day"])
        #expect(settings.isPrivate)
        #expect(settings.url == "http://127.0.0.1:9000")
        #expect(settings.advertise == HostAndPort("127.0.0.1:9000"))
        #expect(settings.share == .megabytes(40))

        let behindProxy = try readSettings(["listen": "[::]:9000", "url": "https://Potluck.example.org/"])
        #expect(behindProxy.url == "https://potluck.example.org")
        #expect(behindProxy.advertise == HostAndPort("potluck.example.org:9000"))
        #expect(!behindProxy.isPrivate)

        let onSix = try readSettings(["listen": "[::1]:9000"])
        #expect(onSix.url == "http://[::1]:9000")
        #expect(onSix.advertise == HostAndPort("[::1]:9000"))
    }

    @Test
    func `leave a tenth of the free disk to copies, and no less after a restart`() throws {
        #expect(try readSettings().diskBudget(free: .gigabytes(100), held: .zero) == .gigabytes(10))
        #expect(try readSettings().diskBudget(free: .gigabytes(90), held: .gigabytes(10)) == .gigabytes(10))
        #expect(try readSettings(["disk": "3GB"]).diskBudget(free: .gigabytes(90), held: .zero) == .gigabytes(3))
    }
}

@Suite struct `Layers of settings` {
    @Test
    func `take precedence: command line, environment, file`() throws {
        let yaml = "name: file\nreplicas: 1\nlocation: DE\n"
        let environment = ["NODE_NAME": "environment", "NODE_REPLICAS": "2", "NODE_LISTEN": "", "NODE_OPTIONS": "x"]
        let settings = try readSettings(["name": "flag"], environment: environment, yaml: yaml)
        #expect(settings.name == "flag")
        #expect(settings.replicas == 2)
        #expect(settings.location == CountryPlaces.place(of: "DE"))
        #expect(settings.listen == Settings.listenDefault)
    }

    @Test(arguments: [0, 1, 2])
    func `read every setting alike from each`(layer: Int) throws {
        let values = [
            "name": "Küche", "contact": "Anna <anna@example.org>", "notice": "Küche, Weg 1: 'Hof'",
            "listen": "192.0.2.7:80", "url": "http://192.0.2.8", "advertise": "example.org:81",
            "private": "yes", "location": "52.52, 13.40", "allowance": "2 TiB/week", "share": "1.5TB", "disk": "0",
            "replicas": "0", "open": "TRUE", "followBans": "no", "admitNewcomers": "False", "pulse": "1.5s",
            "geo": "/geo/x.mmdb",
            "trustedProxies": "127.0.0.0/8, 2001:db8::/32", "log": "Debug", "metrics": "[::1]:9180", "daily": "5 GB",
            "rate": "100 Mbit", "uplink": "40 Mbit/s", "keep": "2 GB", "lend": "2027-01-31T19:00:00+01:00",
            "timeZone": "Europe/Berlin", "domain": "CDN.example.org",
            "networkName": "all.Friends.example.", "tlsCertificate": "/tls/a.pem",
            "tlsKey": "/tls/a.key", "tlsAuthority": "/tls/ours.pem",
            "accessLog": "/var/log/access.log", "periodStarts": "fri", "counts": "In + Out", "accrues": "yes",
            "interface": "eth0", "notify": "logger -t 'a: b'", "torrents": "no", "standardPorts": "yes",
            "crawlers": "refuse", "memory": "192 MiB", "notifyAddress": "mailto:me@example.org",
        ]
        #expect(Set(values.keys) == Set(Settings.Key.allCases.filter { !$0.isInFileOnly }.map(\.rawValue)))
        let keyed = try values.map { name, text in (try #require(Settings.Key(rawValue: name)), text) }
        let settings =
            switch layer {
            case 0: try readSettings(values)
            case 1:
                try readSettings(
                    environment: Dictionary(uniqueKeysWithValues: keyed.map { ($0.environmentVariable, $1) }))
            default: try readSettings(yaml: keyed.map { $0.line($1) }.joined(separator: "\n"))
            }
        #expect(settings.name == "Küche")
        #expect(settings.contact == "Anna <anna@example.org>" && settings.notice == "Küche, Weg 1: 'Hof'")
        #expect(settings.daily == .gigabytes(5) && settings.rate == BitRate(bitsPerSecond: 100_000_000))
        #expect(settings.speedBound == .megabits(40) && settings.memory == .mebibytes(192))
        #expect(settings.keep == .gigabytes(2) && settings.lend == WallTime(milliseconds: 1_801_418_400_000))
        #expect(settings.timeZone.identifier == "Europe/Berlin")
        #expect(settings.periodStarts == .weekday(6) && settings.counts == .both && settings.accrues)
        #expect(settings.interface == "eth0" && settings.notify == "logger -t 'a: b'" && !settings.torrents)
        #expect(settings.domain == "cdn.example.org")
        #expect(settings.networkName == "all.friends.example")
        #expect(settings.tls == Settings.CertificateFiles(certificate: "/tls/a.pem", key: "/tls/a.key"))
        #expect(settings.tlsAuthority == "/tls/ours.pem")
        #expect(settings.listen == Endpoint("192.0.2.7:80"))
        #expect(settings.url == "http://192.0.2.8")
        #expect(settings.advertise == HostAndPort("example.org:81"))
        #expect(settings.isPrivate)
        #expect(settings.location == Place(latitude: 52.52, longitude: 13.40))
        #expect(settings.allowance == Settings.Quota(limit: ByteCount(2 << 40 as Int64), period: .week))
        #expect(settings.share == ByteCount(1_500_000_000_000 as Int64))
        #expect(settings.disk == .zero)
        #expect(settings.replicas == 0)
        #expect(settings.isOpen && !settings.followsBans && !settings.admitsNewcomers)
        #expect(settings.pulse == .milliseconds(1500))
        #expect(settings.geo == "/geo/x.mmdb")
        #expect(settings.trustedProxies.map(\.description) == ["127.0.0.0/8", "2001:db8::/32"])
        #expect(settings.log == .debug && settings.accessLog == "/var/log/access.log")
        #expect(settings.metrics == Endpoint("[::1]:9180"))
        #expect(settings.metrics == Endpoint("[::1]:9180"))
    }

    @Test
    func `let only the file say whose files are taken in`() throws {
        let node = String(repeating: "a", count: 52)
        let yaml = """
            accept: {types: [Video/, application/pdf], largest: 2GB, publishers: [\(node)], publisherShare: 25 %}
            deny:
              publishers: \(node)
              types: [audio/]
            lists: {friends: [\(node)], family: [\(node)]}
            """
        let settings = try readSettings(environment: ["NODE_ACCEPT": "audio/", "NODE_DENY": "nobody"], yaml: yaml)
        let publisher = try #require(NodeID(node))
        #expect(
            settings.policy
                == HoldingPolicy(
                    longestFile: .gigabytes(2), mediaTypes: ["video/", "application/pdf"], publishers: [publisher],
                    denied: [publisher], deniedMediaTypes: ["audio/"], publisherPercent: 25))
        #expect(try readSettings(yaml: "accept: {largest: 2GB}").policy.publisherPercent == 10)
        #expect(settings.lists == ["friends": [publisher], "family": [publisher]])
    }

    @Test(arguments: [
        ("accept:\n  types: [videos]", "/data/node.yaml:2: accept: “videos” is not valid here; write"),
        ("accept:\n  largest: big", "/data/node.yaml:2: accept: “big” is not valid here; write"),
        ("accept:\n  largest: [1GB, 2GB]", "/data/node.yaml:2: accept: this takes one value"),
        (
            "accept:\n  largest: 2GB\n  publisherShare: 0 %",
            "/data/node.yaml:3: accept: “0 %” is not a share of the disk; write 1 % to 100 %."
        ),
        ("accept: {publisherShare: 101%}", "/data/node.yaml:1: accept: “101%” is not a share of the disk; write"),
        ("accept: {publisherShare: 10}", "/data/node.yaml:1: accept: “10” is not a share of the disk; write"),
        ("accept: {publisherShare: 1GB}", "/data/node.yaml:1: accept: “1GB” is not a share of the disk; write"),
        (
            "accept: {publisherShare: 99999999999999999999 %}",
            "/data/node.yaml:1: accept: “99999999999999999999 %” is"
        ),
        ("accept: {publisherShare: [1 %, 2 %]}", "/data/node.yaml:1: accept: this takes one value"),
        ("accept: {sizes: 2GB}", "/data/node.yaml:1: accept: “sizes” is not known here; write"),
        ("\naccept: [video/]", "/data/node.yaml:2: accept: each value needs a name; write"),
        ("\ndeny: {publishers: [me]}", "/data/node.yaml:2: deny: “me” is not valid here; write"),
        ("deny:", "/data/node.yaml:1: deny: a value is missing; write"),
        ("lists:\n  friends:\n  - me", "/data/node.yaml:3: lists: “me” is not a node; write"),
        ("lists:\n  friends: []", "/data/node.yaml:2: lists: “friends” has 0 nodes; write 1 to 64"),
        ("lists: friends", "/data/node.yaml:1: lists: each value needs a name; write"),
        ("name: a\nlists: {a: b, a: c}", "/data/node.yaml:2: “a” is here twice; keep one"),
    ])
    func `are refused with the line of the word that is wrong`(yaml: String, start: String) {
        let sentence = settingsComplaint(yaml: yaml)
        #expect(sentence?.hasPrefix(start) == true, "\(sentence ?? "")")
        #expect(sentence?.hasSuffix(".") == true)
    }

    @Test
    func `hold no list that is longer than a posting can name`() {
        let node = String(repeating: "a", count: 52)
        let nodes = Array(repeating: node, count: 65).joined(separator: ", ")
        #expect(
            settingsComplaint(yaml: "lists: {all: [\(nodes)]}")?.contains("“all” has 65 nodes; write 1 to 64") == true)
        let lists = (0..<65).map { "l\($0): [\(node)]" }.joined(separator: ", ")
        #expect(settingsComplaint(yaml: "lists: {\(lists)}")?.contains("65 lists are too many") == true)
    }

    @Test
    func `name flags and variables after the key`() {
        #expect(Settings.Key.trustedProxies.flag == "--trusted-proxies")
        #expect(Settings.Key.trustedProxies.environmentVariable == "NODE_TRUSTED_PROXIES")
        #expect(Settings.Key.isPrivate.flag == "--private")
        #expect(Settings.Key.isPrivate.environmentVariable == "NODE_PRIVATE")
    }

    @Test
    func `keep Norway a country, and a path in the file inside the data directory`() throws {
        #expect(try readSettings(yaml: "location: NO").location == CountryPlaces.place(of: "NO"))
        #expect(try readSettings(yaml: "name: 1e3").name == "1e3")
        #expect(try readSettings(yaml: "geo: city.mmdb").geo == "/data/city.mmdb")
        #expect(try readSettings(yaml: "accessLog: access.log").accessLog == "/data/access.log")
        #expect(try readSettings(yaml: "trustedProxies:\n- 10.0.0.1\n- 10.1.0.0/16").trustedProxies.count == 2)
        #expect(try readSettings(yaml: "# nothing but a remark\n").replicas == 3)
        #expect(try readSettings(yaml: "").replicas == 3)
        #expect(try readSettings(yaml: "pulse: auto\ngeo: AUTO\nlocation: Auto").pulse == nil)
    }
}

@Suite struct `The file that init writes` {
    @Test
    func `explains every key, and is valid as it is`() throws {
        let text = try Settings.file(overrides: [:])
        for key in Settings.Key.allCases where key != Settings.Key.tlsParts {
            #expect(text.contains("\n#\(key.rawValue): "))
            #expect(text.contains("(\(key.flag), \(key.environmentVariable))") == !key.isInFileOnly)
        }
        #expect(text.split(separator: "\n").allSatisfy { $0.hasPrefix("#") && $0.count <= 102 })
        #expect(try readSettings(yaml: text) == readSettings())
    }

    @Test
    func `is valid, too, with every key taken into use`() throws {
        let lines = try Settings.file(overrides: [:]).split(separator: "\n", omittingEmptySubsequences: false)
        let used = lines.map { line in
            Settings.Key.allCases.contains { line.hasPrefix("#\($0.rawValue): ") } ? line.dropFirst() : line
        }
        let settings = try readSettings(yaml: used.joined(separator: "\n"))
        #expect(settings.name == "kitchen")
        #expect(settings.allowance == Settings.Quota(limit: .gigabytes(10), period: .month))
        #expect(settings.share == .gigabytes(8))
        #expect(settings.replicas == 3)
        #expect(settings.trustedProxies.map(\.description) == ["10.0.0.0/8"])
        #expect(settings.policy.mediaTypes == ["video/", "application/pdf"])
        #expect(settings.lists.keys.sorted() == ["friends"])
    }

    @Test
    func `holds what the command line said, whatever it is made of`() throws {
        let names = [
            "plain", "# not a remark", "a: b", "\"quoted\"", "back\\slash", "'", "- x", "yes", "~", "null", "1e3",
            "日本語", "🍲", "{a}", "trailing:", "a #b", "%", "@x", "*a", "&a", "!t", "| x", "> x", "a, b", "\u{85}x",
        ]
        for name in names where SettingValueParser.name(name) != nil {
            let overrides = [
                "name": name, "listen": "[::1]:9000", "trustedProxies": "::1, 127.0.0.0/8", "allowance": "50MB/month",
            ]
            let text = try Settings.file(overrides: overrides)
            #expect(try readSettings(yaml: text) == readSettings(overrides), "\(name)")
        }
    }

    @Test
    func `is not written from settings that cannot be`() {
        #expect(throws: SettingsError.self) { try Settings.file(overrides: ["allowance": "much"]) }
        #expect(throws: SettingsError.self) { try Settings.file(overrides: ["share": "11GB"]) }
    }
}

@Suite struct `A host and a port` {
    @Test(arguments: ["example.org:8080", "192.0.2.1:1", "[2001:db8::1]:65535", "a:1", "x-1.example:80"])
    func `read back as they are written`(text: String) {
        #expect(HostAndPort(text)?.description == text)
    }

    @Test(arguments: [
        "", ":", "a", "a:", ":1", "a:0", "a:65536", "a:+1", "a:1:2", "[::1]", "[a]:1", "[::1]1", "[::1:1", "-a:1",
        "a-:1", "a..b:1", "a b:1", "1.2.3:1", "1.2.3.4.5:1", "a/b:1", "ä:1",
        String(repeating: "a", count: 64) + ":1",
    ])
    func `are nothing where they are not`(text: String) {
        #expect(HostAndPort(text) == nil)
    }
}
