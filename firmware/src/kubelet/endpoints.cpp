// The kubelet's endpoints by path, and the small ones. Those for requests are in endpoints_proxy.cpp, those
// for moves in endpoints_moves.cpp.
#include "endpoints.hpp"

#include "causes.hpp"
#include "query.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

// A node's CPU time counts from the start of the program. On Linux, the monotonic clock starts earlier.
const uint64_t started_ns = platform::monotonic_ns();
constexpr std::string_view update_note =
    "[kube32] the stream ends, because the node is receiving an OTA update\n";

} // namespace

async::Task<void> Endpoints::refuse(net::Exchange &exchange, std::string_view reason, std::string message,
                                    std::vector<std::string> blockers, std::string checkpoint,
                                    ErrorCause cause) {
    uint32_t status = 500;
    for (const names::Refusal &refusal : names::refusals) {
        status = refusal.reason == reason ? refusal.status : status;
    }
    std::string text;
    StringSink sink(text);
    JsonWriter json(sink);
    json.begin_object();
    json.name("reason");
    json.string(reason);
    json.name("message");
    json.string(message);
    if (reason == "NotMovable" || reason == "Timeout") {
        json.name("blockers");
        json.begin_array();
        for (const std::string &blocker : blockers) {
            json.string(blocker);
        }
        json.end_array();
    }
    if (const std::string_view name = reported_name(cause); !name.empty()) {
        json.name("cause");
        json.string(name);
    }
    if (!checkpoint.empty()) {
        json.name("checkpoint");
        json.string(checkpoint);
    }
    json.end_object();
    co_await exchange.answer(status, json_type, text);
}

async::Task<void> Endpoints::refuse_for_memory(net::Exchange &exchange) {
    exchange.begin(503);
    exchange.header("Retry-After", "1");
    exchange.header(names::header_not_delivered, "true");
    return refuse(exchange, "ServiceUnavailable", std::string(text::statuses::no_memory_now.text),
                  ErrorCause::out_of_memory);
}

// A freeze goes on without who asked for it; a request for a pod does not, nor does who follows a log.
bool Endpoints::ends_with_client(const net::RequestHead &request) const {
    return request.target.substr(0, 7) == "/proxy/" || request.target.substr(0, 15) == "/containerLogs/";
}

bool Endpoints::is_api_server(const net::Exchange &exchange) const {
    if (authorization_.empty()) {
        return exchange.client_name() == names::user_apiserver;
    }
    return net::same_secret(exchange.request.headers.find("authorization").value_or(""), authorization_);
}

