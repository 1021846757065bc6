// Preloaded, it redirects a process's connections from one TCP port to another. The file KUBE32_TEST_REDIRECT
// has both ports in network byte order, and may change at any time. No headers, as in clocks.c.
struct address {
    unsigned short family, port;
    char rest[12];
};
extern long syscall(long, ...);
extern char *getenv(const char *);
extern int open(const char *, int, ...);
extern void *mmap(void *, unsigned long, int, int, int, long);

enum { INET = 2, READ = 1, SHARED = 1 };
#if defined(__x86_64__)
enum { SYS_CONNECT = 42 };
#elif defined(__aarch64__)
enum { SYS_CONNECT = 203 };
#endif

static const volatile unsigned short *ports;

__attribute__((constructor)) static void map_ports(void) {
    const char *path = getenv("KUBE32_TEST_REDIRECT");
    int file = path ? open(path, 0) : -1;
    void *map = file < 0 ? (void *)-1 : mmap(0, 4, READ, SHARED, file, 0);
    if (map != (void *)-1)
        ports = map;
}

int connect(int socket, const struct address *to, unsigned size) {
    struct address other;
    if (ports && size == sizeof other && to->family == INET && to->port == ports[0]) {
        other = *to;
        other.port = ports[1];
        to = &other;
    }
    return (int)syscall(SYS_CONNECT, (long)socket, to, (long)size);
}
