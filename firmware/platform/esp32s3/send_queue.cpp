// lwIP has no socket option for the send queue, so the TCP/IP task reads the connection's control block.
#include "kube32/platform/send_queue.hpp"

#include <esp_netif.h>
#include <lwip/api.h>
#include <lwip/tcp.h>

extern "C" { // the header declares its function outside its own such block
#include <lwip/priv/sockets_priv.h>
}

namespace kube32::platform {

size_t unacknowledged_bytes(int socket) {
    struct Query {
        int socket;
        size_t bytes;
    } query{socket, 0};
    const auto measure = [](void *argument) -> esp_err_t {
        Query &asked = *static_cast<Query *>(argument);
        const lwip_sock *found = lwip_socket_dbg_get_socket(asked.socket);
        const tcp_pcb *block = found != nullptr && found->conn != nullptr ? found->conn->pcb.tcp : nullptr;
        asked.bytes = block != nullptr ? block->snd_lbb - block->lastack : 0;
        return ESP_OK;
    };
    esp_netif_tcpip_exec(measure, &query);
    return query.bytes;
}

} // namespace kube32::platform
