// TCP without blocking, on the sockets that Linux and lwIP share, or on the USB link.
#include "kube32/net/stream.hpp"

#include "socket_calls.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_links.hpp"
#include "kube32/net/resolver.hpp"
#include "kube32/net/serial_link.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace kube32::net {

namespace {

// Peers that wait hold buffers of the network driver.
constexpr int backlog = 16; // less on boards that have fewer connections
constexpr uint32_t retry_ms = 100;
#ifdef __APPLE__
constexpr int keepalive_idle = TCP_KEEPALIVE;
#else
constexpr int keepalive_idle = TCP_KEEPIDLE;
#endif

bool would_block() {
    return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
}

void set(int socket, int level, int option, int value) {
    setsockopt(socket, level, option, &value, sizeof value);
}

// Answers go out as they are written, and a peer that has vanished is noticed.
void prepare(int socket) {
    fcntl(socket, F_SETFL, O_NONBLOCK);
    set(socket, IPPROTO_TCP, TCP_NODELAY, 1);
    set(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    set(socket, IPPROTO_TCP, keepalive_idle, limits::api_keepalive_idle_s);
    set(socket, IPPROTO_TCP, TCP_KEEPINTVL, limits::api_keepalive_interval_s);
    set(socket, IPPROTO_TCP, TCP_KEEPCNT, limits::api_keepalive_probes);
}

Error failed(std::string_view host, uint16_t port, std::string_view why) {
    std::string text(host);
    text += ':';
    Field(unsigned(port)).append_to(text);
    text += ": ";
    text += why;
    return Error(ErrorKind::io, std::move(text));
}

// lwIP reports a refused connection as a reset.
Error not_connected(std::string_view host, uint16_t port, int number) {
    const bool is_refused = number == ECONNREFUSED || number == ECONNRESET;
    const bool lacks_memory = number == ENOMEM || number == ENOBUFS;
    const ErrorCause other = lacks_memory ? ErrorCause::socket_memory : ErrorCause::none;
    return failed(host, port, std::strerror(number))
        .with_cause(is_refused ? ErrorCause::connection_refused : other);
}

Result<sockaddr_in> address_of(const std::string &host, uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    if (inet_pton(AF_INET, host.c_str(), &address.sin_addr) == 1) {
        return address;
    }
    addrinfo wanted{};
    wanted.ai_family = AF_INET;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo *found = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0 || found == nullptr) {
        return failed(host, port, "no such host");
    }
    address.sin_addr = reinterpret_cast<sockaddr_in *>(found->ai_addr)->sin_addr;
    freeaddrinfo(found);
    return address;
}

LinkSockets &link_sockets() {
    return SerialLink::current()->sockets();
}

async::Task<Result<Socket>> connect_over_link(usb_link::Purpose purpose, async::Loop &loop, std::string host,
                                              uint16_t port) {
    if (SerialLink::current()->is_up()) {
        Socket made(link_sockets().connect(host, port, purpose));
        if (!made) {
            co_return not_connected(host, port, errno);
        }
        co_await loop.writable(made.number());
        if (!link_sockets().is_broken(made.number())) {
            co_return made;
        }
    }
    if (SerialLink::current()->is_up()) {
        co_return failed(host, port, text::links::usb_refused.text)
            .with_cause(ErrorCause::connection_refused);
    }
    co_return failed(host, port, text::links::usb_down.text);
}

// -1 if nobody is waiting.
int accept_caller(int listener) {
    if (async::is_virtual(listener)) {
        return link_sockets().accept(listener);
    }
    const int socket = ::accept(listener, nullptr, nullptr);
    if (socket >= 0) {
        prepare(socket);
    }
    return socket;
}

} // namespace

Socket::~Socket() {
    if (async::is_virtual(number_)) {
        link_sockets().close(number_);
    } else if (number_ >= 0) {
        platform::note_traffic();
        ::close(number_);
    }
}

