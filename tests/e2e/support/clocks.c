// A wall clock and a boot-time clock that a test can move under a process: preloaded, it adds to what the
// kernel says the nanoseconds that stand in the file KUBE32_TEST_CLOCKS (64-bit numbers: wall, boot, and
// optionally monotonic). No headers, so that any compiler builds it anywhere.
struct timespec {
    long tv_sec, tv_nsec;
};
struct timeval {
    long tv_sec, tv_usec;
};
extern long syscall(long, ...);
extern char *getenv(const char *);
extern int open(const char *, int, ...);
extern void *mmap(void *, unsigned long, int, int, int, long);

enum { WALL = 0, MONOTONIC = 1, WALL_COARSE = 5, BOOT = 7, NS = 1000000000, READ = 1, SHARED = 1 };
#if defined(__x86_64__)
enum { SYS_CLOCK_GETTIME = 228 };
#elif defined(__i386__)
enum { SYS_CLOCK_GETTIME = 265 };
#elif defined(__aarch64__)
enum { SYS_CLOCK_GETTIME = 113 };
#endif

static const volatile long long *ahead;

__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("KUBE32_TEST_CLOCKS");
    int file = path ? open(path, 0) : -1;
    void *map = file < 0 ? (void *)-1 : mmap(0, 24, READ, SHARED, file, 0);
    if (map != (void *)-1)
        ahead = map;
}

static long long ahead_of(int clock) {
    if (!ahead)
        return 0;
    if (clock == WALL || clock == WALL_COARSE)
        return ahead[0];
    return clock == BOOT ? ahead[1] : clock == MONOTONIC ? ahead[2] : 0;
}

int clock_gettime(int clock, struct timespec *now) {
    long result = syscall(SYS_CLOCK_GETTIME, (long)clock, now);
    if (result == 0) {
        long long ns = (long long)now->tv_sec * NS + now->tv_nsec + ahead_of(clock);
        now->tv_sec = (long)(ns / NS);
        now->tv_nsec = (long)(ns % NS);
    }
    return (int)result;
}

int gettimeofday(struct timeval *now, void *zone) {
    struct timespec exact;
    int result = clock_gettime(WALL, &exact);
    (void)zone;
    now->tv_sec = exact.tv_sec;
    now->tv_usec = exact.tv_nsec / 1000;
    return result;
}

long time(long *out) {
    struct timespec exact;
    clock_gettime(WALL, &exact);
    if (out)
        *out = exact.tv_sec;
    return exact.tv_sec;
}
