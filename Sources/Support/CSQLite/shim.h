#if !__has_include(<sqlite3.h>)
#error "dmcheck needs SQLite. On Debian or Ubuntu: apt-get install libsqlite3-dev"
#endif

#include <sqlite3.h>

// Swift cannot call sqlite3_config, because it is variadic. The call has no effect if SQLite is already in use.
static inline void dmcheck_sqlite_disable_memory_statistics(void) { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }
