import Catalogue
import NIOCore
import Primitives

/// The link with which a file is requested.
struct RequestedLink {
    /// How the request has come to this link.
    enum Origin {
        case link
        indirect case stableName(NamedFile)
        indirect case path(PathFile)
        /// This node has the file as a supporter of the publisher at this URL.
        indirect case supported(home: String)
    }

    var origin = Origin.link
    /// The ID in the link, which is the ID of the file's content.
    let id: FileID
    /// The key in the link to a private file; nil in other links.
    let key: LinkKey?
    /// The name in the link, percent-decoded.
    let name: [UInt8]
    /// The ID by which the nodes know the linked file. With a wrong key, this ID matches no file.
    let file: FileID

    init(_ id: FileID, name: [UInt8], from origin: Origin = .link) {
        (self.id, self.name, self.origin) = (id, name, origin)
        key = nil
        // Members know the IDs of private files. Such an ID must not let a reader open the file. So it is replaced by
        // an ID that matches no file, and the reader gets the answer for an unknown file.
        file = id.isPrivate ? FileID(of: id, withKey: .zero) : id
    }

    init(_ link: PrivateLink, name: [UInt8]) {
        (id, key) = (link.content, link.key)
        self.name = name
        file = link.file
    }

    var isAtPath: Bool { if case .path = origin { true } else { false } }
    /// For the link of a web seed.
    var nameOfSeededFile: [UInt8] { name.dropLast(FileResourceKind.webSeedEnding.count) }

    func path(name: some Collection<UInt8>) -> String {
        var path = ByteBuffer()
        path.writePath(of: self, name: name)
        return String(buffer: path)
    }
}

extension PrivateLink {
    /// Parses the path segment `<FileID>-<key>`.
    init?(segment: ArraySlice<UInt8>) {
        guard segment.count == Self.textLength else { return nil }
        self.init(String(decoding: segment, as: UTF8.self))
    }
}

extension ByteBuffer {
    /// Writes the path of a link, with `name` in place of the link's file name.
    mutating func writePath(of link: RequestedLink, name: some Collection<UInt8>) {
        guard let key = link.key else { return writePath(of: link.id, name: name) }
        writeStaticString("/f/")
        writeString(PrivateLink(content: link.id, key: key).description)
        writeStaticString("/")
        write(encodingSegment: name)
    }
}
