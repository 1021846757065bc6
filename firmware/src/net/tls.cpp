// Sessions of mbedTLS 2.28 (Debian) or 3.x (ESP-IDF) over sockets that do not block.
#include "kube32/net/tls.hpp"

#include "handshake_gate.hpp"
#include "server_check.hpp"
#include "socket_calls.hpp"
#include "tls_buffers.hpp"
#include "tls_records.hpp"
#include "work_ticket.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/base/assert.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/crypto_task.hpp"
#include "kube32/net/tls_support.hpp"
#include "kube32/platform/heap.hpp"

#include <mbedtls/asn1.h>
#include <mbedtls/ecp.h>
#include <mbedtls/error.h>
#include <mbedtls/oid.h>
#include <mbedtls/pk.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <mbedtls/x509_crt.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>

namespace kube32::net {

namespace {

// A peer that is silent for so long in the middle of a handshake lets others go on: it may compute, but not
// before it has greeted.
constexpr uint64_t thinks_ms = 1000;
constexpr uint64_t greets_ms = 50;
// A greeting has more bytes, and all of them come at once. One that does not is given up after a while.
constexpr size_t least_greeting = 64;
constexpr uint64_t greeting_late_ms = 2000;
constexpr uint32_t heap_wait_ms = 1000;
// A board without PSRAM frees memory only as it works off its backlog, one request at a time.
constexpr uint32_t short_heap_wait_ms = 2500;
constexpr uint32_t backlog_gap_ms = 250; // a longer pause between its requests ends it
constexpr uint32_t heap_poll_ms = 20;
constexpr size_t gcm_expansion_bytes = 24; // of a record: nonce and tag
constexpr size_t alert_bytes = 2;          // its level and description

static_assert(RecordReader::oversized == MBEDTLS_ERR_SSL_INVALID_RECORD);
static_assert(limits::tls_record_bytes == 2048, "see MBEDTLS_SSL_MAX_FRAG_LEN_2048");

bool has_small_records() {
    return limits::tls_full_records == 0;
}

// Waits until a handshake may begin, with `ticket` taken. One that runs out of memory is wasted, and starves
// the others meanwhile. False: the heap is still short, and the client has given up.
async::Task<bool> wait_for_heap(async::Loop &loop, WorkTicket &ticket, uint64_t since_ms, bool is_inbound) {
    const auto preferred = has_small_records() ? memory::Work::queues : memory::Work::keeps;
    uint64_t short_until_ms = loop.now_ms() + short_heap_wait_ms;
    while (true) {
        if (!ticket.take(loop, size_t(limits::tls_handshake_bytes))) {
            co_await ticket.wait(loop);
            if (is_inbound) { // the backlog needs no such session, and frees memory as it ends
                short_until_ms = std::max(short_until_ms, loop.now_ms() + backlog_gap_ms);
            }
        }
        const uint64_t waited_ms = loop.now_ms() - since_ms;
        const bool is_short =
            has_small_records() && !memory::has_free(memory::Work::keeps, limits::tls_handshake_bytes);
        const bool is_abandoned = is_inbound && waited_ms >= limits::kubelet_connect_ms;
        if (is_short && is_abandoned) {
            co_return false;
        }
        if (is_short) {
            WorkTicket::want_heap(loop);
        }
        const bool must_wait =
            is_short ? loop.now_ms() < short_until_ms
                     : waited_ms < heap_wait_ms && !memory::has_free(preferred, limits::tls_handshake_bytes);
        if (!must_wait) {
            co_return true;
        }
        // A kept claim would hold up the work that frees memory, and expire as the handshake begins.
        ticket.release();
        co_await loop.sleep(heap_poll_ms);
    }
}

// Left to itself mbedTLS picks P-521, which costs several times as much.
void restrict_to_p256_and_gcm(mbedtls_ssl_config &config) {
    static constexpr int suites[] = {MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
                                     MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, 0};
    mbedtls_ssl_conf_ciphersuites(&config, suites);
#if MBEDTLS_VERSION_MAJOR >= 3
    static constexpr uint16_t groups[] = {MBEDTLS_SSL_IANA_TLS_GROUP_SECP256R1, 0};
    mbedtls_ssl_conf_groups(&config, groups);
    mbedtls_ssl_conf_max_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_2);
#else
    static constexpr mbedtls_ecp_group_id curves[] = {MBEDTLS_ECP_DP_SECP256R1, MBEDTLS_ECP_DP_NONE};
    mbedtls_ssl_conf_curves(&config, curves);
#endif
}

PeerCertificate subject_of(const mbedtls_x509_crt &certificate) {
    PeerCertificate peer;
    size_t common_names = 0;
    for (const mbedtls_x509_name *part = &certificate.subject; part != nullptr; part = part->next) {
        const std::string_view value = as_text({part->val.p, part->val.len});
        if (MBEDTLS_OID_CMP(MBEDTLS_OID_AT_CN, &part->oid) == 0) {
            peer.name = value;
            common_names++;
        }
    }
    peer.serial = hex(Bytes(certificate.serial.p, certificate.serial.len));
    return common_names == 1 ? peer : PeerCertificate();
}

// Or newer.
void want_tls_1_2(mbedtls_ssl_config &config) {
#if MBEDTLS_VERSION_MAJOR >= 3
    mbedtls_ssl_conf_min_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_2);
#else
    mbedtls_ssl_conf_min_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3);
