public import Allowance
public import Catalogue
import Drawing
public import Edge
public import Foundation
public import Logging
public import Operations
public import Primitives
import Workers

/// Every setting, in the order of `--help`. Its flag, its variable, its lines in `node.yaml` and in the manual, reloading
/// and the website's form all follow from its declaration. `share` here gives `settings.share` and `Settings.Key.share`.
public struct SettingDeclarations: Sendable {
    static let all = SettingDeclarations()
    private static let someNode = String(repeating: "a", count: 52)

    public let name: Setting<String> = Setting(
        "name", example: "kitchen",
        .text(
            SettingValueParser.name, or: "cannot be a name; write 1 to \(Settings.nameLimit) bytes of text on one line"),
        default: { _ in SettingValueParser.hostName },
        "This node's name, as other operators see it; up to 64 bytes. Default: the name of this machine.")

    public let contact: Setting<String?> = Setting(
        "contact", example: "you@example.org", .readerText,
        change: .byCommand(
            .readers, "Contact", "An e-mail address, a link or a short text. It stands below every page."
        ) { $0.contact ?? "" },
        "How readers can reach you, for example to complain about a file: an e-mail address, a URL or a short text, up "
            + "to 1,000 bytes. It is on this node's web page, and in the errors that readers get. Default: none.")

    public let notice: Setting<String?> = Setting(
        "notice", example: "https://example.org/legal-notice", .readerText,
        change: .byCommand(
            .readers, "Legal notice", "Your name and address or a link to them, if your country requires that."
        ) { $0.notice ?? "" },
        "The legal notice that many countries require of a publisher, such as a name and an address: a text or a URL, "
            + "up to 1,000 bytes. It appears in the same places as 'contact'. Default: none.")

    public let listen: Setting<Endpoint> = Setting(
        "listen", example: "[::]:8080",
        .value(
            "ip:port", SettingValueParser.listen,
            or: "is not an IP address with a port; write for example 0.0.0.0:8080, 127.0.0.1:8080 or [::]:8080"),
        default: { _ in Settings.listenDefault },
        "The IP address and port for downloads (TCP) and for the other nodes (TCP and UDP). Use 0.0.0.0 for every IPv4 "
            + "address of this machine, or [::] for IPv6 too. Behind a web server on this machine, use 127.0.0.1: this "
            + "limits only TCP, and UDP still arrives on every address. Default: [::]:8080.")

    public let standardPorts: Setting<Bool> = Setting(
        "standardPorts", example: "false", .yesOrNo(.toggle), default: { _ in false }, change: .byReloading,
        "Whether the node answers on ports 80 and 443 too, which are the only ones that some readers can reach. No web "
            + "server may use them. Default: false.")

    public let url: Setting<String?> = Setting(
        "url", example: "http://potluck.example.org:8080",
        .optional(
            "url", { NodeURL($0)?.description },
            or: "is not the address of a node; write for example http://potluck.example.org:8080, without a path"),
        default: \.urlDefault,
        "The URL at which downloaders and other nodes reach this node; set it if the node is behind a proxy or a "
            + "forwarded port. Default: the address in 'listen', or this machine's own if 'listen' is 0.0.0.0 or [::].")

    public let advertise: Setting<HostAndPort?> = Setting(
        "advertise", example: "potluck.example.org:8080",
        .optional(
            "host:port", { HostAndPort($0) },
            or: "is not a host with a port; write for example potluck.example.org:8080"),
        default: { settings in settings.urlAuthority.map { HostAndPort(host: $0.host, port: settings.listen.port) } },
        "Where other nodes send datagrams (UDP), if that is not the host of 'url' and the port of 'listen'.")

    public let domain: Setting<String?> = Setting(
        "domain", example: "potluck.example.org", .hostName(like: "potluck.example.org"),
        "A host name that leads to this machine, for links that begin with https. The node obtains a certificate for "
            + "it by itself; port 80 or 443 of this machine has to be free, or a web server there has to forward "
            + "/.well-known/acme-challenge/ to this node. Default: a certificate for this machine's public address.")

