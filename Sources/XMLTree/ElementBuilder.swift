import CLibXML

/// Makes elements of the parser's events. libxml2's own tree would take up to fifty times the size of the document.
final class ElementBuilder {
    /// The most elements, attributes and texts in memory.
    private static let partLimit = 100_000

    private struct Open {
        let name: String
        let namespace: String
        let attributes: [String: String]
        let partsBefore: Int
        var content: [Element.Content] = []
    }

    private let handedOver: Set<String>
    private let take: (Element) -> Void
    private var open: [Open] = []
    private var text: [UInt8] = []
    /// The open elements below the depth limit.
    private var deeper = 0
    private var parts = 0
    /// The parser has each name once, so its address identifies it.
    private var names: [UnsafePointer<xmlChar>: String] = [:]
    private var root: Element?
    private var failure: String?

    init(handingOver names: Set<String>, to take: @escaping (Element) -> Void) {
        (handedOver, self.take) = (names, take)
    }

    func read(_ bytes: [UInt8], options: Int32) -> Result<Element, MalformedXML> {
        guard !bytes.isEmpty, let parser = xmlNewParserCtxt() else {
            return .failure(MalformedXML(description: "it is empty"))
        }
        defer { xmlFreeParserCtxt(parser) }
        parser.pointee.sax.pointee = Self.handlers
        parser.pointee._private = Unmanaged.passUnretained(self).toOpaque()
        bytes.withUnsafeBytes {
            xmlFreeDoc(
                xmlCtxtReadMemory(
                    parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: $0.count), nil, nil,
                    options))
        }
        guard let root, failure == nil, parser.pointee.wellFormed != 0 else {
            return .failure(MalformedXML(description: failure ?? "it is not well-formed XML"))
        }
        return .success(root)
    }

    private static var handlers: xmlSAXHandler {
        var handlers = xmlSAXHandler()
        handlers.initialized = XML_SAX2_MAGIC
        handlers.startElementNs = { parser, name, prefix, namespace, _, _, count, _, attributes in
            builder(of: parser) { $0.begin(name, prefix, namespace, attributes, count: Int(count)) }
        }
        handlers.endElementNs = { parser, _, _, _ in builder(of: parser) { $0.end() } }
        handlers.characters = { parser, bytes, count in
            builder(of: parser) { $0.text += UnsafeBufferPointer(start: bytes, count: Int(count)) }
        }
        (handlers.cdataBlock, handlers.ignorableWhitespace) = (handlers.characters, handlers.characters)
        handlers.entityDecl = { parser, _, _, _, _, _ in
            builder(of: parser) { $0.failure = "it declares entities of its own" }
        }
        // Later errors only follow from the first.
        handlers.serror = { parser, error in
            guard let error = error?.pointee, error.level == XML_ERR_FATAL else { return }
            builder(of: parser, mayStop: false) { $0.failure = "line \(max(1, error.line)) is not well-formed XML" }
        }
        return handlers
    }

    private func begin(
        _ name: UnsafePointer<xmlChar>?, _ prefix: UnsafePointer<xmlChar>?, _ namespace: UnsafePointer<xmlChar>?,
        _ attributes: UnsafeMutablePointer<UnsafePointer<xmlChar>?>?, count: Int
    ) {
        guard open.count <= Element.depthLimit else { return deeper += 1 }
        endText()
        var pairs: [String: String] = [:]
        for index in 0..<count {
            // Each has a name, a prefix, a namespace, and the start and the end of its value.
            guard let fields = attributes?.advanced(by: 5 * index), let start = fields[3], let end = fields[4] else {
                continue
            }
            pairs[self.name(fields[0], fields[1], fields[2])] = String(
                decoding: UnsafeBufferPointer(start: start, count: end - start), as: UTF8.self)
        }
        open.append(
            Open(
                name: self.name(name, prefix, namespace), namespace: string(namespace), attributes: pairs,
                partsBefore: parts))
        parts += 1 + count
        if parts > Self.partLimit { failure = "it has more than \(Self.partLimit) elements in one place" }
    }

    private func end() {
        guard deeper == 0 else { return deeper -= 1 }
        endText()
        guard let last = open.popLast() else { return }
        let element = Element(
            name: last.name, namespace: last.namespace, attributes: last.attributes, content: last.content)
        if open.isEmpty {
            root = element
        } else if open.count <= 2, handedOver.contains(element.name) {
            parts = last.partsBefore
            take(element)
        } else {
            open[open.count - 1].content.append(.element(element))
        }
    }

    private func endText() {
        guard !text.isEmpty, !open.isEmpty else { return }
        open[open.count - 1].content.append(.text(String(decoding: text, as: UTF8.self)))
        (text, parts) = ([], parts + 1)
    }

    /// A prefix that the document has not declared stays a part of the name.
    private func name(
        _ name: UnsafePointer<xmlChar>?, _ prefix: UnsafePointer<xmlChar>?, _ namespace: UnsafePointer<xmlChar>?
    ) -> String {
        prefix != nil && namespace == nil ? "\(string(prefix)):\(string(name))" : string(name)
    }

    private func string(_ name: UnsafePointer<xmlChar>?) -> String {
        guard let name else { return "" }
        if let known = names[name] { return known }
        let new = String(cString: name)
        if names.count < 1000 { names[name] = new }
        return new
    }

    fileprivate func perform(_ body: (ElementBuilder) -> Void) -> Bool {
        if failure == nil { body(self) }
        return failure == nil
    }
}

/// Runs a handler of the parser, and stops the parser after a failure.
private func builder(of parser: UnsafeMutableRawPointer?, mayStop: Bool = true, _ body: (ElementBuilder) -> Void) {
    guard let parser = parser?.assumingMemoryBound(to: xmlParserCtxt.self), let builder = parser.pointee._private else {
        return
    }
    if !Unmanaged<ElementBuilder>.fromOpaque(builder).takeUnretainedValue().perform(body), mayStop {
        xmlStopParser(parser)
    }
}
