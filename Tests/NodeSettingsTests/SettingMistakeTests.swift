import Allowance
import Catalogue
import Foundation
import Logging
import Primitives
import Testing

@testable import NodeSettings

@Suite struct `Settings that cannot be` {
    @Test(arguments: [
        ("name", ""), ("name", String(repeating: "x", count: 65)), ("name", "a\tb"),
        ("contact", String(repeating: "x", count: 1001)), ("notice", String(repeating: "ä", count: 501)),
        ("notice", "a\nb"),
        ("listen", "8080"), ("listen", "localhost:8080"), ("listen", "0.0.0.0:0"), ("listen", "0.0.0.0:99999"),
        ("url", "example.org"), ("url", "ftp://example.org"), ("url", "http://example.org/path"),
        ("url", "http://user@example.org"), ("url", "http://"), ("url", "http://example.org:0"),
        ("url", "http://1.2.3"), ("advertise", "example.org"), ("advertise", "::1:80"), ("private", "maybe"),
        ("location", "Berlin"), ("location", "91,0"), ("location", "1,2,3"), ("location", "D1"), ("location", "XX"),
        ("allowance", "1,000GB"), ("allowance", "10GB/fortnight"), ("allowance", "0/month"), ("allowance", "/month"),
        ("allowance", "-5GB/month"), ("allowance", "99999999PB/month"), ("share", "80%"), ("share", "0"),
        ("share", "ten"), ("disk", "-1"), ("disk", "much"), ("replicas", "-1"), ("replicas", "256"),
        ("replicas", "2.5"), ("open", "1"), ("pulse", "1"), ("pulse", "0.5s"), ("pulse", "11m"), ("pulse", "nan s"),
        ("pulse", "9999999999999999h"), ("trustedProxies", "10.0.0.0/33"), ("trustedProxies", "10.0.0.0/8,proxy"),
        ("trustedProxies", "10.0.0.0/"), ("log", "loud"),
    ])
    func `are refused in one sentence that names their place`(name: String, text: String) throws {
        let key = try #require(Settings.Key(rawValue: name))
        let fromFlag = try #require(settingsComplaint([name: text]))
        #expect(fromFlag.hasPrefix("\(key.flag): “"))
        let fromFile = try #require(settingsComplaint(yaml: "# one\n\n" + key.line(text)))
        #expect(fromFile.hasPrefix("/data/node.yaml:3: \(name): "))
        if !text.isEmpty {
            let fromEnvironment = try #require(settingsComplaint(environment: [key.environmentVariable: text]))
            #expect(fromEnvironment.hasPrefix("\(key.environmentVariable): “"))
        }
        for sentence in [fromFlag, fromFile] {
            #expect(sentence.hasSuffix(".") && !sentence.contains("\n"))
            #expect(sentence.contains("write"))
        }
    }

    @Test(arguments: [
        (
            "name: a\nalowance: 5GB/month",
            "/data/node.yaml:2: there is no setting “alowance”; did you mean “allowance”?"
        ),
        (
            "name: a\nname: b",
            "/data/node.yaml:2: “name” is here twice; keep one of them."
        ),
        ("just a sentence", "/data/node.yaml:1: write one setting per line, such as “name: kitchen”."),
        ("- name\n- listen", "/data/node.yaml:1: write one setting per line, such as “name: kitchen”."),
        (
            "\nname:\n  first: a",
            "/data/node.yaml:2: name: this takes one value; write for example “name: kitchen”."
        ),
        ("name: [a, b]", "/data/node.yaml:1: name: this takes one value; write for example “name: kitchen”."),
        ("disk:\n", "/data/node.yaml:1: disk: a value is missing; write for example “disk: 20GB”."),
        ("disk: ~", "/data/node.yaml:1: disk: a value is missing; write for example “disk: 20GB”."),
        (
            "trustedProxies: [[10.0.0.1]]",
            "/data/node.yaml:1: trustedProxies: every item of the list must be a single value; "
                + "write “trustedProxies: [\"10.0.0.0/8\"]”."
        ),
        ("[a]: b", "/data/node.yaml:1: a key is one word; see the comments that “node init” writes."),
    ])
    func `are refused with the line of the file`(yaml: String, expected: String) {
        #expect(settingsComplaint(yaml: yaml) == expected)
    }

