// What handlers read from a request.
#include "kube32/api/call.hpp"

#include "capacity.hpp"
#include "cluster_state.hpp"

#include "kube32/api/data/inline_modules.hpp"
#include "kube32/api/schema/bodies.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

std::string_view UserInfo::node() const {
    std::string_view rest = name;
    return consume(rest, names::user_node_prefix) && groups.contains(names::group_nodes) ? rest : "";
}

bool UserInfo::is_privileged() const {
    return groups.contains(names::group_masters) || groups.contains(names::group_controllers);
}

Call::Call(Cluster &in) : cluster(in) {}

Call::Call(Cluster &in, Kind kind, std::string_view its_verb, std::string_view its_ns,
           std::string_view its_name)
    : Call(in) {
    user.name = names::user_controllers;
    user.groups.push(names::group_controllers);
    verb = its_verb;
    resource = &resource_of(kind);
    group = resource->group;
    plural = resource->plural;
    ns = its_ns;
    name = its_name;
}

Call::~Call() {
    std::erase(cluster.state().requests, this);
    cluster.state().request_bytes -= reserved_bytes_;
}

void Call::end_requests_of(std::string_view revoked) const {
    for (const Call *other : cluster.state().requests) {
        if (other != this && other->user.name == revoked) {
            other->exchange->abort();
        }
    }
}

std::string_view Call::q(const char *parameter) const {
    return query[parameter].item(0).str();
}

bool Call::flag(const char *parameter) const {
    return WordList("1 t true").has(ascii_lower(q(parameter)));
}

std::string_view Call::header(const char *header_name) const {
    return exchange != nullptr ? exchange->request.headers.find(header_name).value_or("") : "";
}

std::string Call::media_type() const {
    const std::string_view type = header("Content-Type");
    return ascii_lower(type.empty() ? "application/json" : stripped(before_first(type, ';')));
}

bool Call::is_agent() const {
    return user.name.starts_with(names::user_node_prefix) ||
           user.name.starts_with(names::user_controller_prefix);
}

std::string Call::key() const {
    return resource->key(ns, name);
}

Failure Call::existing(Value &into) const {
    into = cluster.get(resource->id, ns, name);
    return into ? Failure() : not_found(*resource, name);
}

Failure Call::authenticate() {
    return cluster.authenticate != nullptr ? cluster.authenticate(*this) : Failure();
}

Failure Call::reserve_body(size_t limit) {
    // Smaller bodies are bounded by the number of connections, so slow uploads cannot block Leases.
    constexpr size_t small_bytes = 4096;
    const net::Framing &framing = exchange->request.body;
    const size_t bytes = framing.kind == net::Framing::Kind::chunked
                             ? limit
                             : size_t(std::min<uint64_t>(framing.length, limit));
    size_t &reserved = cluster.state().request_bytes;
    if (bytes > small_bytes) {
        if (reserved > 0 && reserved + bytes > cluster.capacity.request_bytes) {
            return out_of_memory();
        }
        reserved += bytes;
        reserved_bytes_ += bytes;
    }
    return {};
}

Failure Call::incomplete_body() const {
    const std::string stalled = cat("no data received for ", limits::api_read_stall_ms / 1000, " s");
    return bad_request(
        say(text::answers::body_incomplete,
            exchange->has_stalled() ? Arg(stalled) : "it is truncated or its chunks are malformed"));
}

async::Task<Failure> Call::read_body(size_t limit) {
    if (exchange->request.body.length <= limit) {
        K32_CO_TRY(reserve_body(limit));
    }
    using Got = net::Exchange::Got;
    const Got got = co_await exchange->read_all(body, limit);
    if (got == Got::whole) {
        co_return authenticate();
    }
    co_return got == Got::too_large ? too_large(limit)
    : got == Got::no_room           ? out_of_memory()
                                    : incomplete_body();
}

async::Task<Failure> Call::read_object_body() {
    if (cluster.modules == nullptr || resource == nullptr || !InlineModules::is_carrier(resource->id)) {
        co_return co_await read_body(limits::api_body_bytes);
    }
    K32_CO_TRY(reserve_body(limits::api_body_bytes));
    modules_ = std::make_unique<InlineModules>(*cluster.modules);
    co_return co_await modules_->read_body(*this);
}

Failure Call::take_modules(Value &decoded) {
    return modules_ != nullptr ? modules_->take(decoded) : Failure();
}

Failure Call::object(Value &into) {
    const std::string media = media_type();
    K32_TRY(bodies::decode(body, media, resource->kind, resource->api_version, into));
    const std::string raw = std::move(body);
    if (media.ends_with("protobuf")) {
        // Only now is the number of its values known.
        K32_TRY(check_memory(into.dump_size()));
        K32_TRY(check_working_memory(into.dump(), Value::none(), 1));
    }
    K32_TRY(take_modules(into));
    return check_fields(resource->kind, into, q("fieldValidation"), warnings,
                        media == "application/json" ? raw : std::string_view());
}

Failure Call::read_dry_run() {
    for (const Value &value : query["dryRun"]) {
        if (value && value != "All") {
            return invalid("Options", "",
                           cause("dryRun", "FieldValueNotSupported",
                                 say(text::requests::unsupported_value, value, "\"All\"")));
        }
        dry_run = dry_run || value;
    }
    return {};
}

StreamSlot::~StreamSlot() {
    if (count_ != nullptr) {
        --*count_;
    }
}

Failure StreamSlot::take(Call &call) {
    const bool is_node = !call.user.node().empty();
    size_t &count = is_node ? call.cluster.state().node_streams : call.cluster.state().user_streams;
    const auto limit = size_t(is_node ? uint64_t(limits::node_watch_streams) : limits::cluster_watches);
    if (count >= limit) {
        return too_many_requests(say(text::answers::watch_cap, limit), limits::watch_retry_after_s);
    }
    count_ = &++count;
    return {};
}

} // namespace kube32::api
