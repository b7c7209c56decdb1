#if !__has_include(<sqlite3.h>)
#error "dmcheck needs SQLite. On Debian or Ubuntu: apt-get install libsqlite3-dev"
#endif

#include <sqlite3.h>

// Swift cannot call sqlite3_config, because it is variadic. The calls have no effect if SQLite is already in use.
static inline void dmcheck_sqlite_configure(void) {
    // With statistics, every allocation would take a global lock.
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    // Otherwise each connection reserves 20 pages, and a node has a connection for each replica.
    sqlite3_config(SQLITE_CONFIG_PAGECACHE, (void *)0, 0, 0);
}
