#if !__has_include(<zip.h>)
#error "dmcheck needs libzip. On Debian or Ubuntu: apt-get install libzip-dev"
#endif

#include <zip.h>
