// Preloaded by `run`. It moves a program's wall clock and the times of its files by SHIFTED_CLOCK_SECONDS.
//
// The chaos run preloads it too, and names a SHIFTED_CLOCK_FILE. That holds a further offset in milliseconds, as one int64_t,
// which may change while the program runs. It moves only the clock, since a jump of a real clock changes no file.
//
// libfaketime cannot do this job: it also moves the deadlines of monotonic timers, so a node's timers fire late or never.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

// Declares `real`, the C library's function of this name.
#define REAL(name)                 \
    static __typeof__(name) *real; \
    if (!real) real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

static time_t shift;
static const volatile int64_t *offset;

__attribute__((constructor)) static void read_shift(void) {
    const char *text = getenv("SHIFTED_CLOCK_SECONDS");
    shift = text ? atoll(text) : 0;
    const char *path = getenv("SHIFTED_CLOCK_FILE");
    if (!path) return;
    int file = open(path, O_RDONLY);
    if (file < 0 || (offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0)) == MAP_FAILED) {
        perror(path);
        _exit(1);
    }
    close(file);
}

// Adds the file's offset to a time of the wall clock, or subtracts it if `sign` is -1.
static struct timespec with_offset(struct timespec time, int sign) {
    int64_t milliseconds = offset ? sign * *offset : 0;
    // One second is borrowed, so that the remainder is not negative.
    int64_t nanoseconds = time.tv_nsec + (milliseconds % 1000 + 1000) * 1000000;
    return (struct timespec){time.tv_sec + milliseconds / 1000 - 1 + nanoseconds / 1000000000, nanoseconds % 1000000000};
}

// A time for the kernel. No monotonic clock has run for thirty years, so a later time is one of the wall clock.
static struct timespec unshifted(struct timespec time) {
    if (time.tv_sec > 1000000000) time.tv_sec -= shift;
    return time;
}

static struct timespec real_deadline(struct timespec time) {
    return time.tv_sec > 1000000000 ? with_offset(unshifted(time), -1) : time;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    REAL(clock_gettime);
    int result = real(clock, time);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
        *time = with_offset(*time, 1);
        time->tv_sec += shift;
    }
    return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    REAL(gettimeofday);
    int result = real(time, zone);
    if (result == 0) {
        struct timespec moved = with_offset((struct timespec){time->tv_sec + shift, time->tv_usec * 1000}, 1);
        *time = (struct timeval){moved.tv_sec, moved.tv_nsec / 1000};
    }
    return result;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (copy) *copy = now.tv_sec;
    return now.tv_sec;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    REAL(pthread_cond_timedwait);
    struct timespec moved = real_deadline(*deadline);
    return real(condition, mutex, &moved);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    REAL(sem_timedwait);
    struct timespec moved = real_deadline(*deadline);
    return real(semaphore, &moved);
}

int timerfd_settime(int timer, int flags, const struct itimerspec *setting, struct itimerspec *old) {
    REAL(timerfd_settime);
    struct itimerspec moved = *setting;
    if (flags & TFD_TIMER_ABSTIME) moved.it_value = real_deadline(moved.it_value);
    return real(timer, flags, &moved, old);
}

static int with_shifted_time(int result, struct stat *facts) {
    if (result == 0) facts->st_mtim.tv_sec += shift;
    return result;
}

int stat(const char *restrict path, struct stat *restrict facts) {
    REAL(stat);
    return with_shifted_time(real(path, facts), facts);
}

int lstat(const char *restrict path, struct stat *restrict facts) {
    REAL(lstat);
    return with_shifted_time(real(path, facts), facts);
}

int fstat(int file, struct stat *facts) {
    REAL(fstat);
    return with_shifted_time(real(file, facts), facts);
}

int futimens(int file, const struct timespec times[2]) {
    REAL(futimens);
    return real(file, times ? (struct timespec[]){unshifted(times[0]), unshifted(times[1])} : NULL);
}

int utimensat(int folder, const char *path, const struct timespec times[2], int flags) {
    REAL(utimensat);
    return real(folder, path, times ? (struct timespec[]){unshifted(times[0]), unshifted(times[1])} : NULL, flags);
}
