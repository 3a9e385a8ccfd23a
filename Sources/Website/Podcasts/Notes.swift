import Drawing
import Foundation
import Primitives
import XMLTree

/// A description as safe HTML. It is stored as it was typed: as text, or as HTML. The result is written anew from allowed
/// elements and attributes, so it is safe however the input was parsed.
struct Notes {
    private static let blocks = names(
        "p div ul ol li dl dt dd blockquote pre h1 h2 h3 h4 h5 h6 table tr br hr figure figcaption")
    private static let kept = blocks.union(
        names(
            "a img b i u s em strong code kbd sub sup del ins mark q cite small "
                + " span bdi bdo ruby rt rp caption thead tbody tfoot td th"))
    /// These are left out with their content.
    private static let dropped = names(
        "script style iframe object svg audio video input select textarea template title")
    /// Of the others, only the content stays.
    private static let known = kept.union(dropped).union(
        names(
            "html head body meta link font center section article header footer aside main nav "
                + "abbr acronym address big tt strike time wbr nobr details summary picture source "
                + "embed form label button noscript col colgroup o:p"))

    private(set) var html = Markup()
    /// What is left out.
    private(set) var omitted: Set<String> = []
    private var words = ""
    /// Somebody who types a link into plain text still means its line breaks.
    private var keepsLineBreaks = true
    private var newerEntities: Set<Substring> = []

    init(_ text: String) {
        guard let (source, tags) = Self.source(of: text) else {
            add(text, isInLink: false)
            return
        }
        keepsLineBreaks = tags.isDisjoint(with: Self.blocks)
        let entities = source.utf8.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false).dropFirst().map
        { Substring($0.prefix { $0 > 0x2F && $0 < 0x7B && $0 != UInt8(ascii: ";") }) }
        newerEntities = Set(entities).subtracting(["", "amp", "lt", "gt", "quot", "nbsp"])
        add(Element(html: source).content, isInLink: false)
    }

    /// The beginning as one line of text, for lists and previews.
    var excerpt: String {
        let line = String(words.unicodeScalars.prefix(2000)).split(whereSeparator: \.isWhitespace).joined(
            separator: " ")
        return line.count > 200 ? line.prefix(200) + "…" : line
    }

    /// A feed's description as it is stored. Apps read it as HTML even if it has no tags.
    static func text(ofFeeds description: String) -> String {
        guard source(of: description) == nil,
            description.contains("<img ") || description.contains("&") && description.contains(#/&#?\w{1,10};/#)
        else { return description }
        return "<span>\(description)</span>"
    }

    /// Nil for plain text. What only looks like a tag, such as `<anna@example.org>`, is escaped, so that it stays text.
    private static func source(of text: String) -> (String, tags: Set<String>)? {
        let parts = text.utf8.split(separator: UInt8(ascii: "<"), omittingEmptySubsequences: false)
        var (source, tags, isHTML) = (Array(parts[0]), Set<String>(), false)
        let lastCommentEnd = parts.lastIndex { $0.firstRange(of: "-->".utf8) != nil } ?? 0
        var isInComment = false
        for (index, part) in parts.enumerated().dropFirst() {
            if isInComment || index <= lastCommentEnd && part.starts(with: "!--".utf8) {
                let end = part.firstRange(of: "-->".utf8)?.upperBound
                isInComment = end == nil
                source += part[(end ?? part.endIndex)...]
                continue
            }
            let isEnd = part.first == UInt8(ascii: "/")
            let name = String(
                decoding: part.dropFirst(isEnd ? 1 : 0).prefix(12).prefix { $0 > 0x20 && !"/>".utf8.contains($0) },
                as: UTF8.self
            ).lowercased()
            let isTag =
                (known.contains(name) || name == "!doctype")
                && part.contains(UInt8(ascii: ">"))
            if isTag { tags.insert(name) }
            isHTML =
                isHTML
                || isTag
                    && (isEnd || name == "br" || name == "p" && (source.isEmpty || source.last == UInt8(ascii: "\n")))
            guard !isTag || !["html", "head", "body"].contains(name) else {
                source += part.drop { $0 != UInt8(ascii: ">") }.dropFirst()
                continue
            }
            source += (isTag ? "<" : "&lt;").utf8
            source += part
        }
        return isHTML ? (String(decoding: source, as: UTF8.self), tags) : nil
    }

    private mutating func add(_ text: String, isInLink: Bool) {
        words += text
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        var written =
            (lines.map { isInLink ? $0.escapedForHTML : String($0).linkedHTML }.joined(
                separator: keepsLineBreaks ? "<br>" : "\n"))
        // The parser knows only the entities of HTML 4, and browsers know the others. They cannot be markup.
        if !newerEntities.isEmpty {
            written.replace(#/&amp;([A-Za-z0-9]{2,32});/#) { [newerEntities] in
                newerEntities.contains($0.1) ? "&\($0.1);" : String($0.0)
            }
        }
        html.add(written)
    }

    private mutating func add(_ content: [Element.Content], isInLink: Bool) {
        for part in content {
            switch part {
            case .text(let text): add(text, isInLink: isInLink)
            case .element(let element): add(element, isInLink: isInLink)
            }
        }
    }

    private mutating func add(_ element: Element, isInLink: Bool) {
        let name = element.name == "h1" ? "h2" : element.name
        guard !Self.dropped.contains(name) else {
            omitted.insert("<\(name)>")
            return
        }
        guard Self.kept.contains(name), let attributes = attributes(of: element) else {
            return add(element.content, isInLink: isInLink)
        }
        html.add("<\(name)\(attributes.text)>")
        if Self.blocks.contains(name) { words += " " }
        add(element.content, isInLink: isInLink || name == "a")
        if Self.blocks.contains(name) { words += " " }
        if !["br", "hr", "img"].contains(name) { html.add("</\(name)>") }
    }

    /// Nil for a link or an image without a safe address.
    private mutating func attributes(of element: Element) -> Markup? {
        var pairs = ["dir", "lang", "title", "start", "colspan", "rowspan"].compactMap { name in
            element.attributes[name].map { (name, $0) }
        }
        if let name = ["a": "href", "img": "src"][element.name] {
            guard let address = element.attributes[name]?.trimmingCharacters(in: .whitespacesAndNewlines) else {
                return nil
            }
            let start = address.utf8.prefix { !"/?#".utf8.contains($0) }
            let scheme = start.firstIndex(of: UInt8(ascii: ":")).map {
                String(decoding: start[..<$0], as: UTF8.self).lowercased()
            }
            guard scheme.map(Self.schemes.contains) ?? true else {
                omitted.insert("addresses with “\((scheme ?? "").excerpt):”")
                return nil
            }
            pairs.insert((name, address), at: 0)
            if element.name == "img" { pairs.append(("alt", element.attributes["alt"] ?? "")) }
        }
        return "\(each: pairs.map { #" \#($0)="\#($1)""# })"
    }

    private static let schemes = names(
        "http https mailto tel sms ftp irc ircs xmpp matrix magnet geo gemini gopher bitcoin")

    private static func names(_ list: String) -> Set<String> { Set(list.split(separator: " ").map(String.init)) }
}