#endif
}

// Only a client can negotiate the record size. A kubelet asks for it by ALPN instead.
int request_small_records(mbedtls_ssl_config &config, bool is_server) {
    static const char *protocols[] = {names::alpn_small_records.data(), "http/1.1", nullptr};
    restrict_to_p256_and_gcm(config);
#if defined(MBEDTLS_SSL_SESSION_TICKETS) && defined(MBEDTLS_SSL_CLI_C)
    mbedtls_ssl_conf_session_tickets(&config, MBEDTLS_SSL_SESSION_TICKETS_DISABLED);
#endif
    return is_server ? mbedtls_ssl_conf_alpn_protocols(&config, protocols)
                     : mbedtls_ssl_conf_max_frag_len(&config, MBEDTLS_SSL_MAX_FRAG_LEN_2048);
}

} // namespace

// An error of mbedTLS is the sum of a high-level and a low-level code.
bool is_out_of_memory(int code) {
    const int low = -(-code & 0x7F);
    const int high = code - low;
    return low == MBEDTLS_ERR_MPI_ALLOC_FAILED || low == MBEDTLS_ERR_ASN1_ALLOC_FAILED ||
           high == MBEDTLS_ERR_SSL_ALLOC_FAILED || high == MBEDTLS_ERR_X509_ALLOC_FAILED ||
           high == MBEDTLS_ERR_ECP_ALLOC_FAILED || high == MBEDTLS_ERR_PK_ALLOC_FAILED;
}

Error tls_error(std::string_view what, int code) {
    char why[128];
    mbedtls_strerror(code, why, sizeof why);
    std::string text("TLS: ");
    text += what;
    text += ": ";
    const bool is_untrusted = code == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED;
    text += is_untrusted ? "Certificate verification failed" : why;
    const ErrorCause other = is_out_of_memory(code) ? ErrorCause::tls_memory : ErrorCause::tls;
    return Error(ErrorKind::io, text).with_cause(is_untrusted ? ErrorCause::untrusted_certificate : other);
}

struct Tls::State {
    State() {
        mbedtls_ssl_config_init(&config);
        mbedtls_x509_crt_init(&trusted);
        mbedtls_x509_crt_init(&own);
        mbedtls_pk_init(&key);
    }
    ~State() {
        mbedtls_ssl_config_free(&config);
        mbedtls_x509_crt_free(&trusted);
        mbedtls_x509_crt_free(&own);
        mbedtls_pk_free(&key);
    }
    State(const State &) = delete;
    State &operator=(const State &) = delete;

    HandshakeGate &gate_on(async::Loop &loop) {
        gate = HandshakeGate::shared(loop);
        return *gate;
    }

    mbedtls_ssl_config config;
    mbedtls_x509_crt trusted;
    mbedtls_x509_crt own;
    mbedtls_pk_context key;
    bool is_server = false;
    bool verifies_peer = false;
    uint8_t greeted = 0;
    std::shared_ptr<HandshakeGate> gate;              // with small records
    std::array<std::optional<async::Turn>, 2> greets; // whose handshake it is
    std::unique_ptr<ServerCheck> outside;
};