async::Task<void> Endpoints::handle(net::Exchange &exchange) {
    if (!is_api_server(exchange)) {
        co_await refuse(exchange, "Forbidden", std::string(text::answers::api_server_only.text));
        co_return;
    }
    if (!memory::has_room(memory::Work::keeps, 0)) { // what is under way comes to its end first
        co_await refuse_for_memory(exchange);
        if (exchange.request.target.starts_with("/firmware")) {
            co_await read_rest(exchange);
        }
        co_return;
    }
    std::string_view target = exchange.request.target;
    const size_t mark = std::min(target.find('?'), target.size());
    const std::string_view path = target.substr(0, mark);
    constexpr std::string_view proxied = "/proxy/";
    if (path.substr(0, proxied.size()) == proxied) {
        async::Task<void> proxying =
            memory::for_request([&] { return proxy(exchange, target.substr(proxied.size())); });
        co_await proxying;
        co_return;
    }
    Request request{exchange, {}, target.substr(std::min(mark + 1, target.size()))};
    const bool has_root = path.substr(0, 1) == "/";
    std::string_view rest = path.substr(has_root ? 1 : path.size());
    while (!rest.empty()) {
        const size_t end = std::min(rest.find('/'), rest.size());
        const std::string_view segment = rest.substr(0, end);
        // The endpoint's own name is taken as it stands, as ends_with_client() does.
        request.segments.push_back(request.segments.empty() ? std::string(segment)
                                                            : net::unescaped(segment).value_or(""));
        rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    struct Route {
        std::string_view name;
        std::string_view method; // empty: it looks by itself
        size_t segments;
        async::Task<void> (Endpoints::*answer)(Request request);
    };
    static constexpr Route routes[] = {
        {"pods", "GET", 1, &Endpoints::pods},
        {"stats", "GET", 1, &Endpoints::stats},
        {"routes", "PUT", 1, &Endpoints::routes},
        {"containerLogs", "GET", 4, &Endpoints::logs},
        {"events", "POST", 3, &Endpoints::events},
        {"checkpoint", "POST", 4, &Endpoints::checkpoint},
        {"blockers", "GET", 4, &Endpoints::blockers},
        {"thaw", "POST", 4, &Endpoints::thaw},
        {"firmware", "", 1, &Endpoints::firmware},
        {"capacity", "GET", 1, &Endpoints::capacity},
        {"footprint", "GET", 4, &Endpoints::footprint},
        {"nodeLog", "GET", 1, &Endpoints::own_log},
        {"preload", "POST", 1, &Endpoints::preload},
        {"savedStates", "", 1, &Endpoints::saved_states},
        {"savedOutputs", "", 1, &Endpoints::saved_outputs},
    };
    const std::string_view first =
        request.segments.empty() ? std::string_view() : std::string_view(request.segments[0]);
    if (first == "healthz") {
        co_await exchange.answer(200, "text/plain", "ok");
        co_return;
    }
    if (first == "hardware") {
        co_await board_hardware(exchange, path.substr(std::min(first.size() + 2, path.size())),
                                request.query);
        co_return;
    }
    if constexpr (board::has_node_storage) {
        if (node_.facts.card != nullptr && (first == "storage" || first == "claims")) {
            co_await card_files(exchange, first == "claims",
                                path.substr(std::min(first.size() + 2, path.size())));
            co_return;
        }
    }
    if (first == "storage") {
        co_await refuse(exchange, "ServiceUnavailable", words(text::storage::none, node_.facts.name));
        co_return;
    }
    for (const Route &route : routes) {
        if (route.name != first || route.segments != request.segments.size()) {
            continue;
        }
        if (!route.method.empty() && exchange.request.method != route.method) {
            co_await refuse(exchange, "MethodNotAllowed",
                            words(text::answers::method_unknown, path, route.method));
            co_return;
        }
        // A statement of its own, because a build of GCC 14.2 crashes on this call inside co_await.
        async::Task<void> answering = (this->*route.answer)(std::move(request));
        co_await answering;
        co_return;
    }
    co_await refuse(exchange, "NotFound", words(text::answers::path_unknown, path));
}

async::Task<Endpoints::Found> Endpoints::find(Request &request) {
    const std::string &space = request.segments[1];
    const std::string &name = request.segments[2];
    const PodPtr pod = registry_.find(space, name);
    if (pod == nullptr) {
        co_await refuse(request.exchange, "NotFound",
                        words(text::answers::pod_not_found, space, name, node_.facts.name));
        co_return Found();
    }
    Container *container = pod->container(request.segments[3]);
    if (container == nullptr) {
        co_await refuse(request.exchange, "NotFound",
                        words(text::answers::container_not_found, space, name, request.segments[3]));
        co_return Found();
    }
    co_return Found{pod, container};
}

// --- logs

async::Task<void> Endpoints::logs(Request request) {
    // A body says nothing here, but that the client has gone shows only behind it.
    std::array<uint8_t, 256> unused;
    int32_t more_body = 1;
    while (more_body > 0) {
        more_body = co_await request.exchange.read(unused);
    }
    const Found found = co_await find(request);
    if (found.pod == nullptr) {
        co_return;
    }
    const PodPtr &pod = found.pod; // which keeps the container
    const Container &container = *found.container;
    const auto asked = [&request](std::string_view name) { return net::parameter(request.query, name); };
    LogQuery query;
    query.follow = is_true(asked("follow"));
    query.since_restore = is_true(asked("sinceRestore"));
    query.timestamps = is_true(asked("timestamps"));
    query.tail_lines = number(asked("tailLines").value_or(""));
    query.limit_bytes = number(asked("limitBytes").value_or(""));
    query.since_unix_us = read_time(asked("sinceTime").value_or(""));
    if (const auto seconds = number(asked("sinceSeconds").value_or(""))) {
        const uint64_t now = platform::unix_us();
        query.since_unix_us = now - std::min(now, *seconds * 1000000);
    }
    const std::string id = asked("containerID").value_or("");
    const bool previous = is_true(asked("previous"));
    // Between two runs the last one's is the previous log.
    const bool has_ended = container.record().waiting.size() != 0 && container.log() != nullptr;
    std::shared_ptr<Log> log = !previous   ? container.log()
                               : has_ended ? container.log()
                                           : container.previous_log();
    if (!id.empty()) {
        log = container.log() && container.log()->container_id == id ? container.log()
                                                                     : container.previous_log();
        log = log && log->container_id == id ? log : nullptr;
    }
    if (log == nullptr) {
        const Record &record = container.record();
        const std::string reason =
            record.waiting.empty() ? std::string(text::reasons::container_creating.text) : record.waiting;
        const bool is_named = !record.container_id.empty();
        const std::string why =
            !id.empty() ? words(text::answers::log_gone, id)
            : previous  ? words(text::answers::previous_not_found, container.name(), pod->name())
            : record.terminated.empty()
                ? words(text::answers::waiting_to_start, container.name(), pod->name(), reason)
            : record.is_ready() && !is_named
                ? words(text::answers::log_init_gone, container.name())
                : words(text::answers::log_gone, is_named ? record.container_id : container.name());
        co_await refuse(request.exchange, "BadRequest", why);
        co_return;
    }
    if (query.follow && log_followers_.use_count() > long(limits::node_followed_logs)) {
        co_await refuse(request.exchange, "ServiceUnavailable",
                        words(text::statuses::too_many_followers, unsigned(limits::node_followed_logs)));
        co_return;
    }
    const std::shared_ptr<const char> follower = query.follow ? log_followers_ : nullptr;
    request.exchange.begin(200);
    request.exchange.header("Content-Type", "text/plain; charset=utf-8");
    // Without PSRAM, an update needs the memory of this connection. The node restarts after it anyway.
    const bool yields_to_update = query.follow && limits::tls_full_records == 0;
    if (yields_to_update) {
        request.exchange.close_after();
    }
    request.exchange.body_in_pieces();
    if (query.follow) { // the client must not wait for the first line to get the headers
        const bool is_connected = co_await request.exchange.flush();
        if (!is_connected) {
            co_return;
        }
    }
    Log::Reader reader(*log, query);
    std::string text;
    while (true) {
        log->news.clear();
        const bool more = reader.next(text);
        if (!more) {
            break;
        }
        const bool sent = co_await request.exchange.write(as_bytes(text));
        if (!sent) {
            co_return;
        }
        if (yields_to_update && text.empty() && uploads_.use_count() > 1) {
            co_await request.exchange.write(as_bytes(update_note));
            break;
        }
        if (!reader.has_ended() && text.empty()) {
            co_await log->news.wait();
        }
    }
    co_await request.exchange.end();
}

async::Task<void> Endpoints::own_log(Request request) {
    static const std::string boot = [] {
        std::array<uint8_t, 4> bytes;
        platform::random(bytes);
        return hex(bytes);
    }();
    JsonText text(JsonText::checked);
    text.json.begin_object();
    text.put("boot", boot);
    text.put("reset", node_.reset_reason);
    text.json.name("dropped");
    text.json.number(uint64_t(node_log::dropped()));
    text.put("text", node_log::lines());
    text.json.end_object();
    const std::string body = text.take();
    if (body.empty()) {
        co_await refuse_for_memory(request.exchange);
        co_return;
    }
    co_await request.exchange.answer(200, json_type, body);
}

// --- the rest

async::Task<void> Endpoints::events(Request request) {
    std::string payload;
    const net::Exchange::Got got = co_await request.exchange.read_all(payload, limits::pod_payload_bytes);
    if (got == net::Exchange::Got::broken) {
        co_return;
    }
    const std::string only = net::parameter(request.query, "pod").value_or("");
    if (got == net::Exchange::Got::no_room || got == net::Exchange::Got::too_large) {
        const std::string cause =
            got == net::Exchange::Got::no_room
                ? words(text::statuses::event_no_memory)
                : words(text::answers::payload_too_large, unsigned(limits::pod_payload_bytes));
        registry_.report_dropped(request.segments[1], request.segments[2], only, cause);
    }
    if (got == net::Exchange::Got::no_room) {
        co_await refuse_for_memory(request.exchange);
        co_return;
    }
    if (got != net::Exchange::Got::whole) {
        co_await refuse(request.exchange, "RequestEntityTooLarge",
                        words(text::answers::payload_too_large,
                              static_cast<unsigned long long>(limits::pod_payload_bytes)));
        co_return;
    }
    if (refuses_as_superseded(request.exchange)) {
        co_await request.exchange.end();
        co_return;
    }
    if (only.empty()) { // other pods may have a channel of this name
        registry_.feed(node_.surroundings.channels(), request.segments[1], request.segments[2], payload);
    }
    if (only.empty() || only == names::viewers_pod) {
        services_.viewers().send(request.segments[1], request.segments[2], payload);
    }
    for (const PodPtr &pod : registry_.all()) {
        pod->stir();
    }
    const uint32_t delivered = registry_.deliver(request.segments[1], request.segments[2], payload, only);
    std::string text(R"({"delivered":)");
    Field(delivered).append_to(text);
    text += "}";
    co_await request.exchange.answer(200, json_type, text);
}

async::Task<void> Endpoints::routes(Request request) {
    std::string table;
    const net::Exchange::Got got = co_await request.exchange.read_all(table, limits::routes_bytes);
    if (got == net::Exchange::Got::broken) {
        co_return;
    }
    if (got == net::Exchange::Got::too_large) {
        co_await refuse(request.exchange, "RequestEntityTooLarge",
                        words(text::answers::body_too_large,
                              static_cast<unsigned long long>(request.exchange.request.body.length),
                              static_cast<unsigned long long>(limits::routes_bytes)));
        co_return;
    }
    const bool is_read = got != net::Exchange::Got::no_room;
    const Error error = is_read ? services_.take_routes(std::move(table)) : Error();
    if (!is_read || error.kind() == ErrorKind::memory) {
        co_await refuse_for_memory(request.exchange);
        co_return;
    }
    if (error) {
        co_await refuse(request.exchange, "BadRequest", std::string(error.text()));
        co_return;
    }
    co_await request.exchange.answer(200, json_type, services_.listeners().ports());
}

async::Task<void> Endpoints::pods(Request request) {
    request.exchange.begin(200);
    request.exchange.header("Content-Type", json_type);
    request.exchange.body_in_pieces();
    std::string_view before = R"({"kind":"PodList","apiVersion":"v1","metadata":{},"items":[)";
    bool is_read = true;
    for (const PodPtr &pod : registry_.all()) {
        const std::optional<std::string> object = checked_json(pod->pod()->whole());
        if (!object) { // the client sees that the body is cut off
            co_return;
        }
        is_read = is_read && co_await request.exchange.write(as_bytes(before));
        is_read = is_read && co_await request.exchange.write(as_bytes(*object));
        before = ",";
    }
    co_await request.exchange.write(as_bytes(before.size() == 1 ? std::string_view() : before));
    co_await request.exchange.write(as_bytes("]}"));
    co_await request.exchange.end();
}

async::Task<void> Endpoints::stats(Request request) {
    JsonText text(JsonText::checked);
    JsonWriter &json = text.json;
    uint64_t memory = 0;
    json.begin_object();
    json.name("pods");
    json.begin_array();
    for (const PodPtr &pod : registry_.all()) {
        memory += pod->memory_bytes();
        const auto runs = [](const auto &container) {
            return container->run() != nullptr && !container->run()->has_ended();
        };
        if (std::ranges::none_of(pod->containers(), runs)) {
            continue;
        }
        json.begin_object();
        json.name("namespace");
        json.string(pod->space());
        json.name("name");
        json.string(pod->name());
        json.name("uid");
        json.string(pod->uid());
        json.name("containers");
        json.begin_array();
        for (const auto &container : pod->containers()) {
            if (!runs(container)) {
                continue;
            }
            json.begin_object();
            json.name("name");
            json.string(container->name());
            json.name("cpuNanos");
            json.number(container->run()->processor_ns());
            json.name("memoryBytes");
            json.number(container->memory_bytes());
            json.end_object();
        }
        json.end_array();
        json.end_object();
    }
    json.end_array();
    json.name("node");
    json.begin_object();
    json.name("cpuNanos");
    json.number(platform::processor_ns());
    json.name("memoryBytes");
    json.number(memory);
    if (const auto battery = node_.hardware != nullptr ? node_.hardware->battery_percent() : std::nullopt) {
        json.name("batteryPercent");
        json.number(int64_t(*battery));
    }
    json.name("uptimeMs");
    json.number((platform::monotonic_ns() - started_ns) / 1000000);
    json.end_object();
    json.name("requests");
    json.begin_object();
    json.name("waiting");
    json.number(uint64_t(services_.forwarder().waiting()));
    json.name("held");
    json.number(uint64_t(services_.forwarder().held()));
    json.end_object();
    json.name("monotonicMs");
    json.number(node_.loop.now_ms());
    json.end_object();
    const std::string body = text.take();
    if (body.empty()) {
        co_await refuse_for_memory(request.exchange);
        co_return;
    }
    co_await request.exchange.answer(200, json_type, body);
}

} // namespace kube32::kubelet
