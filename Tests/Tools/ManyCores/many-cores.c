// Makes a program believe that the machine has 224 cores. Load it with LD_PRELOAD.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

long sysconf(int name) {
    __typeof__(sysconf) *real = dlsym(RTLD_NEXT, "sysconf");
    return name == _SC_NPROCESSORS_ONLN ? 224 : real(name);
}

// SwiftNIO prefers the number of cores in the control group, if it finds one.
int statfs(const char *path, struct statfs *facts) {
    if (strcmp(path, "/sys/fs/cgroup") == 0) {
        errno = ENOENT;
        return -1;
    }
    __typeof__(statfs) *real = dlsym(RTLD_NEXT, "statfs");
    return real(path, facts);
}
