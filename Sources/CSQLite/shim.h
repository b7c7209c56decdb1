#include <sqlite3.h>
#include <stdint.h>
#include <string.h>

// Swift cannot call sqlite3_config, because it is variadic. The call has no effect if SQLite is already in use.
static inline void dmcheck_sqlite_disable_memory_statistics(void) { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

// XXH64 with seed 0 (https://github.com/Cyan4973/xxHash), for 4,096 bytes only. Every written page is hashed, and zlib's
// checksums need several times as many instructions. It is in C because unoptimized Swift would make the tests slow.
static inline uint64_t dmcheck_page_hash(const void *page) {
    const uint64_t prime1 = 0x9E3779B185EBCA87, prime2 = 0xC2B2AE3D27D4EB4F, prime3 = 0x165667B19E3779F9,
                   prime4 = 0x85EBCA77C2B2AE63;
    const int rotations[4] = {1, 7, 12, 18};
    uint64_t lanes[4] = {prime1 + prime2, prime2, 0, -prime1};
    for (int offset = 0; offset < 4096; offset += 32) {
        uint64_t words[4];
        memcpy(words, (const char *)page + offset, 32);
        lanes[0] = __builtin_rotateleft64(lanes[0] + words[0] * prime2, 31) * prime1;
        lanes[1] = __builtin_rotateleft64(lanes[1] + words[1] * prime2, 31) * prime1;
        lanes[2] = __builtin_rotateleft64(lanes[2] + words[2] * prime2, 31) * prime1;
        lanes[3] = __builtin_rotateleft64(lanes[3] + words[3] * prime2, 31) * prime1;
    }
    uint64_t hash = 0;
    for (int i = 0; i < 4; i++) hash += __builtin_rotateleft64(lanes[i], rotations[i]);
    for (int i = 0; i < 4; i++) hash = (hash ^ __builtin_rotateleft64(lanes[i] * prime2, 31) * prime1) * prime1 + prime4;
    hash += 4096;
    hash = (hash ^ hash >> 33) * prime2;
    hash = (hash ^ hash >> 29) * prime3;
    return hash ^ hash >> 32;
}
