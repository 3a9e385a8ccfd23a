import Catalogue
import Foundation
import Primitives

extension Settings {
    /// The names of the settings. The raw value is the key in `node.yaml`.
    public enum Key: String, CaseIterable, Sendable {
        case name
        case contact
        case notice
        case listen
        case url
        case advertise
        case domain
        case networkName
        case tlsCertificate
        case tlsKey
        case tlsAuthority
        case tls
        case acme
        case isPrivate = "private"
        case location
        case allowance
        case share
        case keep
        case daily
        case rate
        case timeZone
        case disk
        case replicas
        case isOpen = "open"
        case admitNewcomers
        case followBans
        case pulse
        case geo
        case trustedProxies
        case accept
        case deny
        case lists
        case log
        case accessLog
        case metrics

        /// The setting's flag, such as `"--trusted-proxies"`. Settings with several parts have no flag.
        public var flag: String {
            "--" + words.joined(separator: "-")
        }

        /// The setting's variable, such as `"NODE_TRUSTED_PROXIES"`.
        public var environmentVariable: String {
            "NODE_" + words.joined(separator: "_").uppercased()
        }

        /// Whether the setting takes several values: a list in `node.yaml`, or values separated by commas in a flag or
        /// variable.
        var isList: Bool { self == .trustedProxies }

        /// Whether the value is a text for people or a path, which may contain any characters. In other values,
        /// look-alike characters are replaced with their ASCII equivalents.
        var isFreeText: Bool { [.name, .contact, .notice].contains(self) || isPath }

        /// Whether the value is the path of a file or folder. A relative path in `node.yaml` starts from the data
        /// directory. Any other relative path starts from the working directory.
        var isPath: Bool { [.geo, .tlsCertificate, .tlsKey, .tlsAuthority, .accessLog].contains(self) }

        /// Whether the setting exists only in `node.yaml`, with neither a flag nor a variable.
        var isInFileOnly: Bool { nested != nil }

        /// The settings with several parts.
        enum Nested: String {
            case accept, deny, lists, tls, acme
        }

        /// The key as a `Nested`; nil if its setting has one value or a list of values.
        var nested: Nested? { Nested(rawValue: rawValue) }

        /// The words of the camel-case raw value, in lower case.
        private var words: [String] {
            rawValue.reduce(into: [""]) { words, character in
                if character.isUppercase { words.append("") }
                words[words.count - 1] += character.lowercased()
            }
        }
    }
}