// What a handshake step needs. The crypto task shares it, because the session may be dropped meanwhile.
struct Tls::Context {
    Context(std::shared_ptr<State> its_state, Socket its_socket)
        : state(std::move(its_state)), socket(std::move(its_socket)) {
        mbedtls_ssl_init(&ssl);
        mbedtls_ssl_set_bio(&ssl, this, send, receive, nullptr);
    }
    ~Context() {
        notify_close();
        mbedtls_ssl_free(&ssl);
    }
    Context(const Context &) = delete;
    Context &operator=(const Context &) = delete;

    void notify_close() {
        if (!std::exchange(is_closing, true)) {
            mbedtls_ssl_close_notify(&ssl);
        }
    }
    int set_up() {
        const heap::LargeOffBoard fixed_buffers(MBEDTLS_SSL_OUT_CONTENT_LEN); // see RecordBuffer
        return mbedtls_ssl_setup(&ssl, &state->config);
    }
    int handshake() {
        const heap::RareFailures arithmetic;
        const int code = send_buffer.acquire(limits::tls_record_bytes) ? mbedtls_ssl_handshake(&ssl)
                                                                       : MBEDTLS_ERR_SSL_ALLOC_FAILED;
        release_buffers(code);
        return code;
    }
    int read(MutableBytes into) {
        const bool parses_record = mbedtls_ssl_get_bytes_avail(&ssl) == 0;
        const bool has_buffer = !parses_record || hold_buffer_for_alert();
        const int got =
            has_buffer ? mbedtls_ssl_read(&ssl, into.data(), into.size()) : MBEDTLS_ERR_SSL_ALLOC_FAILED;
        release_receive_buffer();
        if (free_send_buffer(ssl)) {
            send_buffer.release();
        }
        return got;
    }
    // Without PSRAM, the buffer holds only an alert. That is safe: it outlasts the read only with an unsent
    // alert in it, and the next write then does nothing but send that.
    bool hold_buffer_for_alert() {
        const size_t content_bytes = has_small_records() ? alert_bytes : size_t(limits::tls_record_bytes);
        const bool is_counted = send_buffer.is_acquired() || send_buffer.acquire(content_bytes);
        return is_counted && allocate_send_buffer(ssl, content_bytes);
    }
    // A client always writes small records, because its peer may be a kubelet that accepts no others.
    int write(Bytes data) {
        const size_t size = state->is_server && !has_small_records()
                                ? data.size()
                                : std::min<size_t>(data.size(), limits::tls_record_bytes);
        const int sent = send_buffer.acquire(limits::tls_record_bytes)
                             ? mbedtls_ssl_write(&ssl, data.data(), size)
                             : MBEDTLS_ERR_SSL_ALLOC_FAILED;
        release_buffers(sent);
        return sent;
    }
    void release_receive_buffer() {
        if (records.body_left() == 0 && mbedtls_ssl_get_bytes_avail(&ssl) == 0) {
            receive_buffer.release();
        }
    }
    void release_buffers(int code) {
        release_receive_buffer();
        if (code != MBEDTLS_ERR_SSL_WANT_WRITE) {
            send_buffer.release();
        }
    }
    static int send(void *self, const unsigned char *data, size_t size) {
        Context &context = *static_cast<Context *>(self);
        KUBE32_ASSERT(context.send_buffer.is_acquired() || context.is_closing);
        const ssize_t sent = socket_send(context.socket.number(), {data, size});
        const int code = result(sent, MBEDTLS_ERR_SSL_WANT_WRITE);
        context.has_failed_send |= code == MBEDTLS_ERR_SSL_INTERNAL_ERROR;
        return code;
    }
    static int receive(void *self, unsigned char *into, size_t size) {
        Context &context = *static_cast<Context *>(self);
        if (overflows_receive_buffer(context.ssl, into, size)) {
            return MBEDTLS_ERR_SSL_INVALID_RECORD;
        }
        const bool is_header = context.records.body_left() == 0;
        const int delivered = context.records.read({into, size}, [&context](MutableBytes part) {
            const ssize_t got = socket_receive(context.socket.number(), part);
            context.received += size_t(std::max<ssize_t>(got, 0));
            const int code = result(got, MBEDTLS_ERR_SSL_WANT_READ);
            // ESP-IDF logs any other code as an error, but it is normal for a peer to reset its connection.
            context.is_broken |= code == MBEDTLS_ERR_SSL_INTERNAL_ERROR;
            return context.is_broken ? MBEDTLS_ERR_SSL_CONN_EOF : code;
        });
        if (!is_header && context.records.body_left() == 0 && context.is_abandoned_hello()) {
            return MBEDTLS_ERR_SSL_CONN_EOF;
        }
        // A handshake can send an encrypted alert too. ESP-IDF frees this buffer after the step.
        if (delivered > 0 && !allocate_send_buffer(context.ssl, limits::tls_record_bytes)) {
            return MBEDTLS_ERR_SSL_ALLOC_FAILED;
        }
        const size_t announced = is_header ? context.records.body_left() : 0;
        return announced == 0 || context.receive_buffer.acquire(announced) ? delivered
                                                                           : MBEDTLS_ERR_SSL_ALLOC_FAILED;
    }
    // Call it after each record. A client may give up while it waits for the handshake gate. Computing its
    // handshake would make the next one give up too, without end.
    bool is_abandoned_hello() {
        return !std::exchange(has_record, true) && state->is_server && has_small_records() &&
               socket_peek(socket.number()) == 0;
    }
    static int result(ssize_t size, int wait) {
        const bool blocked = errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
        return size >= 0 ? int(size) : blocked ? wait : MBEDTLS_ERR_SSL_INTERNAL_ERROR;
    }

