import CLibXML

/// Why a document cannot be read.
public struct MalformedXML: Error, CustomStringConvertible {
    public let description: String
}

// libxml2 parses. It opens no files or URLs, and entities that a document declares are not expanded.
extension Element {
    /// Of deeper elements, only the text is kept.
    private static let depthLimit = 40
    private static let libraryIsReady: Void = xmlInitParser()
    private static let quiet = XML_PARSE_NOERROR.rawValue | XML_PARSE_NOWARNING.rawValue | XML_PARSE_NONET.rawValue

    /// Reads a document of less than 2 GiB.
    /// - Parameter isUTF8: whether to ignore the encoding that the document declares.
    public init(xml bytes: [UInt8], isUTF8: Bool = false) throws(MalformedXML) {
        Self.libraryIsReady
        guard !bytes.isEmpty, let context = xmlNewParserCtxt() else { throw MalformedXML(description: "it is empty") }
        defer { xmlFreeParserCtxt(context) }
        // Later errors only follow from the first.
        context.pointee.sax.pointee.serror = { context, error in
            if error?.pointee.level == XML_ERR_FATAL, let parser = context?.assumingMemoryBound(to: xmlParserCtxt.self),
                parser.pointee._private == nil
            {
                parser.pointee._private = UnsafeMutableRawPointer(bitPattern: Int(error?.pointee.line ?? 1))
            }
        }
        let options = Int32(Self.quiet | (isUTF8 ? XML_PARSE_IGNORE_ENC.rawValue : 0))
        let document = bytes.withUnsafeBytes {
            xmlCtxtReadMemory(
                context, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: $0.count), nil, nil,
                options)
        }
        defer { xmlFreeDoc(document) }
        guard let document, let root = xmlDocGetRootElement(document) else {
            throw MalformedXML(
                description: "line \(max(1, Int(bitPattern: context.pointee._private))) is not well-formed XML")
        }
        guard document.pointee.intSubset?.pointee.entities == nil else {
            throw MalformedXML(description: "it declares entities of its own")
        }
        self.init(root, depth: 0)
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
