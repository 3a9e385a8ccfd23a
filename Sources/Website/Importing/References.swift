import Drawing
import Foundation
import Operations
import Primitives
import XMLTree

/// The addresses in notes and extras. That of an attachment is stored without the node's URL, which can change.
enum References {
    enum Kind: String {
        case transcript, chapters, image
        /// An image in notes, which may also be a stranger's counter or advertisement.
        case illustration
        /// A page, such as one for payments.
        case link
    }

    struct Reference: Hashable {
        /// As the attribute has it.
        let text: String
        let kind: Kind
        /// The media type that the feed states.
        var type = ""
    }

    static func all(inNotes notes: String, extras: String?) -> [Reference] {
        var found: [Reference] = []
        func visit(_ element: Element) {
            let (attribute, kind): (String, Kind) =
                switch element.name {
                case "transcript": ("url", .transcript)
                case "chapters": ("url", .chapters)
                case "chapter": ("image", .image)
                case "person": ("img", .image)
                case "img": ("src", .illustration)
                case "a", "link": ("href", .link)
                default: ("url", .link)
                }
            if let text = element.attributes[attribute], !text.trimmed.isEmpty, !isAttachment(text) {
                found.append(Reference(text: text, kind: kind, type: element.attributes["type"]?.lowercased() ?? ""))
            }
            for child in element.children { visit(child) }
        }
        if notes.utf8.contains(UInt8(ascii: "<")) { visit(Element(html: Notes(notes).html.text)) }
        if let root = Element(extras: extras ?? "") { visit(root) }
        var seen: Set<String> = []
        return found.sorted { $0.kind != .link && $1.kind == .link }.filter { seen.insert($0.text).inserted }
    }

    /// Replaces the value of attributes, however it is quoted.
    static func replacing(_ old: String, with new: String, in text: String) -> String {
        let spellings = [old, old.escapedForHTML] + ["&#38;", "&#038;"].map { old.replacing("&", with: $0) }
        var text = text
        for spelling in Set(spellings).sorted() where text.utf8.firstRange(of: spelling.utf8) != nil {
            let pattern = #"=\s*(?:"\s*@\s*"|'\s*@\s*'|@(?=[\s>]))"#.replacing(
                "@", with: NSRegularExpression.escapedPattern(for: spelling))
            text = text.replacingOccurrences(
                of: pattern, with: NSRegularExpression.escapedTemplate(for: "=\"\(new.escapedForHTML)\""),
                options: .regularExpression)
        }
        return text
    }

    /// Extras without the element that has this address.
    static func removing(_ reference: Reference, from extras: String) -> String {
        guard let root = Element(extras: extras) else { return extras }
        guard reference.kind == .image else {
            return root.children.filter { $0.attributes["url"] != reference.text }.map { $0.xml + "\n" }.joined()
        }
        return ["image", "img"].reduce(extras) { $0.replacing(" \($1)=\"\(reference.text.escapedForHTML)\"", with: "") }
    }

    /// Apps need whole URLs.
    static func completed(_ markup: String, at site: String) -> String {
        guard markup.utf8.firstRange(of: "=\"/f/".utf8) != nil else { return markup }
        return markup.replacing("=\"/f/", with: "=\"\(site.escapedForHTML)/f/")
    }

    private static func isAttachment(_ text: String) -> Bool {
        text.hasPrefix("/f/") && FileLink("http://node" + text) != nil
    }
}