    @Test func `name a certificate in one line or in several`() throws {
        let expected = Settings.CertificateFiles(certificate: "/data/a.pem", key: "/b/a.key")
        #expect(try readSettings(yaml: "tls: {certificate: a.pem, key: /b/a.key}").tls == expected)
        #expect(try readSettings(yaml: "tls:\n  certificate: a.pem\n  key: /b/a.key\n").tls == expected)
        #expect(try readSettings(yaml: "tlsCertificate: a.pem\ntlsKey: /b/a.key").tls == expected)
        #expect(
            settingsComplaint(yaml: "tlsCertificate: a.pem")
                == "/data/node.yaml:1: tlsCertificate: a certificate needs its private key; set tlsKey too.")
        #expect(
            settingsComplaint(yaml: "tlsKey: a.key\ntls: {key: b.key}")
                == "/data/node.yaml:2: “tlsKey” is here twice; keep one of them.")
    }

    @Test func `name a certificate authority`() throws {
        let settings = try readSettings(
            yaml: "acme: {directory: 'https://acme.example/dir', email: a@example.org, agree: no}")
        #expect(
            settings.acme
                == Settings.AuthoritySettings(
                    directory: "https://acme.example/dir", email: "a@example.org", isAgreed: false))
        #expect(
            settingsComplaint(yaml: "acme: {directory: acme.example}")
                == "/data/node.yaml:1: acme: “acme.example” is not the URL of an ACME directory.")
    }

    @Test(arguments: ["http://a.example", "a", "a..b", "192.0.2.1", "a_b.example", "a.example:80"])
    func `include domains that are none`(text: String) {
        #expect(settingsComplaint(["domain": text])?.contains("is not a host name; write for example") == true)
        #expect(settingsComplaint(["networkName": text])?.contains("write for example cdn.friends.example") == true)
    }

    @Test func `include a network's name that is the node's own`() {
        let sentence = settingsComplaint(["domain": "a.example", "networkName": "A.example"])
        #expect(sentence?.contains("a.example is this node's own name already") == true)
        #expect(settingsComplaint(["url": "http://a.example", "networkName": "a.example"]) != nil)
    }

    @Test(arguments: ["provider", "interfaces", "networkNames"])
    func `include what only later versions know`(key: String) throws {
        let sentence = try #require(settingsComplaint(yaml: "name: a\n\(key): x"))
        #expect(sentence.hasPrefix("/data/node.yaml:2: there is no setting “\(key)”; "))
    }

    @Test(arguments: ["name: \"a", "name: a\n\tlisten: b", "{", "name: a: b", "%x"])
    func `include text that is not YAML`(text: String) throws {
        let sentence = try #require(settingsComplaint(yaml: text))
        #expect(sentence.hasPrefix("/data/node.yaml:"))
        #expect(sentence.contains("not YAML") && !sentence.contains("\n"))
    }

    @Test
    func `include a share above the allowance, wherever the two stand`() {
        #expect(
            settingsComplaint(["share": "9GB"], yaml: "allowance: 8GB/month")
                == "--share: a share of 9.00 GB is more than the allowance of 8.00 GB per month; "
                + "lower the share or raise the allowance.")
        #expect(
            settingsComplaint(["allowance": "8GB/month"], yaml: "\nshare: 9GB")?.hasPrefix("/data/node.yaml:2: share")
                == true)
        #expect(settingsComplaint(["share": "8GB", "allowance": "8GB/day"]) == nil)
    }

    @Test(arguments: ["http://127.0.0.1:8080", "http://192.168.1.2", "http://[fd00::1]:8080", "http://0.0.0.0:80"])
    func `include addresses that nobody outside can use`(url: String) {
        #expect(settingsComplaint(["url": url])?.hasPrefix("--url: nodes elsewhere cannot use ") == true)
        #expect(
            settingsComplaint(yaml: "\nurl: \"\(url)\"")?.hasPrefix("/data/node.yaml:2: url: nodes elsewhere") == true)
        #expect(settingsComplaint(["url": url, "private": "true"]) == nil)
        #expect(settingsComplaint(["listen": "10.1.2.3:8080"])?.hasPrefix("--listen: nodes elsewhere") == true)
    }

    @Test
    func `are quoted on one line that no terminal stumbles over`() throws {
        for text in ["a\tb", "a\u{7}b", "a\r\nb", "a\u{85}b", "a\u{2028}b", "a\u{202E}b"] {
            let sentence = try #require(settingsComplaint(["location": text]))
            #expect(sentence.isPrintable, "\(sentence.debugDescription)")
        }
        let accents = "a" + String(repeating: "\u{301}", count: 100_000)
        #expect(try #require(settingsComplaint(["location": accents])).utf8.count < 1000)
    }

    @Test(arguments: ["a\u{85}b", "a\u{2028}b", "a\u{202E}b", "a\tb"])
    func `are no name where other nodes would refuse the card`(name: String) {
        #expect(settingsComplaint(["name": name]) != nil)
    }

    @Test
    func `include more proxies than anybody has`() {
        let many = Array(repeating: "10.0.0.1", count: Settings.listLimit + 1)
        #expect(settingsComplaint(["trustedProxies": many.joined(separator: ",")])?.contains("too long") == true)
        #expect(settingsComplaint(["trustedProxies": many.dropLast().joined(separator: ",")]) == nil)
    }
}

struct MisspeltVariableTests {
    @Test func `a misspelt variable is named, and those of other programs are not`() throws {
        let environment = ["NODE_ALLOWENCE": "1GB", "NODE_ENV": "x", "NODE_PATH": "x", "NODE_NAME": "anna"]
        #expect(
            try readSettings(environment: environment).warnings == [
                "The variable NODE_ALLOWENCE has no effect; did you mean NODE_ALLOWANCE?"
            ])
    }
}
