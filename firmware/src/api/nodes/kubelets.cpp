#include "kube32/api/nodes/kubelets.hpp"

#include "kube32/api/identity/credentials.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/proxy/generation.hpp"

namespace kube32::api {

// A response keeps its link, which the node may lose meanwhile.
struct KubeletLink {
    KubeletLink(async::Loop &its_loop, net::Place place) : loop(its_loop), client(loop, std::move(place)) {}
    async::Loop &loop;
    net::Client client;
    std::string node, address;
    std::string proof;
    uint64_t used_ms = 0;
    uint64_t generation = 0;
    size_t background_requests = 0;
    bool is_local = false;
    bool is_unlinked = false;
    bool has_idle = false; // the client may be keeping its one idle socket
};

namespace {

// A node may have rebooted without closing a connection that is idle for longer.
constexpr uint64_t keep_alive_ms = 60'000;
constexpr uint64_t background_wait_ms = 2000;
constexpr size_t small_answer_bytes = 32 * 1024;

Failure never_sent(Failure failure) {
    return std::move(failure).with_header(names::header_not_delivered, "true");
}

// A host name would be resolved, and could stall the loop.
bool is_ip_address(std::string_view host) {
    return !host.empty() && host.find_first_not_of(contains(host, ":") ? "0123456789abcdefABCDEF:."
                                                                       : "0123456789.") == host.npos;
}

// `error` is nullptr after a timeout.
Failure kubelet_failure(const KubeletLink &link, const Error *error) {
    const auto unreachable = [&](uint32_t code, Arg why) {
        return Failure(code, say(text::answers::node_unreachable, link.node, link.address, why));
    };
    if (error == nullptr) {
        return unreachable(504, text::migration::no_answer);
    }
    if (error->kind() == ErrorKind::cut) {
        return unreachable(503, text::migration::closed);
    }
    std::string_view why = error->text();
    const bool is_impostor =
        error->cause() == ErrorCause::tls || error->cause() == ErrorCause::untrusted_certificate;
    consume(why, cat(link.address, ": "));
    return never_sent(unreachable(is_impostor ? 502 : 503, why).with_reason("ServiceUnavailable"));
}

} // namespace

bool CountedUse::take(size_t &counter, size_t limit, size_t amount) {
    if (counter_ == nullptr && counter + amount <= limit) {
        counter_ = &counter;
        amount_ = amount;
        counter += amount;
    }
    return counter_ != nullptr;
}

void CountedUse::release() {
    if (counter_ != nullptr) {
        *std::exchange(counter_, nullptr) -= amount_;
    }
}

KubeletStream::KubeletStream() : answer_ms(uint32_t(limits::kubelet_answer_ms)) {}

KubeletStream::~KubeletStream() {
    close();
}

void KubeletStream::close() {
    if (response_) {
        response_.reset();
        link_->has_idle = !link_->is_local;
        if (link_->is_unlinked) {
            link_->client.renew();
        }
    }
    background_.release();
    link_.reset();
    connection_.release();
}

async::Task<int32_t> KubeletStream::read(MutableBytes into) {
    const auto got =
        co_await async::within(link_->loop, is_endless ? UINT32_MAX : answer_ms, response_->read(into));
    has_stalled = !got;
    co_return got.value_or(-1);
}

async::Task<Value> KubeletStream::read_json(size_t most) {
    std::string body;
    Value parsed;
    const auto got = co_await async::within(link_->loop, answer_ms, response_->read_all(body, most));
    if (!got.value_or(false) || Value::parse(body, parsed)) {
        parsed = Value();
    }
    co_return parsed;
}

Kubelets::Kubelets(Cluster &cluster) : cluster_(cluster) {
    cluster.subscribe(Kind::Node, *this);
}

Kubelets::~Kubelets() = default;

void Kubelets::changed(Kind, const Value &old, const Value &now) {
    if (!now || is_true(old, "Ready") != is_true(now, "Ready")) {
        unlink(name_of(old));
        silent_until.erase(name_of(old));
    }
    if (!now) {
        least_generations_.erase(name_of(old));
    }
}

void Kubelets::unlink(std::string_view node) {
    for (auto &link : links_) {
        if (link->node == node) {
            link->is_unlinked = true;
            link->client.renew();
            link.swap(links_.back());
            links_.pop_back();
            return;
        }
    }
}

void Kubelets::close_surplus_idle() {
    size_t open = busy_connections_;
    for (const auto &link : links_) {
        if (link->has_idle && ++open > limits::cluster_kubelet_connections) {
            link->client.renew();
            link->has_idle = false;
        }
    }
}

Failure Kubelets::link_to(std::string_view node, std::shared_ptr<KubeletLink> &into) {
    const Value object = cluster_.get(Kind::Node, {}, node);
    if (!object) {
        return never_sent(not_found(resource_of(Kind::Node), node));
    }
    const Credentials &credentials = *cluster_.credentials;
    const std::string_view host = object.at("status.addresses").find("type", "InternalIP").str("address");
    const Value &endpoint = object.at("status.daemonEndpoints.kubeletEndpoint");
    const int64_t port = endpoint["Port"].integer(endpoint["port"].integer());
    if (!credentials.is_local(node) && (!is_ip_address(host) || port <= 0 || port > UINT16_MAX)) {
        return never_sent(Failure(503, say(text::answers::node_unknown_address, node)));
    }
    std::string address = cat(host, ":", port);
    const uint64_t now_ms = cluster_.loop.now_ms();
    for (const auto &link : links_) {
        if (link->node == node && link->address == address && link->proof == credentials.proof_of(node) &&
            now_ms - link->used_ms < keep_alive_ms) {
            into = link;
        }
    }
    if (!into) {
        unlink(node);
        into = std::make_shared<KubeletLink>(cluster_.loop,
                                             credentials.kubelet_place(node, host, uint16_t(port)));
        into->node = node;
        into->is_local = credentials.is_local(node);
        into->address = std::move(address);
        into->proof = credentials.proof_of(node);
        links_.push_back(into);
    }
    into->used_ms = now_ms;
    return {};
}

// A node's generation rises when it has abandoned a request, which may already be on its way to a kubelet.
Failure Kubelets::admit(std::string_view origin, std::optional<std::string_view> generation) {
    if (origin.empty()) {
        return {};
    }
    const auto before = uint64_t(least_generations_[origin].integer());
    uint64_t least = before;
    const bool is_admitted = proxy::admits(least, generation);
    if (least != before) {
        least_generations_.set(origin, int64_t(least));
        for (const auto &link : links_) {
            link->generation += link->generation != 0;
        }
    }
    return is_admitted ? Failure()
                       : never_sent(Failure(503, text::answers::superseded))
                             .with_header(names::header_generation, decimal(int64_t(least)));
}

async::Task<Failure> Kubelets::request(std::string_view node, net::Client::Request request,
                                       KubeletStream &into) {
    into.close();
    K32_CO_TRY(link_to(node, into.link_));
    KubeletLink &link = *into.link_;
    if (into.is_background && !link.is_local) {
        const uint64_t until_ms = cluster_.loop.now_ms() + background_wait_ms;
        while (link.background_requests != 0 && cluster_.loop.now_ms() < until_ms) {
            co_await cluster_.loop.sleep(10);
        }
        into.background_.take(link.background_requests, SIZE_MAX);
    }
    const size_t limit = limits::cluster_kubelet_connections;
    const uint64_t end_ms = cluster_.loop.now_ms() +
                            (into.caller == Caller::control_plane ? into.answer_ms : limits::proxy_hold_ms);
    while (!link.is_local && !into.connection_.take(busy_connections_, limit - size_t(into.caller))) {
        if (cluster_.loop.now_ms() >= end_ms) {
            co_return never_sent(unavailable(say(text::workloads::kubelets_busy, limit), 1));
        }
        co_await cluster_.loop.sleep(10);
    }
    link.has_idle = false; // this request takes it
    close_surplus_idle();
    std::vector<net::Header> headers;
    std::optional<std::string_view> origin_generation;
    for (const net::Header &header : request.headers) {
        if (net::same_name(header.name, names::header_generation)) {
            origin_generation = header.value;
        } else if (!net::same_name(header.name, "Authorization")) {
            headers.push_back(header);
        }
    }
    const std::string bearer = cat("Bearer ", link.proof);
    if (!link.proof.empty()) {
        headers.push_back({"Authorization", bearer});
    }
    const bool is_ordered = request.source == nullptr &&
                            (request.target.starts_with("/proxy/") || request.target.starts_with("/events/"));
    for (;; headers.pop_back()) {
        if (Failure refusal = admit(into.origin, origin_generation)) {
            into.connection_.release();
            co_return refusal;
        }
        proxy::Attempt attempt(is_ordered ? &link.generation : nullptr, headers);
        request.headers = headers;
        auto response = co_await async::within(cluster_.loop, into.answer_ms, link.client.ask(request));
        if (!response || !*response) {
            into.connection_.release();
            co_return kubelet_failure(link, response ? &response->error() : nullptr);
        }
        if (!attempt.is_superseded((*response)->head.headers)) {
            into.response_.emplace(std::move(**response));
            co_return Failure();
        }
    }
}

async::Task<KubeletAnswer> Kubelets::ask(std::string_view node, const char *method, std::string_view target,
                                         uint32_t answer_ms) {
    KubeletStream stream;
    stream.answer_ms = answer_ms;
    const net::Client::Request question{.method = method, .target = target};
    const Failure failure = co_await request(node, question, stream);
    KubeletAnswer answer;
    if (failure) {
        answer.status = failure.code();
        answer.body = failure.status();
    } else {
        answer.status = stream.status();
        answer.body = co_await stream.read_json(small_answer_bytes);
    }
    co_return answer;
}

std::string container_path(const char *endpoint, const Value &pod, std::string_view container) {
    return cat("/", endpoint, "/", key_of(pod), "/",
               container.empty() ? pod.at("spec.containers").item(0).str("name") : container);
}

} // namespace kube32::api