    public let networkName: Setting<String?> = Setting(
        "networkName", example: "cdn.friends.example", .hostName(like: "cdn.friends.example"),
        "A host name whose DNS records list several nodes of your network, such as cdn.friends.example. Links begin "
            + "with it, and go on working when one of these nodes is gone. Set it on each of these nodes, which then "
            + "listen on ports 80 and 443 too. Default: none; links name only this node.")

    public let tlsCertificate: Setting<String?> = Setting(
        "tlsCertificate", example: "/etc/letsencrypt/live/potluck.example.org/fullchain.pem", .path(of: "a PEM file"),
        "A certificate that you already have, such as certbot's fullchain.pem. It is read again when it changes. "
            + "Default: none.")

    public let tlsKey: Setting<String?> = Setting(
        "tlsKey", example: "/etc/letsencrypt/live/potluck.example.org/privkey.pem", .path(of: "a PEM file"),
        "The private key for 'tlsCertificate', such as certbot's privkey.pem. Default: none.")

    public let tlsAuthority: Setting<String?> = Setting(
        "tlsAuthority", example: "/etc/ssl/our-authority.pem", .path(of: "a PEM file"),
        "A PEM file with certificate authorities that this node trusts besides the system's, for networks with an "
            + "authority of their own. Default: none.")

    public let tlsParts: Setting<Bool?> = Setting(
        "tls", example: "{certificate: fullchain.pem, key: privkey.pem}", .parts(NestedSettingReader.certificate),
        "Another way to write 'tlsCertificate', 'tlsKey' and 'tlsAuthority'. Default: none.")

    public let acme: Setting<Settings.AuthoritySettings> = Setting(
        "acme", example: "{directory: 'https://acme-v02.api.letsencrypt.org/directory', email: you@example.org}",
        .parts(NestedSettingReader.authority), default: { _ in Settings.AuthoritySettings() },
        "The certificate authority to ask for certificates. Each part may be omitted. 'directory': its ACME directory. "
            + "'email': where it can reach you. 'agree': false to ask for no certificate. Default: Let's Encrypt, "
            + "whose terms of service you accept by running the node.")

    public let isPrivate: Setting<Bool> = Setting(
        "private", example: "false", .yesOrNo(.toggle), default: { $0.listen.address.isLoopback },
        "Whether other nodes may have private addresses, such as 192.168.1.2; for networks at home and for trials. "
            + "Default: false, but true when 'listen' is a loopback address.")

    public let location: Setting<Place?> = Setting(
        "location", example: "auto",
        .optional(
            "place", SettingValueParser.location, unless: "auto",
            or: "is not a place; write auto, a latitude and longitude such as 52.52,13.40, or a country such as DE"),
        "Where this machine stands, so that downloaders nearby are sent here: 'auto', a latitude and longitude, or the "
            + "two letters of a country. Default: auto, worked out from the node's address.")

    public let allowance: Setting<Settings.Quota> = Setting(
        "allowance", example: "10GB/month",
        .value(
            "bytes/period", SettingValueParser.quota,
            or: "is not an amount per period of at least \(Settings.quotaMinimum); write for example 10GB/month, "
                + "200GiB/week or 2GB/day, or unlimited"),
        default: { _ in Settings.Quota(limit: .gigabytes(10), period: .month) },
        change: .byCommand(
            .allowance, "Allowance", "All that this machine may send, such as 100GB/month, or unlimited."
        ) {
            $0.allowance.limit.asLimit
                + ($0.allowance.limit == BillingTerms.unlimited ? "" : "/\($0.allowance.period.rawValue)")
        },
        "How much this machine may send per 'month', 'week', 'day' or 'hour', or 'unlimited' for an unmetered server. "
            + "Amounts take decimal (GB) or binary (GiB) units. Default: 10GB/month.")

    public let share: Setting<ByteCount> = Setting(
        "share", example: "8GB",
        .value("bytes", SettingValueParser.limit, or: "is not an amount; write for example 8GB or 500MiB"),
        default: {
            $0.allowance.limit.percent(
                $0.allowance.limit == BillingTerms.unlimited ? 100 : Settings.shareDefaultPercent)
        },
        change: .byCommand(.allowance, "Share", "The part of the allowance that is for Potluck, such as 80GB.") {
            $0.share.asLimit
        },
        "How much of the allowance is for the network; the rest stays yours. Potluck never sends more than this. One "
            + "reader gets only a part of it. Default: 80 % of the allowance.")

