#if !__has_include(<expat.h>)
#error "dmcheck needs expat. On Debian or Ubuntu: apt-get install libexpat1-dev"
#endif

#include <expat.h>
