import Catalogue
import Foundation
import Primitives
import Testing

@testable import NodeSettings

private let family = "\u{1F468}\u{200D}\u{1F469}\u{200D}\u{1F467}"

private func settings(_ yaml: String) throws(SettingsError) -> Settings {
    let file = try SettingsFile(yaml: yaml, path: "/data/node.yaml")
    return try Settings(SettingsLayers(overrides: [:], environment: [:], file: file), data: "/data")
}

private func complaint(_ yaml: String) -> String? {
    do throws(SettingsError) {
        _ = try settings(yaml)
        return nil
    } catch {
        return error.description
    }
}

/// Settings as editors save them, and as people type and paste them.
@Suite struct TextFileDecoderTests {
    private static let yaml = "name: Küche \(family)\nreplicas: 5\n# and a remark\nallowance: 20GB/week\n"

    private static func bytes(_ text: String, _ encoding: String.Encoding, mark: [UInt8] = []) throws -> Data {
        Data(mark) + (try #require(text.data(using: encoding)))
    }

    @Test(arguments: ["\n", "\r\n", "\r"])
    func `every encoding of Unicode is read`(lineEnd: String) throws {
        let text = Self.yaml.replacing("\n", with: lineEnd)
        let files = [
            try Self.bytes(text, .utf8), try Self.bytes(text, .utf8, mark: [0xEF, 0xBB, 0xBF]),
            try Self.bytes(text, .utf16LittleEndian), try Self.bytes(text, .utf16BigEndian),
            try Self.bytes(text, .utf16LittleEndian, mark: [0xFF, 0xFE]),
            try Self.bytes(text, .utf16BigEndian, mark: [0xFE, 0xFF]),
            try Self.bytes(text, .utf32LittleEndian, mark: [0xFF, 0xFE, 0, 0]),
            try Self.bytes(text, .utf32BigEndian, mark: [0, 0, 0xFE, 0xFF]),
            try Self.bytes(text, .utf32LittleEndian), try Self.bytes(text, .utf32BigEndian),
        ]
        for (index, file) in files.enumerated() {
            let settings = try settings(TextFileReader.read(file))
            #expect(settings.name == "Küche \(family)", "file \(index)")
            #expect(settings.replicas == 5)
            #expect(settings.allowance == Settings.Quota(limit: .gigabytes(20), period: .week))
        }
    }

    @Test func `text in another alphabet is told from UTF-16`() throws {
        for name in ["日本語の名前", "Кухня"] {
            for encoding in [String.Encoding.utf16LittleEndian, .utf16BigEndian] {
                #expect(try settings(TextFileReader.read(Self.bytes("name: \(name)\n", encoding))).name == name)
            }
        }
        #expect(try TextFileReader.read(Data()) == "")
        #expect(throws: UnknownEncoding(line: 1)) { try TextFileReader.read(Data([0xFF, 0xFE, 0, 0xD8])) }
    }

    @Test(arguments: [
        "\u{FEFF}allowance: 20GB/week", "allowance:\u{A0}20GB/week", "allowance:\u{3000}20GB/week\u{A0}",
        "allowance\u{A0}: 20\u{202F}GB / week", "allowance: 20\u{2009}GB/week\u{A0}# a remark", "allowance：20GB/week",
        "ａｌｌｏｗａｎｃｅ: ２０ＧＢ／ｗｅｅｋ", "allowance: “20GB/week”", "allowance: 20\u{200B}GB/week\u{200B}",
        "allow\u{AD}ance: 20GB/week", "\u{200E}allowance: 20GB/week", "allowance: 20GB\u{2215}week",
        "replicas: 3\r\n\u{FEFF}allowance: 20GB/week\r\n", "allowance:\u{A0}\"20GB/week\"\u{A0}",
    ])
    func `what is not seen changes nothing`(yaml: String) throws {
        #expect(try settings(yaml).allowance == Settings.Quota(limit: .gigabytes(20), period: .week))
    }

    @Test func `indentation and lists may have other spaces too`() throws {
        let node = String(repeating: "a", count: 52)
        let yaml = """
            accept:
            \u{A0}\u{A0}largest: 2\u{A0}GB
            \u{A0} publisherShare: 20\u{202F}％
            trustedProxies:
            -\u{A0}10.0.0.0/8
            -\u{3000}“192.0.2.1”
            lists: {“friends”:\u{A0}[\(node),\u{A0}\u{200B}\(node)]}
            """
        let settings = try settings(yaml)
        #expect(settings.policy.longestFile == .gigabytes(2))
        #expect(settings.policy.publisherPercent == 20)
        #expect(settings.trustedProxies.map(\.description) == ["10.0.0.0/8", "192.0.2.1/32"])
        #expect(settings.lists["friends"]?.count == 2)
    }

    @Test(arguments: [
        (family, family), ("“my kitchen”", "my kitchen"), ("Café\u{A0}Central\u{A0}", "Café\u{A0}Central"),
        ("❤\u{FE0F}", "❤\u{FE0F}"), ("می\u{200C}خواهم", "می\u{200C}خواهم"), ("ＡＢＣ", "ＡＢＣ"), ("a–b", "a–b"),
    ])
    func `names keep every character that is seen`(written: String, name: String) throws {
        #expect(try settings("name: \(written)").name == name)
        // The file that `node init` writes reads back the same.
        let overrides = ["name": written]
        #expect(try settings(Settings.file(overrides: overrides)).name == name)
    }

    @Test(arguments: [
        (
            "\n\nname: ki\u{200B}tchen",
            "/data/node.yaml:3: name: “ki\u{200B}tchen”, with U+200B, a zero-width space, in it, cannot be a name; write"
        ),
        (
            "name: a\n\nlog: \u{7}",
            "/data/node.yaml:3: U+0007, a control character, is not allowed in settings; remove it."
        ),
        (
            "name: a\nlisten\u{200B}-\u{200B}a",
            "/data/node.yaml:3: this is not YAML (could not find expected ':'; there is U+200B, a zero-width space, in line 2)"
        ),
    ])
    func `what cannot be read is named`(yaml: String, start: String) throws {
        let sentence = try #require(complaint(yaml))
        #expect(sentence.hasPrefix(start), "\(sentence)")
        #expect(sentence.contains("U+"), "\(sentence)")
    }
}