    public let keep: Setting<ByteCount?> = Setting(
        "keep", example: "auto",
        .optional(
            "bytes", { ByteCount($0) }, unless: "auto", or: "is not an amount; write for example 2GB, 0, or auto"),
        change: .byCommand(
            .limits, "Keep", "The part of the share that is only for your own readers, such as 2GB, 0, or auto.",
            noun: "amount to keep"
        ) { $0.keep.map { NumberFormat.size($0) } ?? "auto" },
        "How much of the share is only for readers of the files posted here; the rest is lent to other members. "
            + "Default: auto, which keeps what these readers will probably take until the period ends.")

    /// When the node lends again after a pause.
    public let lend: Setting<WallTime?> = Setting(
        "lend", example: "on",
        .value(
            "on|off|time", SettingValueParser.pause, or: "is neither on, off, nor a time such as 2027-01-31T18:00:00Z"),
        change: .byCommand(
            .limits, "Lend",
            "Whether this node sends other members’ files: on, off, or from a time such as 2027-01-31T18:00:00Z.",
            noun: "choice to lend"
        ) { $0.lendingPause(at: SystemClock.wallTime).map { $0 == .latest ? "off" : $0.iso8601 } ?? "on" },
        "Whether this node sends other members' files to readers: on, off, or the time from which it does so again, such as "
            + "2027-01-31T18:00:00Z. Default: on.")

    public let daily: Setting<ByteCount?> = Setting(
        "daily", example: "500MB",
        .optional(
            "bytes", SettingValueParser.dailyAmount, unless: "unlimited",
            or: "is not an amount; write for example 500MB, or unlimited"),
        change: .byCommand(.limits, "Daily limit", "Such as 5GB, or unlimited.", noun: "daily limit") {
            $0.daily.map { NumberFormat.size($0) } ?? "unlimited"
        },
        "How much of the share may be sent in one day, from midnight to midnight in 'timeZone'. Default: unlimited.")

    public let rate: Setting<BitRate?> = Setting(
        "rate", example: "100Mbit",
        .optional(
            "bits", { BitRate($0) }, unless: "unlimited",
            or: "is not a rate; write for example 100Mbit, 800kbit or 1Gbit, or unlimited"),
        change: .byCommand(.limits, "Speed limit", "Such as 100Mbit, or unlimited.", noun: "speed limit") {
            $0.rate?.description ?? "unlimited"
        },
        "How fast this node may send, all downloads together, headers included: bits a second, such as 100Mbit. "
            + "Default: unlimited.")

    public let uplink: Setting<BitRate?> = Setting(
        "uplink", example: "40Mbit",
        .optional(
            "bits", { BitRate($0) }, unless: "auto",
            or: "is not a speed; write for example 40Mbit, 800kbit or 1Gbit, or auto"),
        change: .byReloading,
        "The most that this machine's line can send: bits a second, such as 40Mbit. The node measures its speed, and "
            + "never counts as faster than this. Default: auto.")

    public let periodStarts: Setting<PeriodStart?> = Setting(
        "periodStarts", example: "17",
        .optional(
            "day", { PeriodStart($0) }, or: "is not a day; write a number from 1 to 31, or a weekday such as Monday"),
        change: .byCommand(
            .provider, "Period starts",
            "The day on which your provider’s month begins, such as 17; a weekday for weeks.",
            noun: "first day"
        ) {
            $0.periodStarts?.description ?? ($0.allowance.period == .week ? "Monday, in UTC" : "1, in UTC")
        },
        "The day on which the provider's period begins, at midnight in 'timeZone': 1 to 31 for months (the last day in "
            + "shorter ones), or a weekday for weeks. Default: the first of the month, or Monday, in UTC.")