extension Settings.Key {
    /// What the setting does, and its default, for somebody who does not know Potluck.
    public var explanation: String {
        switch self {
        case .name:
            "This node's name, as other operators see it; up to 64 bytes. Default: the name of this machine."
        case .contact:
            "How readers can reach you, for example to complain about a file: an e-mail address, a URL or a short text, "
                + "up to 1,000 bytes. It is on this node's web page, and in the errors that readers get. Default: none."
        case .notice:
            "The legal notice that many countries require of a publisher, such as a name and an address: a text or a "
                + "URL, up to 1,000 bytes. It appears in the same places as 'contact'. Default: none."
        case .listen:
            "The IP address and port for downloads (TCP) and for the other nodes (TCP and UDP). Use 0.0.0.0 for every "
                + "IPv4 address of this machine, or [::] for IPv6 too. Behind a web server on this machine, use 127.0.0.1: "
                + "this limits only TCP, and UDP still arrives on every address. Default: [::]:8080."
        case .url:
            "The URL at which downloaders and other nodes reach this node; set it if the node is behind a proxy or a "
                + "forwarded port. Default: the address in 'listen', or this machine's own if 'listen' is 0.0.0.0 or "
                + "[::]."
        case .advertise:
            "Where other nodes send datagrams (UDP), if that is not the host of 'url' and the port of 'listen'."
        case .domain:
            "A host name that leads to this machine, for links that begin with https. The node obtains a certificate for "
                + "it by itself; port 80 or 443 of this machine has to be free, or a web server there has to forward "
                + "/.well-known/acme-challenge/ to this node. Default: a certificate for this machine's public address."
        case .networkName:
            "A host name whose DNS records list several nodes of your network, such as cdn.friends.example. Links begin "
                + "with it, and go on working when one of these nodes is gone. Set it on each of these nodes, which then "
                + "listen on ports 80 and 443 too. Default: none; links name only this node."
        case .tlsCertificate:
            "A certificate that you already have, such as certbot's fullchain.pem. It is read again when it changes. "
                + "Default: none."
        case .tlsKey: "The private key for 'tlsCertificate', such as certbot's privkey.pem. Default: none."
        case .tlsAuthority:
            "A PEM file with certificate authorities that this node trusts besides the system's, for networks with an "
                + "authority of their own. Default: none."
        case .tls:
            "Another way to write 'tlsCertificate', 'tlsKey' and 'tlsAuthority'. Default: none."
        case .acme:
            "The certificate authority to ask for certificates. Each part may be omitted. 'directory': its ACME "
                + "directory. 'email': where it can reach you. 'agree': false to ask for no certificate. Default: Let's "
                + "Encrypt, whose terms of service you accept by running the node."
        case .isPrivate:
            "Whether other nodes may have private addresses, such as 192.168.1.2; for networks at home and for trials. "
                + "Default: false, but true when 'listen' is a loopback address."
        case .location:
            "Where this machine stands, so that downloaders nearby are sent here: 'auto', a latitude and longitude, or "
                + "the two letters of a country. Default: auto, worked out from the node's address."
        case .allowance:
            "How much this machine may send per 'month', 'week', 'day' or 'hour' (in UTC; weeks begin on Monday). "
                + "Amounts take decimal (GB) or binary (GiB) units. Default: 10GB/month."
        case .share:
            "How much of the allowance is for the network; the rest stays yours. Potluck never sends more than this. "
                + "One reader gets at most a quarter of what is left, or the same file twice if that is more. Default: "
                + "80 % of the allowance."
        case .keep:
            "How much of the share is only for readers of the files posted here; the rest is lent to other members. "
                + "Default: auto, which keeps what these readers will probably take until the period ends."
        case .daily:
            "How much of the share may be sent in one day, from midnight to midnight in 'timeZone'. Default: unlimited."
        case .rate:
            "How fast this node may send, all downloads together, headers included: bits a second, such as 100Mbit. "
                + "Default: unlimited."
        case .timeZone:
            "The time zone in which the days of 'daily' begin at midnight, such as Europe/Berlin. Default: UTC."
        case .disk:
            "How much disk the copies of other people's files may fill. Default: 10 % of what is free."
        case .replicas:
            "How many copies of a file posted here the network should keep, besides this node's own. Default: 3."
        case .isOpen:
            "Whether anybody may join this network without an invite. Only the founder's setting counts, for all "
                + "members. Default: false."
        case .admitNewcomers:
            "Whether others may join the network through this node: with its invites, or without one if the network is "
                + "open. Default: true."
        case .followBans:
            "Whether this node excludes the members that the founder of the network or its deputies have banned. Members "
                + "that you ban with '\(program) ban' are always excluded. Default: true."
        case .pulse:
            "How often this node tells its neighbours that it is alive: 'auto', or a fixed time from 1s to 600s, for "
                + "tests. Default: auto."
        case .geo:
            "The database that tells where an address is: 'auto', a MaxMind file (*.mmdb), or a folder with the tables "
                + "of Debian's tor-geoipdb. Default: auto, which looks in the data directory and the usual folders."
        case .trustedProxies:
            "Your proxies in front of this node, as addresses or blocks; their headers X-Forwarded-For and Forwarded "
                + "are trusted. Default: proxies on this machine and in private networks, unless you name any."
        case .accept:
            "Which files this node takes copies of. Each part may be omitted. 'publishers': only files of these nodes, "
                + "by their full IDs. 'types': only these media types, such as video/ or application/pdf. 'largest': "
                + "only files up to this size. 'publisherShare': how much of 'disk' the files of one publisher may "
                + "fill; a single file may be larger. Default: all files, and \(HoldingPolicy.publisherPercentDefault) % for "
                + "one publisher, which may borrow the space that no other one needs."
        case .deny:
            "Which files this node never takes copies of. 'publishers': files of these nodes, by their full IDs. "
                + "'types': files of these media types. Default: none."
        case .lists:
            "Named lists of nodes: with '\(program) post --to friends', only the nodes on the list 'friends' get copies. A "
                + "list has at most \(PermittedHolders.namedLimit) nodes, by their full IDs, which '\(program) peers --json' "
                + "shows. Default: none."
        case .log:
            "How much to write to the log: trace, debug, info, notice, warning, error or critical. Default: info."
        case .accessLog:
            "A file that gets a line for each response to a reader, in the combined format of Apache and nginx, with "
                + "shortened addresses. Programs such as GoAccess make statistics of it. Default: none."
        case .metrics:
            "A port of this machine only, at which Prometheus finds /metrics. Default: none; metrics are also on the socket "
                + "node.sock in the data directory."
        }
    }

    private static let someNode = String(repeating: "a", count: 52)

    /// An example of a value; for most settings, the default.
    public var example: String {
        switch self {
        case .name: "kitchen"
        case .contact: "you@example.org"
        case .notice: "https://example.org/legal-notice"
        case .listen: "[::]:8080"
        case .url: "http://potluck.example.org:8080"
        case .advertise: "potluck.example.org:8080"
        case .domain: "potluck.example.org"
        case .networkName: "cdn.friends.example"
        case .tlsCertificate: "/etc/letsencrypt/live/potluck.example.org/fullchain.pem"
        case .tlsKey: "/etc/letsencrypt/live/potluck.example.org/privkey.pem"
        case .tlsAuthority: "/etc/ssl/our-authority.pem"
        case .tls: "{certificate: fullchain.pem, key: privkey.pem}"
        case .acme: "{directory: 'https://acme-v02.api.letsencrypt.org/directory', email: you@example.org}"
        case .isPrivate: "false"
        case .location: "auto"
        case .allowance: "10GB/month"
        case .share: "8GB"
        case .keep: "auto"
        case .daily: "500MB"
        case .rate: "100Mbit"
        case .timeZone: "UTC"
        case .disk: "20GB"
        case .replicas: "3"
        case .isOpen: "false"
        case .admitNewcomers, .followBans: "true"
        case .pulse: "auto"
        case .geo: "auto"
        case .trustedProxies: "10.0.0.0/8"
        case .accept: "{largest: 2GB, types: [video/, application/pdf], publisherShare: 20 %}"
        case .deny: "{publishers: [\(Self.someNode)]}"
        case .lists: "{friends: [\(Self.someNode)]}"
        case .log: "info"
        case .accessLog: "access.log"
        case .metrics: "127.0.0.1:9180"
        }
    }

