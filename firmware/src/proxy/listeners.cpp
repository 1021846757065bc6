// The ports of a node: those of Services, the Ingress, and the one for programs on this machine.
#include "kube32/proxy/listeners.hpp"

#include "pod_port.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/json/text.hpp"
#include "kube32/proxy/ingress.hpp"

#include <algorithm>
#include <set>

namespace kube32::proxy {

namespace {

// Of what a client sent, in an answer to it.
constexpr size_t most_host = 253;
constexpr size_t most_path = 200;

} // namespace

class Listeners::NodePort final : public Door {
  public:
    using Door::Door;

  private:
    std::optional<ServicePort> choose(const net::Exchange &, std::string_view,
                                      PodAnswer &instead) const override {
        std::optional<ServicePort> found = table_.of_node_port(port());
        if (!found) {
            instead = in_its_place(abi::not_here);
        }
        return found;
    }
};

class Listeners::Ingress final : public Door {
  public:
    using Door::Door;

  private:
    std::optional<ServicePort> choose(const net::Exchange &exchange, std::string_view path,
                                      PodAnswer &instead) const override {
        const std::string_view host = exchange.request.headers.find("host").value_or("");
        const std::optional<Backend> backend = match(table_, host, path);
        if (!backend) {
            instead = in_words(
                404, words(text::routes::no_rule, host.substr(0, most_host), path.substr(0, most_path)));
            return std::nullopt;
        }
        std::optional<ServicePort> found;
        if (backend->port != 0) {
            found = table_.find(backend->space, backend->service, backend->port);
        }
        if (found) {
            found->names_host = backend->names_host;
        }
        if (!backend->streams.empty()) { // it needs no Service
            if (!found) {
                found.emplace().space = backend->space;
            }
            found->streams = backend->streams;
        } else if (!found && backend->port == 0) {
            instead = in_words(503, words(text::routes::no_named_port, backend->space, backend->service));
        } else if (!found) {
            instead = in_words(
                503, words(text::routes::no_port, backend->space, backend->service, unsigned(backend->port)));
        }
        return found;
    }
};

Listeners::Listeners(async::Loop &loop, std::string host, Forwarder &forwarder, const RouteTable &table,
                     Viewers &viewers)
    : loop_(loop), host_(std::move(host)), forwarder_(forwarder), table_(table), viewers_(viewers) {}

Listeners::~Listeners() = default;

void Listeners::close() {
    open_.clear();
    ingress_.reset();
    pod_port_.reset();
}

Error Listeners::open_pod_port(uint16_t port, Served served) {
    pod_port_ = std::make_unique<PodPort>(loop_, forwarder_, table_, viewers_, std::move(served));
    return pod_port_->open(std::string(PodPort::host), port);
}

uint16_t Listeners::pod_port() const {
    return pod_port_ == nullptr ? 0 : pod_port_->port();
}

Error Listeners::open_ingress(const std::string &host, uint16_t port) {
    ingress_ = std::make_unique<Ingress>(loop_, forwarder_, table_, viewers_);
    return ingress_->open(host, port);
}

uint16_t Listeners::ingress_port() const {
    return ingress_ == nullptr ? 0 : ingress_->port();
}

void Listeners::follow() {
    const std::vector<uint16_t> all = table_.node_ports();
    const std::set<uint16_t> wanted(all.begin(), all.end());
    for (auto at = open_.begin(); at != open_.end();) {
        at = wanted.count(at->first) == 0 ? open_.erase(at) : std::next(at);
    }
    taken_.clear();
    for (const uint16_t number : wanted) {
        if (open_.count(number) != 0) {
            continue;
        }
        auto port = std::make_unique<NodePort>(loop_, forwarder_, table_, viewers_);
        const Error error = port->open(host_, number);
        if (error) {
            const std::string_view why = error.text(); // "host:port: cause"
            taken_[number] = why.substr(std::min(why.rfind(": ") + 2, why.size()));
        } else {
            open_[number] = std::move(port);
        }
    }
}

std::string Listeners::ports() const {
    JsonText text;
    text.json.begin_object();
    text.begin("nodePorts");
    text.json.name("open");
    text.json.begin_array();
    for (const auto &[number, port] : open_) {
        text.json.number(uint64_t(number));
    }
    text.json.end_array();
    text.begin("taken");
    for (const auto &[number, cause] : taken_) {
        std::string name;
        Field(unsigned(number)).append_to(name);
        text.put(name, cause);
    }
    text.json.end_object();
    text.json.end_object();
    text.json.end_object();
    return text.take();
}

} // namespace kube32::proxy