    public let timeZone: Setting<TimeZone> = Setting(
        "timeZone", example: "UTC",
        .value("zone", SettingValueParser.timeZone, or: "is not a time zone; write for example Europe/Berlin, or UTC"),
        default: { _ in .gmt },
        change: .byCommand(
            .provider, "Time zone",
            "For the first day, the daily limit and the dates of episodes, such as Europe/Berlin.", noun: "time zone"
        ) {
            $0.timeZone == .gmt ? "UTC" : $0.timeZone.identifier
        },
        "The time zone for 'daily' and 'periodStarts', such as Europe/Berlin. Default: UTC.")

    public let counts: Setting<BilledDirections> = Setting(
        "counts", example: "out",
        .value("out|in+out|max", SettingValueParser.directions, or: "is not a way to count; write out, in+out or max"),
        default: { _ in .out },
        change: .byCommand(
            .provider, "Provider counts", "Your provider’s price list says which.", noun: "way to count",
            choices: ["out": "What is sent", "in+out": "What is sent and received", "max": "The larger of the two"]
        ) {
            $0.counts.rawValue
        },
        "What the provider counts: 'out' for sent bytes, 'in+out' for both directions, or 'max' for the larger one. "
            + "Default: out.")

    public let accrues: Setting<Bool> = Setting(
        "accrues", example: "false", .yesOrNo(), default: { _ in false },
        change: .byCommand(
            .provider, "Granted hour by hour",
            "Your provider grants 1/672 of the month’s allowance each hour, and bills what is ahead of that.",
            noun: "accrual"
        ) { $0.accrues ? "yes" : "no" },
        "Whether the provider grants the allowance hour by hour, a month in 672 hours. Default: false.")

    public let interface: Setting<String?> = Setting(
        "interface", example: "auto",
        .optional(
            "name", SettingValueParser.interface, unless: "none",
            or: "is not a network interface; write for example eth0, up to 16 names with commas, auto, or none"),
        change: .byCommand(
            .provider, "Traffic to count",
            "With the whole machine, the node sends less when your other programs need more.",
            choices: ["none": "Only Potluck’s", "auto": "That of the whole machine"]
        ) {
            $0.interface ?? "none"
        },
        "The network interfaces that the provider meters, such as 'eth0' or '[eth0, eth1]', or 'auto' for all that lead "
            + "outside. The node then counts the whole machine, and lends less if other programs need more. Default: none."
    )

    public let notify: Setting<String?> = Setting(
        "notify", example: "https://ntfy.example.org/potluck",
        .text(
            { SettingValueParser.readerText($0).map { .some($0) } },
            or: "is neither a URL nor a command; write one line of up to \(Settings.readerTextLimit) bytes"),
        change: .byReloading,
        "Where to report each new problem of '\(program) status', and its end: the URL of a webhook or a mail server, "
            + "'mailto:' with an address, or a shell command "
            + "that reads the message from its input. Default: none.")

    public let notifyAddress: Setting<String?> = Setting(
        "notifyAddress", example: "mailto:me@example.org",
        .optionalText(
            {
                SettingValueParser.readerText($0).flatMap {
                    (try? NotificationTarget(address: $0)) == nil ? nil : $0
                }
            },
            or:
                "is not the address of a webhook or a mail server; use the setting “notify” on the server instead"
        ),
        change: .byCommand(
            .notifications, "Notifications", "The node can tell you of each new problem, and of its end."
        ) {
            $0.notifyAddress.flatMap { try? NotificationTarget($0).withoutSecrets } ?? ""
        },
        "Takes the place of 'notify' if that is not set. The website can change it, so it runs no command, and reaches no "
            + "private address, and of this machine only the ports 80 and 443. Default: none.")

    public let disk: Setting<ByteCount?> = Setting(
        "disk", example: "20GB",
        .optional("bytes", { ByteCount($0) }, or: "is not an amount; write for example 8GB or 500MiB"),
        "How much disk the copies of other people's files may fill. Default: 10 % of what is free.")

    public let memory: Setting<ByteCount?> = Setting(
        "memory", example: "256MiB",
        .optional(
            "bytes", { ByteCount($0).flatMap { $0 >= .megabytes(128) ? $0 : nil } }, unless: "auto",
            or: "is not an amount of at least 128MB; write for example 256MiB, or auto"),
        "The memory that limits how many readers this node serves at once. Default: auto, the limit of its container or "
            + "service, or three quarters of the machine's.")

