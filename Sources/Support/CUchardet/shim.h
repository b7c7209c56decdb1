#if !__has_include(<uchardet/uchardet.h>)
#error "dmcheck needs uchardet. On Debian or Ubuntu: apt-get install libuchardet-dev"
#endif

#include <iconv.h>
#include <uchardet/uchardet.h>
