// Echoes what a TLS server and the sender of a datagram send.
#include "runtime/kube32.h"

enum { CLIENT = 1, SENDER = 2 };

static int32_t echo(uint32_t id) {
    char data[16];
    const int32_t status = kube32_socket_status(id);
    if (status != (K32_NET_READABLE | K32_NET_WRITABLE)) return status;
    const int32_t count = kube32_socket_receive(id, data, sizeof data);
    return count < 0 ? count : kube32_socket_send(id, data, (uint32_t)count);
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    const int32_t error = kube32_socket_connect(CLIENT, "db.example", 5432, 0);
    return error != 0 ? error : kube32_socket_start_tls(CLIENT, "db.example", "");
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t uptime_ms) {
    (void)uptime_ms;
    kube32_socket_accept(SENDER, 7, K32_NET_UDP);
    echo(SENDER);
    if (echo(CLIENT) == K32_ERR_CONNRESET && kube32_socket_close(CLIENT) == 0) {
        k32_log("closed", 6);
    }
    return 0;
}
