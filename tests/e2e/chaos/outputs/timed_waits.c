// clocks.c for a process whose threads sleep: their deadlines on the monotonic clock are converted back to
// the kernel's time. Otherwise every sleep would last longer by as much as the clock is ahead.
#include "../../support/clocks.c" // NOLINT(bugprone-suspicious-include)

extern void *dlsym(void *, const char *);

enum { ABSOLUTE = 1 };

static struct timespec in_kernel_time(int clock, const struct timespec *deadline) {
    long long ns = (long long)deadline->tv_sec * NS + deadline->tv_nsec - ahead_of(clock);
    struct timespec converted = {ns < 0 ? 0 : (long)(ns / NS), ns < 0 ? 0 : (long)(ns % NS)};
    return converted;
}

static void *original(const char *name) {
    return dlsym((void *)-1, name); // NOLINT(performance-no-int-to-ptr): RTLD_NEXT
}

int clock_nanosleep(int clock, int flags, const struct timespec *until, struct timespec *left) {
    int (*next)(int, int, const struct timespec *, struct timespec *) = original("clock_nanosleep");
    struct timespec converted = flags & ABSOLUTE ? in_kernel_time(clock, until) : *until;
    return next(clock, flags, &converted, left);
}

int sem_clockwait(void *semaphore, int clock, const struct timespec *deadline) {
    int (*next)(void *, int, const struct timespec *) = original("sem_clockwait");
    struct timespec converted = in_kernel_time(clock, deadline);
    return next(semaphore, clock, &converted);
}

// The condition's clock cannot be queried, but no uptime reaches the year 2001.
int pthread_cond_timedwait(void *condition, void *mutex, const struct timespec *deadline) {
    int (*next)(void *, void *, int, const struct timespec *) = original("pthread_cond_clockwait");
    int clock = deadline->tv_sec < NS ? MONOTONIC : WALL;
    struct timespec converted = in_kernel_time(clock, deadline);
    return next(condition, mutex, clock, &converted);
}