    public let replicas: Setting<UInt8> = Setting(
        "replicas", example: "3",
        .value("n", { UInt8($0) }, or: "is not a number of copies; write a whole number from 0 to \(UInt8.max)"),
        default: { _ in 3 },
        change: .byCommand(.limits, "Copies", "How many other nodes hold each new file.") { "\($0.replicas)" },
        "How many copies of a file posted here the network should keep, besides this node's own. Default: 3.")

    public let torrents: Setting<Bool> = Setting(
        "torrents", example: "true", .yesOrNo(), default: { _ in true },
        "Whether this node offers public files to BitTorrent clients too, as a seed and a tracker, within the same "
            + "limits. Default: true.")

    public let crawlers: Setting<CrawlerPolicy> = Setting(
        "crawlers", example: "limit",
        .value(
            "limit|allow|refuse", { CrawlerPolicy(rawValue: $0.lowercased()) },
            or: "is no choice for crawlers; write limit, allow or refuse"),
        default: { _ in .limit },
        change: .byCommand(
            .readers, "Crawlers get", "These are the robots of search engines and AI companies.",
            noun: "rule for crawlers",
            choices: [
                "limit": "A twentieth of what is left", "allow": "As much as other readers", "refuse": "No files",
            ]
        ) { $0.crawlers.rawValue },
        "What known crawlers get of your files: with 'limit', a twentieth of what is left, with 'allow', as much as other readers, "
            + "and with 'refuse', nothing. Other nodes never serve them for you. Default: limit.")

    public let isOpen: Setting<Bool> = Setting(
        "open", example: "false", .yesOrNo(.toggle), default: { _ in false },
        "Whether anybody may join this network without an invite. Only the founder's setting counts, for all members. "
            + "Default: false.")

    public let admitsNewcomers: Setting<Bool> = Setting(
        "admitNewcomers", example: "true", .yesOrNo(), default: { _ in true },
        "Whether others may join the network through this node: with its invites, or without one if the network is "
            + "open. Default: true.")

    public let followsBans: Setting<Bool> = Setting(
        "followBans", example: "true", .yesOrNo(), default: { _ in true },
        "Whether this node excludes the members that the founder of the network or its deputies have banned. Members "
            + "that you ban with '\(program) ban' are always excluded. Default: true.")

    public let pulse: Setting<Duration?> = Setting(
        "pulse", example: "auto",
        .optional(
            "duration", SettingValueParser.pulse, unless: "auto",
            or: "is not a time from 1s to 600s; write for example 1s or 2m, or auto"),
        "How often this node tells its neighbours that it is alive: 'auto', or a fixed time from 1s to 600s, for "
            + "tests. Default: auto.")

    public let geo: Setting<String?> = Setting(
        "geo", example: "auto", .path(of: "a *.mmdb file or of a folder, or auto"),
        "The database that tells where an address is: 'auto', a MaxMind file (*.mmdb), or a folder with the tables of "
            + "Debian's tor-geoipdb. Default: auto, which looks in the data directory and the usual folders.")

    public let trustedProxies: Setting<[AddressRange]> = Setting(
        "trustedProxies", example: "10.0.0.0/8",
        .list(
            "cidr", { AddressRange($0) },
            or: "is not an address or a block of addresses; write for example 192.0.2.1 or 10.0.0.0/8"),
        default: { _ in [] },
        "Your proxies in front of this node, as addresses or blocks; their headers X-Forwarded-For and Forwarded are "
            + "trusted. Default: proxies on this machine and in private networks, unless you name any.")

    public let accept: Setting<HoldingPolicy> = Setting(
        "accept", example: "{largest: 2GB, types: [video/, application/pdf], publisherShare: 20 %}",
        .parts(NestedSettingReader.accepted), default: { _ in HoldingPolicy() },
        "Which files this node takes copies of. Each part may be omitted. 'publishers' allows only the files "
            + "of these nodes, by their full IDs. 'types' allows only these media types, such as video/ or "
            + "application/pdf, and 'largest' only files up to this size. 'publisherShare' says how much of 'disk' "
            + "the files of one publisher may fill; a single file may be larger. Default: all files, and "
            + "\(HoldingPolicy.publisherPercentDefault) % for one publisher, which may borrow the space that no "
            + "other one needs.")

