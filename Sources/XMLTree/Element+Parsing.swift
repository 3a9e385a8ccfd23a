import CLibXML

/// Why a document cannot be read.
public struct MalformedXML: Error, CustomStringConvertible {
    public let description: String
}

// libxml2 parses. It opens no files or URLs, and a document that declares entities is refused.
extension Element {
    /// Of deeper elements, only the text is kept.
    static let depthLimit = 40
    private static let libraryIsReady: Void = xmlInitParser()
    private static let quiet = XML_PARSE_NOERROR.rawValue | XML_PARSE_NOWARNING.rawValue | XML_PARSE_NONET.rawValue

    /// Reads a document of less than 2 GiB.
    /// - Parameter isUTF8: whether to ignore the encoding that the document declares.
    public init(xml bytes: [UInt8], isUTF8: Bool = false) throws(MalformedXML) {
        try self.init(xml: bytes, isUTF8: isUTF8, handingOver: []) { _ in }
    }

    /// Reads a document with a long list, without keeping the list in memory.
    /// - Parameter names: the elements in the first two levels below the root that `take` gets. The result lacks them.
    public init(xml bytes: [UInt8], isUTF8: Bool, handingOver names: Set<String>, to take: (Element) -> Void)
        throws(MalformedXML)
    {
        Self.libraryIsReady
        let options = Self.quiet | XML_PARSE_NOENT.rawValue | (isUTF8 ? XML_PARSE_IGNORE_ENC.rawValue : 0)
        self = try withoutActuallyEscaping(take) {
            ElementBuilder(handingOver: names, to: $0).read(bytes, options: Int32(options))
        }.get()
    }

    /// Reads a part of a page, however malformed it is. The result is the element around it.
    public init(html text: String) {
        Self.libraryIsReady
        let page = "<html><body>" + text
        let options = Self.quiet | HTML_PARSE_IGNORE_ENC.rawValue | XML_PARSE_HUGE.rawValue
        let document = htmlReadMemory(page, Int32(clamping: page.utf8.count), nil, "UTF-8", Int32(options))
        defer { xmlFreeDoc(document) }
        self.init(
            name: "", namespace: "", attributes: [:],
            content: document.map { Self.content(from: $0.pointee.children, depth: 0) } ?? [.text(text)])
    }

    private init(_ node: xmlNodePtr, depth: Int) {
        var (attributes, next) = ([String: String](), node.pointee.properties)
        while let attribute = next?.pointee {
            attributes[String(cString: attribute.name)] = attribute.children.map(Self.text) ?? ""
            next = attribute.next
        }
        self.init(
            name: String(cString: node.pointee.name),
            namespace: node.pointee.ns?.pointee.href.map { String(cString: $0) } ?? "",
            attributes: attributes, content: Self.content(from: node.pointee.children, depth: depth + 1))
    }

    private static func content(from first: xmlNodePtr?, depth: Int) -> [Content] {
        guard let first else { return [] }
        return sequence(first: first) { $0.pointee.next }.compactMap { node in
            switch node.pointee.type {
            case XML_ELEMENT_NODE where depth < depthLimit: .element(Element(node, depth: depth))
            case XML_ELEMENT_NODE, XML_TEXT_NODE, XML_CDATA_SECTION_NODE: .text(text(in: node))
            default: nil
            }
        }
    }

    private static func text(in node: xmlNodePtr) -> String {
        guard let text = xmlNodeGetContent(node) else { return "" }
        defer { clibxml_free(text) }
        return String(cString: text)
    }
}
