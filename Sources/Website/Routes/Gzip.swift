import CZlib

enum Gzip {
    /// Nil if it saves nothing.
    static func compress(_ bytes: [UInt8]) -> [UInt8]? {
        convert(bytes, limit: bytes.count, czlib_begin_gzip, deflate, deflateEnd)
    }

    /// Nil if the bytes are not compressed, or give more than the limit.
    static func decompress(_ bytes: [UInt8], limit: Int) -> [UInt8]? {
        bytes.starts(with: [0x1F, 0x8B]) ? convert(bytes, limit: limit, czlib_begin_gunzip, inflate, inflateEnd) : nil
    }

    private static func convert(
        _ bytes: [UInt8], limit: Int, _ begin: (z_streamp?) -> Int32, _ run: (z_streamp?, Int32) -> Int32,
        _ end: (z_streamp?) -> Int32
    ) -> [UInt8]? {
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
        return result == Z_STREAM_END ? Array(output.prefix(Int(state.total_out))) : nil
    }
}
