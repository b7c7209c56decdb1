// Preloaded into a node under valgrind, whose instructions are counted. Its clocks and timers run SLOWNESS times slower.
//
// Valgrind slows the node down about a hundred times. With the real clock, its timers would fire far more often for each
// user than they do in use, and the count would depend on the machine's speed and load.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

// Declares `real`, the C library's function of this name.
#define REAL(name)                 \
    static __typeof__(name) *real; \
    if (!real) real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

static const int64_t second = 1000000000;

static int64_t nanoseconds(struct timespec time) { return time.tv_sec * second + time.tv_nsec; }

static struct timespec timespec_of(int64_t time) { return (struct timespec){time / second, time % second}; }

// The moment at which the slow clock was equal to the real one. No monotonic clock has run for thirty years, so a later
// time is one of the wall clock.
static int64_t origin(struct timespec time) {
    static struct timespec wall, monotonic;
    if (!wall.tv_sec) {
        REAL(clock_gettime);
        real(CLOCK_MONOTONIC, &monotonic);
        real(CLOCK_REALTIME, &wall);
    }
    return nanoseconds(time.tv_sec > 1000000000 ? wall : monotonic);
}

__attribute__((constructor)) static void set_origins(void) { origin((struct timespec){0}); }

// The real time at which the slow clock shows `time`. A deadline that is weeks away stays as it is.
static struct timespec real_time(struct timespec time, int64_t from) {
    if (time.tv_sec - from / second > 1000000) return time;
    int64_t distance = nanoseconds(time) - from;
    return distance > 0 ? timespec_of(from + distance * SLOWNESS) : time;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    REAL(clock_gettime);
    int result = real(clock, time);
    if (result == 0 && clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID)
        *time = timespec_of(origin(*time) + (nanoseconds(*time) - origin(*time)) / SLOWNESS);
    return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    REAL(pthread_cond_timedwait);
    struct timespec moved = real_time(*deadline, origin(*deadline));
    return real(condition, mutex, &moved);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    REAL(sem_timedwait);
    struct timespec moved = real_time(*deadline, origin(*deadline));
    return real(semaphore, &moved);
}

int timerfd_settime(int timer, int flags, const struct itimerspec *setting, struct itimerspec *old) {
    REAL(timerfd_settime);
    struct itimerspec moved = {
        .it_value = real_time(setting->it_value, flags & TFD_TIMER_ABSTIME ? origin(setting->it_value) : 0),
        .it_interval = real_time(setting->it_interval, 0),
    };
    return real(timer, flags, &moved, old);
}

// Valgrind crashes when Dispatch passes a read-only mask to `sigsuspend`. The measured node needs no signals.
int sigsuspend(const void *mask) { return pause(); }
