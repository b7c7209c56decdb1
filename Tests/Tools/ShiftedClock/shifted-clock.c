// Preloaded by `run`. It moves a program's wall clock and the times of its files by SHIFTED_CLOCK_SECONDS.
//
// libfaketime cannot do this job: it also moves the deadlines of monotonic timers, so a node's timers fire late or never.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>

// Declares `real`, the C library's function of this name.
#define REAL(name)                 \
    static __typeof__(name) *real; \
    if (!real) real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

static time_t shift;

__attribute__((constructor)) static void read_shift(void) {
    const char *text = getenv("SHIFTED_CLOCK_SECONDS");
    shift = text ? atoll(text) : 0;
}

// A time for the kernel. No monotonic clock has run for thirty years, so a later time is one of the wall clock.
static struct timespec unshifted(struct timespec time) {
    if (time.tv_sec > 1000000000) time.tv_sec -= shift;
    return time;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    REAL(clock_gettime);
    int result = real(clock, time);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += shift;
    return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    REAL(gettimeofday);
    int result = real(time, zone);
    if (result == 0) time->tv_sec += shift;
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
    struct timespec moved = unshifted(*deadline);
    return real(condition, mutex, &moved);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    REAL(sem_timedwait);
    struct timespec moved = unshifted(*deadline);
    return real(semaphore, &moved);
}

int timerfd_settime(int timer, int flags, const struct itimerspec *setting, struct itimerspec *old) {
    REAL(timerfd_settime);
    struct itimerspec moved = *setting;
    if (flags & TFD_TIMER_ABSTIME) moved.it_value = unshifted(moved.it_value);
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
