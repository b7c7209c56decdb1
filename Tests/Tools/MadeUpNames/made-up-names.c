// Gives a program names that no name server knows. Load it with LD_PRELOAD.
//
// The look-up of hanging.test never ends, and made-up.test has the address in the variable MADE_UP_ADDRESS.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    while (name && strcmp(name, "hanging.test") == 0) pause();
    if (name && strcmp(name, "made-up.test") == 0) name = getenv("MADE_UP_ADDRESS");
    __typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    return real(name, service, hints, found);
}