    public let deny: Setting<HoldingPolicy> = Setting(
        "deny", example: "{publishers: [\(someNode)]}", .parts(NestedSettingReader.denied),
        default: { _ in HoldingPolicy() },
        "Which files this node never takes copies of. 'publishers': files of these nodes, by their full IDs. 'types': "
            + "files of these media types. Default: none.")

    public let lists: Setting<[String: [NodeID]]> = Setting(
        "lists", example: "{friends: [\(someNode)]}", .parts(NestedSettingReader.lists), default: { _ in [:] },
        change: .byReloading,
        "Named lists of nodes: with '\(program) post --to friends', only the nodes on the list 'friends' get copies. A "
            + "list has at most \(PermittedHolders.namedLimit) nodes, by their full IDs, which '\(program) peers "
            + "--json' shows. Default: none.")

    public let sources: Setting<[String: Source]> = Setting(
        "sources", example: "{downloads: {folder: /var/www/downloads}, blog: {url: 'https://blog.example/uploads/'}}",
        .parts(NestedSettingReader.sources), default: { _ in [:] }, change: .byReloading,
        "Existing files that the network serves at /<name>/<path>; '\(program) source add' writes this. Each "
            + "source has a 'folder' of this machine, the 'url' of a folder on a website, or a bucket as 's3', with "
            + "the other parts of 'store'. Of a website or a bucket, the node keeps as much on its disk as 'cache' "
            + "allows, or 2GB. 'index: false' turns off the pages that list a folder's files. 'embed' names the "
            + "only other sites that may use the files, and 'lifetime' says how long browsers may keep them. "
            + "'live: true' is for live streams in the format HLS. 'outside-check: false' lets old links get copies "
            + "although no member has tried them. Three "
            + "parts are only for a 'url': 'cookies: ignore' shares files although they come with a cookie, "
            + "'follow' names the hosts to which the website may redirect, and 'query: true' says that a link with "
            + "another query is another file. Default: none.")

    public let store: Setting<BucketSettings?> = Setting(
        "store", example: "{s3: 's3://radio/potluck/', endpoint: 'https://s3.example', region: garage}",
        .parts(NestedSettingReader.store), change: .byReloading,
        "An S3 bucket that keeps the files posted here. The disk then has only as much of them as 'cache' "
            + "allows, or 2GB. 'keys' names a file with the bucket's keys, which the node otherwise takes from the "
            + "AWS_ variables. Write 'free: true' if your provider does not bill traffic with the bucket. 'keep' "
            + "says how long an object stays in the bucket after the node last needed it, or 30d. Default: the "
            + "files are on the disk."
    )

    public let log: Setting<Logger.Level> = Setting(
        "log", example: "info",
        .value(
            "level", { Logger.Level(rawValue: $0.lowercased()) },
            or: "is not a level; write trace, debug, info, notice, warning, error or critical"),
        default: { _ in .info },
        "How much to write to the log: trace, debug, info, notice, warning, error or critical. Default: info.")

    public let accessLog: Setting<String?> = Setting(
        "accessLog", example: "access.log", .path(of: "a file, such as access.log"),
        "A file that gets a line for each response to a reader, in the combined format of Apache and nginx, with "
            + "shortened addresses. Programs such as GoAccess make statistics of it. Default: none.")

    public let metrics: Setting<Endpoint?> = Setting(
        "metrics", example: "127.0.0.1:9180",
        .optional(
            "ip:port", { SettingValueParser.listen($0).flatMap { $0.address.isLoopback ? $0 : nil } },
            or: "is not a port of this machine only; write for example 127.0.0.1:9180"),
        "A port of this machine only, at which Prometheus finds /metrics. Default: none; metrics are also on the "
            + "socket node.sock in the data directory.")
}

extension ByteCount {
    public var asLimit: String { self == BillingTerms.unlimited ? "unlimited" : NumberFormat.size(self) }
}
