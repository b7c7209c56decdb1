#if !__has_include(<xxhash.h>)
#error "dmcheck needs xxHash. On Debian or Ubuntu: apt-get install libxxhash-dev"
#endif

#include <xxhash.h>
