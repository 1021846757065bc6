#include "table.hpp"

#include "tls_report.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/messages_sockets.hpp"

#include <algorithm>

namespace kube32::kubelet {

SocketTable::SocketTable(SocketPool &pool, const client::Object &pod, JsonView container, async::Signal &stir,
                         Log &log)
    : pool_(pool), share_(SocketShare::of(container)), context_(pool.loop, stir, log, share_.sockets),
      reviews_(pool.loop, pool.api, pod.namespace_().append("/").append(pod.name())) {
    pool_.reserve(share_);
}

SocketTable::~SocketTable() {
    while (!entries_.empty()) {
        if (entries_.front().is_request) {
            entries_.pop_front();
        } else {
            SocketTable::close(entries_.front().id);
        }
    }
    for (std::unique_ptr<Connection> &connection : context_.take_lingering()) {
        pool_.adopt(std::move(connection));
    }
    pool_.release(share_);
}

SocketTable::Entry *SocketTable::find(uint32_t id) {
    for (Entry &entry : entries_) {
        if (entry.id == id) {
            return &entry;
        }
    }
    return nullptr;
}

SocketTable::Entry &SocketTable::add(uint32_t id, bool is_request) {
    (is_request ? open_requests_ : context_.used_sockets)++;
    Entry &entry = entries_.emplace_back();
    entry.id = id;
    entry.is_request = is_request;
    return entry;
}

int32_t SocketTable::connect(uint32_t id, std::string_view host, wasm::SocketPort port) {
    if (find(id) != nullptr) {
        return abi::K32_ERR_EXIST;
    }
    if (context_.used_sockets >= share_.sockets) {
        return none_left();
    }
    Entry &entry = add(id, false);
    entry.dialer =
        std::make_unique<Dialer>(context_, reviews_, SocketTarget{std::string(host), port}, entry.connection);
    entry.wait.note_opening(pool_.loop.now_ms());
    return 0;
}

uint64_t SocketTable::awaited_since_ms(const Entry &entry) const {
    const bool counts = entry.dialer != nullptr && !entry.is_ended;
    return counts ? entry.wait.since_ms(pool_.loop.now_ms()) : ReplyWait::never;
}

uint64_t SocketTable::awaited_since_ms() const {
    uint64_t oldest = ReplyWait::never;
    for (const Entry &entry : entries_) {
        oldest = std::min(oldest, awaited_since_ms(entry));
    }
    return oldest;
}

void SocketTable::end_awaited() {
    for (Entry &entry : entries_) {
        if (awaited_since_ms(entry) != ReplyWait::never) {
            entry.is_ended = true;
            context_.wake();
        }
    }
}

bool SocketTable::may_accept(const Port &port) const {
    return &port == requests_ ? open_requests_ < abi::net_requests : context_.used_sockets < share_.sockets;
}

int32_t SocketTable::accept(uint32_t id, wasm::SocketPort port, MutableBytes peer) {
    if (find(id) != nullptr) {
        return abi::K32_ERR_EXIST;
    }
    int32_t result = port_status(port) < 0 ? abi::K32_ERR_PERM : abi::K32_ERR_AGAIN;
    for (const auto &[number, candidate] : ports_) {
        if (number != port || !candidate->has_peer()) {
            continue;
        }
        const bool is_request = candidate.get() == requests_;
        if (!may_accept(*candidate)) {
            result = abi::K32_ERR_MFILE;
            continue;
        }
        Entry &entry = add(id, is_request);
        entry.connection = candidate->accept();
        if (!peer.empty()) { // both are in network byte order already
            store_le<uint32_t>(peer.data(), entry.connection->peer.address);
            store_le<uint16_t>(peer.data() + sizeof(uint32_t), entry.connection->peer.port);
        }
        return 0;
    }
    return result;
}

// It logs why a TCP client waits. The other limits need no advice: a UDP server then forgets an older peer,
// and requests have their turn soon.
int32_t SocketTable::port_status(wasm::SocketPort port) {
    bool is_declared = false;
    for (const auto &[number, candidate] : ports_) {
        if (number != port) {
            continue;
        }
        if (candidate->has_peer() && may_accept(*candidate)) {
            return abi::K32_NET_READABLE;
        }
        if (candidate->has_peer() && candidate.get() != requests_ && !port.is_udp) {
            none_left();
        }
        is_declared = true;
    }
    return is_declared ? 0 : undeclared(port);
}

int32_t SocketTable::status(uint32_t id, uint32_t flags) {
    const int32_t result = status(id);
    if (Entry *entry = find(id)) {
        entry->wait.note_status(result, flags);
    }
    return result;
}

int32_t SocketTable::status(uint32_t id) {
    const Entry *entry = find(id);
    if (entry == nullptr || entry->is_ended) {
        return abi::K32_ERR_CONNRESET;
    }
    return entry->connection != nullptr ? entry->connection->status() : entry->dialer->error();
}

int32_t SocketTable::check_open(uint32_t id, Connection *&connection) {
    if (const int32_t found = status(id); found < 0) {
        return found;
    }
    connection = find(id)->connection.get();
    if (connection == nullptr) {
        return abi::K32_ERR_AGAIN;
    }
    return 0;
}

int32_t SocketTable::send(uint32_t id, Bytes data) {
    Connection *connection = nullptr;
    int32_t result = check_open(id, connection);
    if (result == 0) {
        result = connection->send(data);
        connection->refresh();
    }
    if (Entry *entry = find(id)) {
        entry->wait.note_send(result, pool_.loop.now_ms());
    }
    return result;
}

int32_t SocketTable::receive(uint32_t id, MutableBytes into) {
    Connection *connection = nullptr;
    int32_t result = check_open(id, connection);
    if (result == 0) {
        result = connection->receive(into);
        connection->refresh();
    }
    if (Entry *entry = find(id)) {
        entry->wait.note_receive(result, pool_.loop.now_ms());
    }
    return result;
}

int32_t SocketTable::start_tls(uint32_t id, const wasm::TlsOptions &options) {
    if (const int32_t found = status(id); found < 0) {
        return found;
    }
    if (limits::node_tls_sessions == 0) {
        return abi::K32_ERR_NOTSUP;
    }
    Dialer *dialer = find(id)->dialer.get();
    if (dialer == nullptr || !dialer->can_start_tls()) {
        return abi::K32_ERR_INVAL;
    }
    uint32_t sessions = 0;
    for (const Entry &entry : entries_) {
        sessions += entry.dialer != nullptr && entry.dialer->has_tls() ? 1 : 0;
    }
    if (sessions >= share_.tls_sessions) {
        context_.log(std::string(text::sockets::no_session.text));
        return abi::K32_ERR_MFILE;
    }
    dialer->start_tls(options);
    find(id)->wait.note_opening(pool_.loop.now_ms());
    return 0;
}

int32_t SocketTable::report_tls(uint32_t id, uint32_t report, uint32_t index, MutableBytes into) {
    if (limits::node_tls_sessions == 0) {
        return abi::K32_ERR_NOTSUP;
    }
    if (report == abi::K32_NET_TLS_SUITES) {
        return report_suite(index, into);
    }
    const Entry *entry = find(id);
    if (entry == nullptr) {
        return abi::K32_ERR_CONNRESET;
    }
    const Dialer *dialer = entry->dialer.get();
    if (dialer == nullptr || !dialer->has_tls()) {
        return 0;
    }
    const bool is_open = entry->connection != nullptr;
    if (!is_open && dialer->error() == 0) {
        return abi::K32_ERR_AGAIN;
    }
    const net::TlsDetails *details = dialer->tls_details();
    if (report == abi::K32_NET_TLS_FAILURE) {
        return details == nullptr ? 0 : report_failure(*details, into);
    }
    if (!is_open) {
        return dialer->error();
    }
    if (details == nullptr) { // a test's mock has no TLS
        return 0;
    }
    return report == abi::K32_NET_TLS_CIPHER ? report_cipher(*details, into)
                                             : report_certificate(*details, index, into);
}

int32_t SocketTable::close(uint32_t id) {
    Entry *entry = find(id);
    if (entry == nullptr) {
        return abi::K32_ERR_CONNRESET;
    }
    (entry->is_request ? open_requests_ : context_.used_sockets)--;
    entry->dialer.reset();
    if (entry->connection != nullptr) {
        entry->connection->close();
        context_.linger(std::move(entry->connection));
    }
    entries_.remove_if([id](const Entry &other) { return other.id == id; });
    for (const DeclaredPort &declared : ports_) {
        if (declared.port->has_peer() && may_accept(*declared.port)) {
            context_.wake();
        }
    }
    return 0;
}

int32_t SocketTable::none_left() {
    context_.log(words(text::sockets::none_left, share_.sockets));
    return abi::K32_ERR_MFILE;
}

int32_t SocketTable::undeclared(wasm::SocketPort port) {
    context_.log(words(text::sockets::undeclared, port_text(port)));
    return abi::K32_ERR_PERM;
}

} // namespace kube32::kubelet