    const std::shared_ptr<State> state;
    Socket socket;
    mbedtls_ssl_context ssl;
    RecordReader records{has_small_records() ? size_t(limits::tls_record_bytes + gcm_expansion_bytes)
                                             : UINT16_MAX};
    RecordBuffer receive_buffer, send_buffer;
    size_t received = 0; // bytes
    int step_result = 0;
    bool has_record = false;
    bool has_failed_send = false;
    bool is_closing = false; // ESP-IDF allocates the send buffer for the last alert by itself
    bool is_broken = false;  // by a socket error, which mbedTLS takes for the end of the stream
};

class Tls::Session final : public Stream {
  public:
    Session(async::Loop &loop, std::shared_ptr<Context> context)
        : loop_(loop), context_(std::move(context)) {}

    // The handshake. `turns`: who computes for one.
    async::Task<Error> greet(const Tls &tls, async::Turn &turns, std::string server_name) {
        State &state = *tls.state_;
        const uint64_t since_ms = loop_.now_ms(); // the peer's patience runs from here
        std::optional<HandshakeGate::Pass> pass;
        if (has_small_records()) {
            const bool may_begin = co_await pass.emplace(state.gate_on(loop_)).take(socket_, state.is_server);
            if (!may_begin) {
                co_return Error(ErrorKind::io, "TLS: another handshake is in progress")
                    .with_cause(ErrorCause::tls);
            }
        }
        WorkTicket ticket;
        const bool has_heap = co_await wait_for_heap(loop_, ticket, since_ms, state.is_server);
        if (!has_heap) {
            co_return tls_error("handshake", MBEDTLS_ERR_SSL_ALLOC_FAILED);
        }
        int code = context_->set_up();
        if (code == 0 && !server_name.empty()) {
            code = mbedtls_ssl_set_hostname(&ssl_, server_name.c_str());
        }
        if (state.outside) {
            state.outside->server_name = std::move(server_name);
        }
        std::optional<async::Turn::Taken> mine;
        while (code == 0 || waits(code)) {
            if (!mine) {
                async::Turn::Taken taken = co_await turns.take();
                mine.emplace(std::move(taken));
            }
            co_await handshake_step();
            code = context_->step_result;
            if (state.outside && !waits(code)) {
                state.outside->note_outcome(ssl_,
                                            context_->has_failed_send ? MBEDTLS_ERR_SSL_CONN_EOF : code);
            }
            if (code == 0) {
                remember_peer();
                if (pass && (state.is_server ? peer_name() == names::user_apiserver : state.verifies_peer)) {
                    state.gate->trust(socket_, state.is_server);
                }
                co_return Error();
            }
            if (waits(code)) {
                const bool has_greeted = !state.is_server || context_->received >= least_greeting;
                const bool answers =
                    co_await async::within(loop_, has_greeted ? thinks_ms : greets_ms, peer(code));
                if (!answers) {
                    mine.reset();
                    const bool goes_on = co_await async::within(
                        loop_, has_greeted ? limits::api_handshake_ms : greeting_late_ms, peer(code));
                    if (!goes_on) {
                        break;
                    }
                }
            }
        }
        if (!state.is_server && is_out_of_memory(code)) {
            memory::node_shortage.note_failure(loop_.now_ms());
        }
        if (Error refusal = state.outside ? state.outside->refusal() : Error()) {
            co_return refusal;
        }
        co_return tls_error("handshake", has_wrong_usage() ? MBEDTLS_ERR_X509_CERT_VERIFY_FAILED : code);
    }

