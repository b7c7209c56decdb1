#include <stdlib.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

// Makes threads that start later share one heap. By default, glibc gives each thread an arena of its own, and memory that
// is free in one arena cannot be used by another.
static inline void dmcheck_share_one_malloc_arena(void) {
#ifdef __GLIBC__
    mallopt(M_ARENA_MAX, 1);
#endif
}
