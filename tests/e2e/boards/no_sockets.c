// A library for LD_PRELOAD. While the file KUBE32_TEST_NO_SOCKETS exists, `socket` fails as lwIP's does on an
// exhausted heap. A restart of the process deletes that file, as a reboot clears a heap.
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

__attribute__((constructor)) static void clear_fault(void) {
    unlink(getenv("KUBE32_TEST_NO_SOCKETS"));
}

int socket(int domain, int type, int protocol) {
    if (access(getenv("KUBE32_TEST_NO_SOCKETS"), F_OK) == 0) {
        errno = ENOBUFS;
        return -1;
    }
    return (int)syscall(SYS_socket, domain, type, protocol);
}
