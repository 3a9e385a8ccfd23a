/// The part of a request that its signature refers to: the request line and the fields, without the body.
public struct RequestHead: Sendable, Hashable {
    public var method: String
    /// As on the request line: a path, and perhaps a question mark and a query.
    public var target: String
    public var fields: [HeaderField]

    public init(method: String, target: String, fields: [HeaderField]) {
        self.method = method
        self.target = target
        self.fields = fields
    }

    var path: String {
        let path = target.prefix { $0 != "?" }
        return path.isEmpty ? "/" : String(path)
    }

    /// The query with its leading question mark. Without a query, this is the question mark alone (RFC 9421, section
    /// 2.2.7).
    var query: String {
        let query = target.drop { $0 != "?" }
        return query.isEmpty ? "?" : String(query)
    }
}
