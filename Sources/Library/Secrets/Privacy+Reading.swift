public import Claims
public import Primitives

extension Privacy {
    /// Applies the rule for secrets to a file, which may be compressed by gzip.
    /// - Parameter head: returns up to that many of the file's first bytes. It is not called for large media.
    public init?(ofFile name: String, length: ByteCount, head: (Int) throws -> [UInt8]) rethrows {
        let name = SecretName(name)
        let limit = name.headLength(ofFileWith: length.bytes)
        let bytes = limit == 0 || length == .zero ? [] : try head(Int(min(Int64(limit), length.bytes)))
        let plain = Gzip.beginning(of: bytes, limit: limit) ?? (bytes, bytes.count >= length.bytes)
        self.init(of: name, head: plain.bytes, isWhole: plain.isWhole)
    }
}
