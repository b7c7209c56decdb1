#if !__has_include(<zlib.h>)
#error "dmcheck needs zlib. On Debian or Ubuntu: apt-get install zlib1g-dev"
#endif

#include <zlib.h>

// Swift cannot call inflateInit2, because it is a macro. The added 16 selects the gzip format.
static inline int dmcheck_gzip_begin(z_stream *stream) { return inflateInit2(stream, MAX_WBITS + 16); }