    async::Task<void> readable() override {
        if (mbedtls_ssl_get_bytes_avail(&ssl_) == 0) {
            co_await loop_.readable(socket_.number());
        }
    }

    async::Task<int32_t> read(MutableBytes into) override {
        co_await loop_.fair_turn();
        while (true) {
            const int got = context_->read(into);
            if (got == 0 && context_->is_broken) {
                co_return MBEDTLS_ERR_SSL_CONN_EOF;
            }
            if (!waits(got)) {
                co_return got == MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY ? 0 : got;
            }
            co_await turn(got);
        }
    }

    async::Task<bool> write(Bytes data) override {
        co_await loop_.fair_turn();
        while (!data.empty()) {
            Bytes piece = data;
            if (is_paced()) {
                const bool is_in_time = co_await until_acknowledged(loop_, socket_.number());
                if (!is_in_time) {
                    co_return false;
                }
                piece = piece.first(std::min(piece.size(), paced_bytes));
            }
            int sent = context_->write(piece);
            while (sent == MBEDTLS_ERR_SSL_WANT_WRITE) { // mbedTLS needs the same arguments again
                const bool is_in_time = co_await until_writable(loop_, socket_.number());
                sent = is_in_time ? context_->write(piece) : 0;
            }
            if (sent <= 0) {
                co_return false;
            }
            data = data.subspan(size_t(sent));
        }
        co_return true;
    }

    void end_writes() override { context_->notify_close(); }
    void hang_up() override { socket_.hang_up(); }
    void reset_on_close() override { socket_.reset_on_close(); }
    bool was_reset() override { return socket_.was_reset(); }
    bool is_quiet() override {
        return mbedtls_ssl_get_bytes_avail(&ssl_) == 0 && socket_peek(socket_.number()) < 0 &&
               (errno == EAGAIN || errno == EWOULDBLOCK);
    }

    std::string_view peer_name() const override { return peer_ ? std::string_view(peer_->name) : ""; }
    const PeerCertificate *peer_certificate() const override { return peer_ ? &*peer_ : nullptr; }
    std::string peer_address() const override { return socket_.peer_address(); }

  private:
    static bool waits(int code) {
        return code == MBEDTLS_ERR_SSL_WANT_READ || code == MBEDTLS_ERR_SSL_WANT_WRITE;
    }
    async::Loop::Ready turn(int code) {
        return code == MBEDTLS_ERR_SSL_WANT_WRITE ? loop_.writable(socket_.number())
                                                  : loop_.readable(socket_.number());
    }
    async::Task<void> peer(int code) { co_await turn(code); }
    async::Task<void> handshake_step() {
        return off_loop(loop_, [context = context_] { context->step_result = context->handshake(); });
    }
    // mbedTLS reports a certificate that is meant for another purpose as a malformed message.
    bool has_wrong_usage() const {
        const uint32_t flags = mbedtls_ssl_get_verify_result(&ssl_);
        const bool is_verified = context_->state->verifies_peer && flags != UINT32_MAX;
        return is_verified &&
               (flags & (MBEDTLS_X509_BADCERT_KEY_USAGE | MBEDTLS_X509_BADCERT_EXT_KEY_USAGE)) != 0;
    }
    // Where certificates are optional, the handshake succeeds even with one that failed verification.
    void remember_peer() {
        if (const mbedtls_x509_crt *certificate = mbedtls_ssl_get_peer_cert(&ssl_)) {
            peer_ = mbedtls_ssl_get_verify_result(&ssl_) == 0 ? subject_of(*certificate) : PeerCertificate();
            // Only renegotiation would need it again. This leaves an empty certificate, and saves 0.8 KB.
            mbedtls_x509_crt_free(const_cast<mbedtls_x509_crt *>(certificate));
        }
    }

