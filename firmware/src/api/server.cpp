// From a request to its handler.
#include "kube32/api/server.hpp"

#include "answers.hpp"
#include "capacity.hpp"
#include "cluster_state.hpp"
#include "rbac/authorizer.hpp"
#include "routes.hpp"
#include "verbs/verbs.hpp"

#include "kube32/api/documents.hpp"
#include "kube32/api/verbs/patch.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

using Route = Cluster::State::Route;

constexpr Route verb_routes[] = {
    {"get", verbs::get},
    {"list", nullptr, verbs::list},
    {"watch", nullptr, verbs::watch},
    {"create", verbs::create},
    {"update", verbs::update},
    {"patch", verbs::patch},
    {"delete", verbs::remove},
    {"deletecollection", nullptr, verbs::remove_collection},
};

bool only_reads(const Call &call) {
    return call.method == "GET" || call.method == "HEAD";
}

Answer health(Call &call) {
    if (call.path == "/readyz" && call.cluster.journal != nullptr) {
        if (const Error error = call.cluster.journal->check_open()) {
            return {500, "text/plain", cat("[-]store failed: ", error.text(), "\n")};
        }
    }
    const std::string verbose = cat("[+]ping ok\n[+]store ok\n", call.path.substr(1), " check passed\n");
    return {200, "text/plain; charset=utf-8", call.query.has("verbose") ? Arg(verbose) : "ok"};
}

Failure refuse_stream(const Call &call) {
    if (call.subresource == "portforward") {
        return {405, say(text::answers::port_forward_refused,
                         cat("/api/v1/namespaces/", call.ns, "/pods/", call.name, "/proxy/"))};
    }
    Value pod;
    K32_TRY(call.existing(pod));
    // Clients look for an exit code here, as after a command that could not be run.
    return Failure(405, text::answers::exec_refused)
        .with_details(make_json("{causes:[{reason:'ExitCode',message:'126'}]}"));
}

Failure identify(Call &call) {
    K32_TRY(call.authenticate());
    if (call.user.name.empty()) {
        call.user.name = names::user_anonymous;
        call.user.groups.push(names::group_unauthenticated);
    }
    const std::string_view prefix = "Impersonate-";
    for (const net::Header &header : call.exchange->request.headers) {
        if (net::same_name(header.name.substr(0, prefix.size()), prefix)) {
            return {403, "impersonation is not supported by a control plane on a board"};
        }
    }
    return {};
}

// Leaves `route` without handlers for a path that is not served.
Failure find_route(Call &call, Route &route) {
    const Cluster::State &state = call.cluster.state();
    const Resource *resource = call.resource;
    if (!call.is_resource) {
        if (is_document(call.path)) {
            route.stream_handler = serve_document;
            return only_reads(call)                     ? Failure()
                   : call.path.starts_with("/openapi/") ? no_such_path()
                                                        : method_not_allowed();
        }
        route = state.route(call.path);
        return {};
    }
    K32_TRY(check_served(call));
    if (resource == nullptr) {
        route = call.is_virtual ? state.route(call.plural) : Route();
        return {};
    }
    if (!call.subresource.empty()) {
        if (resource->id == Kind::Pod && WordList("exec attach portforward").has(call.subresource)) {
            return refuse_stream(call);
        }
        if (resource->subresource(call.subresource) == nullptr ||
            (call.has_rest && call.subresource != "proxy")) {
            return {};
        }
        if (!WordList("status finalize").has(call.subresource)) {
            route = state.route(cat(call.plural, "/", call.subresource));
            return {};
        }
    }
    if (resource->storage == Storage::metrics) {
        route = state.route(resource->kind);
    } else if (resource->storage == Storage::review) {
        route.handler = review;
    } else {
        if (resource->storage == Storage::computed && call.cluster.refresh_computed != nullptr) {
            call.cluster.refresh_computed(call.cluster);
        }
        for (const Route &one : verb_routes) {
            route = call.verb == one.name ? one : route;
        }
    }
    return {};
}

Failure malformed_head(uint32_t status) {
    return status == 431 ? Failure(431, text::requests::head_too_long)
                         : bad_request(say(text::requests::bad_head, net::reason_phrase(status)));
}

