// lwIP's sockets reopen the window with each read, so these use the connection below the socket.
#include "kube32/platform/receive_window.hpp"

#include <esp_netif.h>
#include <lwip/api.h>
#include <lwip/tcp.h>

extern "C" { // the header declares its function outside its own such block
#include <lwip/priv/sockets_priv.h>
}

#include <algorithm>
#include <cerrno>

namespace kube32::platform {

// The rest of a frame stays where `recv` and `poll` look for it. The peer's FIN is left pending: once that is
// read, a `shutdown` detaches the connection from its socket, and nothing could drop its unsent data.
ssize_t receive_held(int socket, MutableBytes into) {
    lwip_sock &state = *lwip_socket_dbg_get_socket(socket);
    pbuf *&frame = state.lastdata.pbuf;
    if (frame == nullptr) {
        pbuf *arrived = nullptr;
        constexpr uint8_t flags = NETCONN_NOAUTORCVD | NETCONN_DONTBLOCK | NETCONN_NOFIN;
        const err_t error = netconn_recv_tcp_pbuf_flags(state.conn, &arrived, flags);
        if (netconn_is_flag_set(state.conn, NETCONN_FIN_RX_PENDING)) {
            return 0;
        }
        if (error != ERR_OK) {
            errno = err_to_errno(error);
            return -1;
        }
        frame = arrived;
    }
    const auto count = uint16_t(std::min<size_t>(into.size(), frame->tot_len));
    pbuf_copy_partial(frame, into.data(), count, 0);
    frame = pbuf_free_header(frame, count); // nullptr if nothing is left
    return count;
}

void reopen_window(int socket, size_t bytes) {
    netconn_tcp_recvd(lwip_socket_dbg_get_socket(socket)->conn, bytes);
}

// `listen` would turn a backlog of 0 into 1.
void admit_peer(int listener, bool is_admitted) {
    struct Change {
        netconn *connection;
        uint8_t backlog;
    } change{lwip_socket_dbg_get_socket(listener)->conn, uint8_t(is_admitted ? 1 : 0)};
    const auto apply = [](void *argument) -> esp_err_t {
        const Change &wanted = *static_cast<Change *>(argument);
        if (auto *block = reinterpret_cast<tcp_pcb_listen *>(wanted.connection->pcb.tcp)) {
            block->backlog = wanted.backlog;
        }
        return ESP_OK;
    };
    esp_netif_tcpip_exec(apply, &change);
}

} // namespace kube32::platform