void Socket::reset_on_close() const {
    if (async::is_virtual(number_)) {
        link_sockets().reset_on_close(number_);
        return;
    }
    const linger none{1, 0};
    setsockopt(number_, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

bool Socket::was_reset() const {
    if (async::is_virtual(number_)) {
        return link_sockets().is_broken(number_);
    }
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(number_, SOL_SOCKET, SO_ERROR, &error, &size);
    return error == ECONNRESET || error == EPIPE;
}

bool TcpStream::has_peer() {
    const ssize_t got = socket_peek(socket_.number());
    return got > 0 || (got < 0 && would_block());
}

async::Task<bool> Stream::until_writable(async::Loop &loop, int socket) const {
    const auto writable = [](async::Loop &on, int number) -> async::Task<void> {
        co_await on.writable(number);
    };
    const bool is_in_time = co_await async::within(loop, write_deadline_ms_, writable(loop, socket));
    co_return is_in_time;
}

namespace {

constexpr size_t send_queue_bytes = 8192; // of heap, for one connection that is not paced
constexpr size_t segment_bytes = board::small_mtu - 40;

// The clients of a NodePort come several at once, and their send queues must leave the node its reserve.
bool queues_into_reserve(int socket) {
    return limits::tls_full_records == 0 && !memory::has_free(memory::Work::grows, send_queue_bytes) &&
           socket_queued_bytes(socket) > segment_bytes;
}

} // namespace

bool Stream::is_paced() {
    return limits::tls_full_records == 0 && SerialLink::current() == nullptr &&
           !memory::has_free(memory::Work::queues, send_queue_bytes);
}

// A peer delays the acknowledgment of a single segment, so one may remain.
async::Task<bool> Stream::until_acknowledged(async::Loop &loop, int socket) const {
    constexpr uint32_t longest_poll_ms = 32;
    const uint64_t until_ms = loop.now_ms() + write_deadline_ms_;
    for (uint32_t poll_ms = 2; is_paced() && socket_queued_bytes(socket) > segment_bytes;
         poll_ms = std::min(2 * poll_ms, longest_poll_ms)) {
        if (loop.now_ms() >= until_ms) {
            co_return false;
        }
        co_await loop.sleep(poll_ms);
    }
    co_return true;
}

async::Task<void> TcpStream::readable() {
    co_await loop_.readable(socket_.number());
}

async::Task<int32_t> TcpStream::read(MutableBytes into) {
    co_await loop_.fair_turn();
    while (true) {
        const ssize_t got = socket_receive(socket_.number(), into);
        if (got >= 0 || !would_block()) {
            co_return int32_t(got);
        }
        co_await loop_.readable(socket_.number());
    }
}

async::Task<bool> TcpStream::write(Bytes data) {
    constexpr uint32_t poll_ms = 8, most_polls = 500;
    co_await loop_.fair_turn();
    for (uint32_t polls = 0; polls < most_polls && queues_into_reserve(socket_.number()); polls++) {
        co_await loop_.sleep(poll_ms);
    }
    while (!data.empty()) {
        Bytes piece = data;
        if (is_paced()) {
            const bool is_in_time = co_await until_acknowledged(loop_, socket_.number());
            if (!is_in_time) {
                co_return false;
            }
            piece = piece.first(std::min(piece.size(), paced_bytes));
        }
        const ssize_t sent = socket_send(socket_.number(), piece);
        if (sent > 0) {
            data = data.subspan(size_t(sent));
        } else if (!would_block()) {
            co_return false;
        } else {
            const bool is_in_time = co_await until_writable(loop_, socket_.number());
            if (!is_in_time) {
                co_return false;
            }
        }
    }
    co_return true;
}

bool TcpStream::is_quiet() {
    return socket_peek(socket_.number()) < 0 && would_block();
}

void Socket::hang_up() const {
    socket_hang_up(number_);
}

std::string Socket::peer_address() const {
    if (async::is_virtual(number_)) {
        return std::string(usb_link::address);
    }
    sockaddr_in address{};
    socklen_t size = sizeof address;
    char text[INET_ADDRSTRLEN] = "";
    if (getpeername(number_, reinterpret_cast<sockaddr *>(&address), &size) == 0) {
        inet_ntop(AF_INET, &address.sin_addr, text, sizeof text);
    }
    return text;
}

namespace {

async::Task<Result<Socket>> connect_over_tcp(async::Loop &loop, std::string host, uint16_t port) {
    const auto found = co_await resolve(loop, host);
    if (!found) {
        co_return failed(host, port, "no such host");
    }
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = *found;
    Socket made(socket(AF_INET, SOCK_STREAM, 0));
    if (!made) {
        co_return not_connected(host, port, errno);
    }
    prepare(made.number());
    platform::note_traffic();
    if (::connect(made.number(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0) {
        if (errno != EINPROGRESS) {
            co_return not_connected(host, port, errno);
        }
        co_await loop.writable(made.number());
        int error = 0;
        socklen_t size = sizeof error;
        getsockopt(made.number(), SOL_SOCKET, SO_ERROR, &error, &size);
        if (error != 0) {
            co_return not_connected(host, port, error);
        }
    }
    co_return made;
}

} // namespace

async::Task<Result<Socket>> connect_for(usb_link::Purpose purpose, async::Loop &loop, std::string host,
                                        uint16_t port) {
    return SerialLink::current() != nullptr ? connect_over_link(purpose, loop, std::move(host), port)
                                            : connect_over_tcp(loop, std::move(host), port);
}

async::Task<Result<Socket>> connect(async::Loop &loop, std::string host, uint16_t port) {
    return connect_for(usb_link::Purpose::other, loop, std::move(host), port);
}

Error not_bound(std::string_view host, uint16_t port, int number) {
    return failed(host, port, std::strerror(number))
        .with_cause(number == EADDRINUSE ? ErrorCause::address_in_use : ErrorCause::none);
}

Error Listener::open(const std::string &host, uint16_t port) {
    if (SerialLink::current() != nullptr) {
        socket_ = Socket(link_sockets().listen(port));
        port_ = socket_ ? port : 0;
        return socket_ ? Error() : failed(host, port, std::strerror(errno));
    }
    const auto address = address_of(host, port);
    if (!address) {
        return Error(address.error().kind(), std::string(address.error().text()));
    }
    Socket made(socket(AF_INET, SOCK_STREAM, 0));
    set(made.number(), SOL_SOCKET, SO_REUSEADDR, 1);
    sockaddr_in own = *address;
    socklen_t size = sizeof own;
    auto *place = reinterpret_cast<sockaddr *>(&own);
    if (!made || bind(made.number(), place, size) != 0 ||
        listen(made.number(), std::min<int>(backlog, limits::api_connections)) != 0 ||
        getsockname(made.number(), place, &size) != 0) {
        return not_bound(host, port, errno);
    }
    fcntl(made.number(), F_SETFL, O_NONBLOCK);
    port_ = ntohs(own.sin_port);
    socket_ = std::move(made);
    return {};
}

async::Task<void> Listener::called() {
    co_await loop_.readable(socket_.number());
}

async::Task<Socket> Listener::accept() {
    while (true) {
        Socket made(accept_caller(socket_.number()));
        if (made) {
            co_return made;
        }
        if (would_block()) {
            co_await loop_.readable(socket_.number());
        } else { // no socket is free
            co_await loop_.sleep(retry_ms);
        }
    }
}

} // namespace kube32::net
