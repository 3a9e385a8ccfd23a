import CZlib

public enum Gzip {
    /// Nil if it saves nothing.
    public static func compress(_ bytes: [UInt8]) -> [UInt8]? {
        let output = convert(bytes, limit: bytes.count, czlib_begin_gzip, deflate, deflateEnd)
        return output.isWhole ? output.bytes : nil
    }

    /// Nil if the bytes are not compressed, or give more than the limit.
    public static func decompress(_ bytes: [UInt8], limit: Int) -> [UInt8]? {
        beginning(of: bytes, limit: limit).flatMap { $0.isWhole ? $0.bytes : nil }
    }

    /// What the first bytes of a compressed file give; nil if it is not compressed.
    static func beginning(of bytes: [UInt8], limit: Int) -> (bytes: [UInt8], isWhole: Bool)? {
        bytes.starts(with: [0x1F, 0x8B]) ? convert(bytes, limit: limit, czlib_begin_gunzip, inflate, inflateEnd) : nil
    }

    private static func convert(
        _ bytes: [UInt8], limit: Int, _ begin: (z_streamp?) -> Int32, _ run: (z_streamp?, Int32) -> Int32,
        _ end: (z_streamp?) -> Int32
    ) -> (bytes: [UInt8], isWhole: Bool) {
        var (state, input) = (z_stream(), bytes)
        let output = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: limit)
        defer { output.deallocate() }
        let result = input.withUnsafeMutableBufferPointer { input in
            (state.next_in, state.avail_in, state.next_out, state.avail_out) = (
                input.baseAddress, uInt(input.count), output.baseAddress, uInt(limit)
            )
            return withUnsafeMutablePointer(to: &state) { stream in
                defer { _ = end(stream) }
                return begin(stream) == Z_OK ? run(stream, Z_FINISH) : Z_MEM_ERROR
            }
        }
        return (Array(output.prefix(Int(state.total_out))), result == Z_STREAM_END)
    }
}