    /// The text that follows an invalid value in an error message.
    var complaint: String {
        switch self {
        case .name:
            "cannot be a name; write 1 to \(Settings.nameLimit) bytes of text on one line"
        case .contact, .notice:
            "cannot be shown to readers; write 1 to \(Settings.readerTextLimit) bytes of text on one line"
        case .listen:
            "is not an IP address with a port; write for example 0.0.0.0:8080, 127.0.0.1:8080 or [::]:8080"
        case .url:
            "is not the address of a node; write for example http://potluck.example.org:8080, without a path"
        case .advertise:
            "is not a host with a port; write for example potluck.example.org:8080"
        case .domain, .networkName:
            "is not a host name; write for example \(example), without http:// and port"
        case .tlsCertificate, .tlsKey, .tlsAuthority:
            "is not a path; write the path of a PEM file"
        case .accessLog:
            "is not a path; write the path of a file, such as access.log"
        case .isPrivate, .isOpen, .admitNewcomers, .followBans:
            "is neither yes nor no; write true or false"
        case .location:
            "is not a place; write auto, a latitude and longitude such as 52.52,13.40, or a country such as DE"
        case .allowance:
            "is not an amount per period of at least \(Settings.quotaMinimum); write for example 10GB/month, "
                + "200GiB/week or 2GB/day"
        case .share, .disk:
            "is not an amount; write for example 8GB or 500MiB"
        case .keep:
            "is not an amount; write for example 2GB, 0, or auto"
        case .daily:
            "is not an amount; write for example 500MB, or unlimited"
        case .rate:
            "is not a rate; write for example 100Mbit, 800kbit or 1Gbit, or unlimited"
        case .timeZone:
            "is not a time zone; write for example Europe/Berlin, or UTC"
        case .replicas:
            "is not a number of copies; write a whole number from 0 to \(UInt8.max)"
        case .pulse:
            "is not a time from 1s to 600s; write for example 1s or 2m, or auto"
        case .geo:
            "is not a path; write the path of a *.mmdb file or of a folder, or auto"
        case .trustedProxies:
            "is not an address or a block of addresses; write for example 192.0.2.1 or 10.0.0.0/8"
        case .accept, .deny, .tls, .acme:
            "is not valid here; write for example “\(line(example))”"
        case .lists:
            "is not a node; write its full ID, as `\(program) peers --json` shows it"
        case .log:
            "is not a level; write trace, debug, info, notice, warning, error or critical"
        case .metrics:
            "is not a port of this machine only; write for example 127.0.0.1:9180"
        }
    }
}

extension Settings.Key {
    /// The line for `node.yaml`, such as `"name: kitchen"`. YAML reads the value back as the same text. A list is in
    /// brackets.
    func line(_ value: String) -> String {
        guard !isInFileOnly else { return "\(rawValue): \(value)" }
        guard isList else { return "\(rawValue): \(Self.scalar(value))" }
        let items = value.split(separator: ",").map { Self.quoted($0.trimmingCharacters(in: .whitespaces)) }
        return "\(rawValue): [\(items.joined(separator: ", "))]"
    }

    /// Whether a line of YAML gives this setting a value.
    func isSet(in line: some StringProtocol) -> Bool {
        line.hasPrefix(rawValue) && line.dropFirst(rawValue.count).drop { $0 == " " }.first == ":"
    }

    /// The text as a YAML value. It gets quotes if a character in it may have a meaning in YAML.
    private static func scalar(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
                || ".,/_:".utf8.contains(byte)
        }
        let isSafe = text.first?.isLetter == true || text.first?.isNumber == true
        return isPlain && isSafe && !text.hasSuffix(":") && text.lowercased() != "null" ? text : quoted(text)
    }

    private static func quoted(_ text: String) -> String {
        var quoted = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": quoted += "\\\(scalar)"
            case "\u{0}"..<" ", "\u{7F}"..<"\u{A0}":
                let digits = String(scalar.value, radix: 16)
                quoted += "\\x" + (digits.count == 1 ? "0" : "") + digits
            // An invisible character is escaped, since it could otherwise be read as part of the file's structure.
            case _ where scalar.isInvisible && !scalar.isJoining && scalar != " ":
                let digits = String(scalar.value, radix: 16)
                quoted += "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
            default: quoted.unicodeScalars.append(scalar)
            }
        }
        return quoted + "\""
    }
}
