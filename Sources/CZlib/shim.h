#include <zlib.h>

// Swift cannot call inflateInit2, because it is a macro. The added 16 selects the gzip format.
static inline int dmcheck_gzip_begin(z_stream *stream) { return inflateInit2(stream, MAX_WBITS + 16); }