// Everything before the body is read.
Failure accept_request(Call &call, Route &route) {
    constexpr size_t request_bytes = 1024;
    const net::RequestHead &head = call.exchange->request;
    call.method = head.method;
    split_target(call, head.target);
    if (head.target.size() > limits::api_url_bytes) {
        return malformed_head(431);
    }
    if (WordList("/healthz /livez /readyz").has(call.path)) {
        K32_TRY(call.is_plaintext ? identify(call) : Failure());
        route.handler = health;
        return only_reads(call) ? parse_query(call) : method_not_allowed();
    }
    K32_TRY(check_memory(request_bytes));
    K32_TRY(identify(call));
    K32_TRY(parse_query(call));
    K32_TRY(parse_route(call));
    if (Failure refusal = authorize(call)) {
        // A node may call the pods that a Service selects. If one has just gone, it tries the next.
        return call.subresource == "proxy"
                   ? std::move(refusal).with_header(names::header_not_delivered, "true")
                   : std::move(refusal);
    }
    K32_TRY(find_route(call, route));
    if (route.handler != nullptr || route.stream_handler != nullptr) {
        return {};
    }
    std::string_view advice;
    if (call.path == "/metrics") {
        advice = text::requests::advice_on_metrics.text;
    } else if (call.group == "rbac.authorization.k8s.io" ||
               (call.plural == "serviceaccounts" && call.subresource == "token")) {
        advice = text::requests::advice_on_credentials.text;
    } else if (call.group == "apiextensions.k8s.io") {
        // kubectl lists CRDs when it meets an unknown kind such as CronJob, which the simulator lacks too.
        return Failure(404, say(text::requests::no_custom_resources)).with_details(Value::object());
    } else if (call.group != "storage.k8s.io") {
        return no_such_path();
    }
    return Failure(404, say(text::requests::needs_simulator, advice)).with_details(Value::object());
}

Failure check_request_memory(const Call &call) {
    // An apply holds the applied object, the merged one and their field sets.
    const size_t trees = call.media_type() == apply_patch_type ? 5 : 2;
    const bool is_update = call.resource != nullptr && (call.verb == "update" || call.verb == "patch");
    return check_working_memory(
        call.body, is_update ? call.cluster.get(call.resource->id, call.ns, call.name) : Value(), trees);
}

async::Task<Answer> handle_write(Call &call, Handler handler) {
    K32_CO_TRY(co_await call.read_object_body());
    co_await flash_ready(call.cluster);
    K32_CO_TRY(call.authenticate());
    K32_CO_TRY(check_request_memory(call));
    co_return handler(call);
}

} // namespace

async::Task<void> ApiServer::handle(net::Exchange &exchange) {
    Call call(cluster_);
    call.exchange = &exchange;
    call.is_plaintext = is_plaintext_;
    cluster_.state().requests.push_back(&call);
    Route route;
    Answer result = accept_request(call, route);
    if (result.status == 0 && route.handler != nullptr && only_reads(call)) {
        result = route.handler(call);
    } else if (result.status == 0) {
        async::Task<Answer> work =
            route.handler != nullptr ? handle_write(call, route.handler) : route.stream_handler(call);
        result = co_await work;
    }
    std::string().swap(call.body);
    co_await send_answer(call, result);
}

async::Task<void> ApiServer::refuse_malformed(net::Exchange &exchange, uint32_t status) {
    Call call(cluster_);
    call.exchange = &exchange;
    Answer result = malformed_head(status);
    co_await send_answer(call, result);
}

bool ApiServer::ends_with_client(const net::RequestHead &head) const {
    if (head.target.starts_with(names::path_egress)) { // an abandoned call frees its slot
        return contains(head.target, "&head=");
    }
    if (!contains(head.target, "watch") && !contains(head.target, "/log") &&
        !contains(head.target, "/proxy")) {
        return false;
    }
    Call call(cluster_);
    call.method = head.method;
    split_target(call, head.target);
    return !parse_query(call) && !parse_route(call) &&
           (call.verb == "watch" || WordList("log proxy").has(call.subresource));
}

} // namespace kube32::api
