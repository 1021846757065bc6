// Puts the ways to Services together.
#include "services.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::kubelet {

namespace {

async::Task<void> announce_viewers(client::Api &api, std::string space) {
    std::string path = client::path_of("kube32.io/v1", space, "topics", names::presence_topic);
    path += "?viewers=1";
    co_await api.tell("POST", std::move(path), "application/octet-stream", std::string());
}

} // namespace

Services::Services(async::Loop &loop, client::Api &api, Registry &registry, AccountTokens &tokens,
                   const std::string &node, std::string host, std::string file)
    : loop_(loop), registry_(registry), file_(std::move(file)), local_(loop, registry), remote_(loop, api),
      forwarder_(loop, node, local_, remote_, table_), calls_(loop, api, forwarder_, table_),
      viewers_(loop, [&api](std::string space) { return announce_viewers(api, std::move(space)); }),
      listeners_(loop, std::move(host), forwarder_, table_, viewers_), tokens_(tokens) {}

void Services::resume() {
    if (!platform::exists(file_)) {
        return;
    }
    const auto content = platform::read_file(file_);
    const Error error = content ? table_.replace(std::string(as_text(*content)))
                                : Error(ErrorKind::io, std::string(content.error().text()));
    if (error) { // the control plane sends another one
        node_log::print(file_ + ": " + std::string(error.text()));
        return;
    }
    listeners_.follow();
}

Error Services::take_routes(std::string table) {
    const uint64_t before = json_hash(table_.whole());
    Error error = table_.replace(std::move(table));
    if (!error) {
        is_saved_ = is_saved_ && json_hash(table_.whole()) == before;
        forwarder_.forget();
        viewers_.follow();
        listeners_.follow();
    }
    return error;
}

// Tables change with each pod that comes or goes: flash would not bear a write for each.
void Services::save() {
    if (const auto text = is_saved_ ? std::nullopt : checked_json(table_.whole())) {
        is_saved_ = true;
        if (const Error error = platform::keep_file(file_, as_bytes(*text))) {
            node_log::print(error.text());
        }
    }
}

Error Services::open_pod_port(uint16_t port) {
    return listeners_.open_pod_port(port, [this] {
        std::vector<std::string> served;
        for (const PodPtr &pod : registry_.all()) {
            if (pod->run() != nullptr && pod->run()->takes_requests()) {
                served.push_back(pod->space() + "/" + pod->name());
            }
        }
        return served;
    });
}

async::Task<void> Services::keep_ports() {
    while (true) {
        co_await loop_.sleep(uint32_t(limits::node_port_retry_ms));
        if (!listeners_.has_all()) {
            listeners_.follow();
        }
        save();
    }
}

void Services::close() {
    save();
    listeners_.close();
}

async::Task<int32_t> Services::ask(PodPtr pod, wasm::ServiceCall call, proxy::Transfer &transfer,
                                   uint32_t wait_ms, std::string &cause) {
    proxy::Caller caller;
    caller.space = pod->space();
    caller.name = pod->name();
    caller.pod = pod->pod();
    const uint64_t end_ms = loop_.now_ms() + wait_ms;
    if (proxy::ServiceCalls::is_for_api_server(call, caller.space)) {
        caller.token = co_await tokens_.token(pod->pod());
    }
    const uint64_t now_ms = loop_.now_ms();
    async::Task<int32_t> calling = memory::for_request([&] {
        return calls_.ask(std::move(caller), call, transfer, end_ms > now_ms ? end_ms - now_ms : 0, cause);
    });
    const int32_t status = co_await calling;
    co_return status;
}

} // namespace kube32::kubelet