    async::Loop &loop_;
    const std::shared_ptr<Context> context_;
    Socket &socket_ = context_->socket;
    mbedtls_ssl_context &ssl_ = context_->ssl;
    std::optional<PeerCertificate> peer_;
};

Tls::Tls() : state_(std::make_shared<State>()) {}

Tls::~Tls() = default;

Result<std::unique_ptr<Tls>> Tls::make(const std::string &ca, const Identity *identity, bool server) {
    const heap::RareFailures arithmetic;
    set_tls_allocator();
    std::unique_ptr<Tls> made(new Tls);
    State &state = *made->state_;
    state.is_server = server;
    state.verifies_peer = !ca.empty();
    const char *what = "settings";
    int code =
        mbedtls_ssl_config_defaults(&state.config, server ? MBEDTLS_SSL_IS_SERVER : MBEDTLS_SSL_IS_CLIENT,
                                    MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT);
    mbedtls_ssl_conf_rng(&state.config, tls_random, nullptr);
    want_tls_1_2(state.config);
    mbedtls_ssl_conf_authmode(&state.config,
                              ca.empty() ? MBEDTLS_SSL_VERIFY_NONE : MBEDTLS_SSL_VERIFY_REQUIRED);
    if (code == 0 && has_small_records()) {
        code = request_small_records(state.config, server);
    }
    if (code == 0 && !ca.empty()) {
        what = "the cluster's CA";
        code = mbedtls_x509_crt_parse(&state.trusted, pem_data(ca), ca.size() + 1);
        mbedtls_ssl_conf_ca_chain(&state.config, &state.trusted, nullptr);
    }
    if (code == 0 && identity != nullptr) {
        what = "this node's certificate";
        restrict_to_p256_and_gcm(state.config);
        code = mbedtls_x509_crt_parse(&state.own, pem_data(identity->certificate),
                                      identity->certificate.size() + 1);
        code = code != 0 ? code : parse_key(state.key, identity->key);
        code = code != 0 ? code : mbedtls_ssl_conf_own_cert(&state.config, &state.own, &state.key);
    }
    if (code != 0) {
        return tls_error(what, code);
    }
    return made;
}

Result<std::unique_ptr<Tls>> Tls::for_client(const std::string &ca, const Identity *identity) {
    return make(ca, identity, false);
}

Result<std::unique_ptr<Tls>> Tls::for_server(const std::string &ca, const Identity &identity) {
    return make(ca, &identity, true);
}

Result<std::unique_ptr<Tls>> Tls::for_api_server(const std::string &ca, const Identity &identity) {
    auto made = for_server(ca, identity);
    if (made) {
        mbedtls_ssl_conf_authmode(&(*made)->state_->config, MBEDTLS_SSL_VERIFY_OPTIONAL);
    }
    return made;
}

Result<std::unique_ptr<Tls>> Tls::for_outside(const OutsideOptions &options) {
    auto made = for_client("", nullptr);
    if (!made) {
        return made;
    }
    const heap::RareFailures arithmetic;
    State &state = *(*made)->state_;
    state.outside = std::make_unique<ServerCheck>();
    if (Error error = state.outside->configure(state.config, options)) {
        return error;
    }
    return made;
}

const TlsDetails &Tls::details() const {
    return state_->outside->details;
}

bool Tls::admits(async::Loop &loop, const Socket &socket) {
    return !has_small_records() || state_->gate_on(loop).admits(socket);
}

async::Task<Result<std::unique_ptr<Stream>>> Tls::open(async::Loop &loop, Socket socket,
                                                       std::string server_name) {
    // A handshake takes a chip a second of arithmetic, and a busy computer too. A few at a time get through;
    // all at once are all too late, and come again.
    std::optional<async::Turn> &greets = state_->greets[state_->greeted++ % state_->greets.size()];
    if (!greets) {
        greets.emplace(loop);
    }
    auto session = std::make_unique<Session>(loop, std::make_shared<Context>(state_, std::move(socket)));
    auto greeted = co_await async::within(loop, limits::api_handshake_ms,
                                          session->greet(*this, *greets, std::move(server_name)));
    if (!greeted || *greeted) {
        co_return greeted ? std::move(*greeted) : Error(ErrorKind::io, "the TLS handshake timed out");
    }
    co_return std::unique_ptr<Stream>(std::move(session));
}

} // namespace kube32::net
