#include <zlib.h>

/// `deflateInit2` is a macro. 16 more window bits ask for the format of gzip.
static inline int czlib_begin_gzip(z_stream *stream) {
    return deflateInit2(stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
}

static inline int czlib_begin_gunzip(z_stream *stream) { return inflateInit2(stream, MAX_WBITS + 16); }
