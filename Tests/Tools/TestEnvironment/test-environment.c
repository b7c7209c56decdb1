// Keeps the Swift tests, and the programs that they start, away from the user's variables, profile and cluster.
//
// Package.swift links this into every test target. It is written in C, because Swift cannot run code before the first test,
// and the environment must not change once there are threads.

#define _GNU_SOURCE
#include <ftw.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

// The variables that steer the tests themselves, without the prefix. All others with that prefix are removed.
static const char prefix[] = "DMCHECK_";
static const char *const kept[] = {
    "BIN", "FIRST_SEED", "GRANTS", "KILLS", "MANY_SHARDS", "MUTATIONS", "PLANTED_FAULT", "PREVIOUS_BIN", "RECORD",
    "REVERT_USERS", "SCENARIO_SECONDS", "SEEDS", "SLOW_TESTS", "TRACE", "TRACES", "TRUST_SIMULATION", "UPGRADE_DIR",
    "WORLDS", "YEARS",
};

// Stands in for the user's folders, until this process ends.
static char *scratch;
static pid_t scratch_owner;

static void require(bool holds) {
    if (holds) return;
    perror("cannot prepare the tests' environment");
    exit(1);
}

static bool is_users_setting(const char *name) {
    const char *ending = strrchr(name, '_');
    if (ending && strcasecmp(ending, "_proxy") == 0) return true;
    if (strncmp(name, prefix, strlen(prefix)) != 0) return false;

    for (size_t index = 0; index < sizeof kept / sizeof *kept; index++) {
        if (strcmp(name + strlen(prefix), kept[index]) == 0) return false;
    }
    return true;
}

static void remove_users_settings(void) {
    for (size_t index = 0; environ[index];) {
        char *name = strndup(environ[index], strcspn(environ[index], "="));
        require(name);
        // A removal moves the later variables up.
        if (getenv(name) && is_users_setting(name)) unsetenv(name); else index++;
        free(name);
    }
}

// Tests put paths into command lines and LD_PRELOAD, where a space or a colon would end them.
static const char *plain_temporary_folder(void) {
    const char *folder = getenv("TMPDIR");
    const char *plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    bool is_plain = folder && folder[0] == '/' && strspn(folder, plain) == strlen(folder);
    return is_plain ? folder : "/tmp";
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

static void remove_scratch(void) {
    if (getpid() == scratch_owner) nftw(scratch, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

__attribute__((constructor)) static void isolate_tests(void) {
    remove_users_settings();
    setenv("TMPDIR", plain_temporary_folder(), true);

    require(asprintf(&scratch, "%s/dmcheck-state-XXXXXX", getenv("TMPDIR")) > 0 && mkdtemp(scratch));
    scratch_owner = getpid();
    atexit(remove_scratch);
    setenv("XDG_STATE_HOME", scratch, true);
    char *data_home;
    require(asprintf(&data_home, "%s/share", scratch) > 0);
    setenv("XDG_DATA_HOME", data_home, true);
    free(data_home);
    // Otherwise a command would find the node in ./dmcheck-data.
    setenv("DMCHECK_DATA", scratch, true);

    // Most tests are about something else than invites and spot checks. The others set this to "false".
    setenv("DMCHECK_PLAYGROUND", "true", true);

    setenv("DMCHECK_BLUESKY_URL", "http://127.0.0.1:9", true);
    setenv("DMCHECK_BLUESKY_LINK_URL", "http://127.0.0.1:9", true);
    setenv("DMCHECK_X_URL", "http://127.0.0.1:9", true);
}
