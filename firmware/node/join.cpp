// POST /apis/kube32.io/v1/join.
#include "join.hpp"

#include "clock.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::node {

namespace {

constexpr size_t most_ca_bytes = 65536;
constexpr uint64_t ca_timeout_ms = 30000;
constexpr uint64_t clock_timeout_ms = 30000;

// SHA-256 of a PEM certificate's content, in hex.
std::string fingerprint(std::string_view pem) {
    std::string base64;
    while (!pem.empty()) {
        const size_t end = std::min(pem.find('\n'), pem.size());
        base64 += pem[0] == '-' ? std::string_view() : pem.substr(0, end);
        pem.remove_prefix(std::min(end + 1, pem.size()));
    }
    const std::string der = from_base64(base64);
    Sha256 hash;
    hash.update(as_bytes(der));
    const auto digest = hash.finish(); // nothing where a chip's hash engine has failed
    return hex(digest.value_or(Digest{}));
}

// The cluster's CA, which anybody gets. Error of kind conflict: it is not the one that the token names.
async::Task<Error> read_ca(client::Api &api, const Options &options, Machine &machine, std::string &ca) {
    net::Client::Request request;
    request.target = names::path_ca;
    auto answer = co_await api.pass(request, false);
    if (!answer) {
        co_return answer.take_error();
    }
    if (const uint64_t now_s = date_of(*answer); now_s != 0 && platform::unix_us() == 0) {
        machine.set_clock(now_s);
    }
    ca.clear();
    const bool whole = co_await answer->read_all(ca, most_ca_bytes);
    const auto &body = answer->head.body;
    if (!whole && body.kind == net::Framing::Kind::length && body.length <= most_ca_bytes) {
        co_return Error(ErrorKind::io, options.server + " is not responding"); // it may be the right one
    }
    if (!whole || fingerprint(ca) != options.fingerprint) {
        co_return Error(ErrorKind::conflict,
                        options.server +
                            " is not the control plane that issued the token; check the URL and token");
    }
    co_return Error();
}

async::Task<Error> ask_ca(async::Loop &loop, client::Api &api, const Options &options, Machine &machine,
                          std::string &ca) {
    auto error = co_await async::within(loop, ca_timeout_ms, read_ca(api, options, machine, ca));
    co_return error ? std::move(*error) : Error(ErrorKind::io, options.server + " is not responding");
}

net::Place place_with(const Options &options, net::Tls &tls) {
    net::Place place = options.place;
    place.tls = &tls;
    return place;
}

Error prepare(async::Loop &loop, const Options &options, const std::string &ca, Uplink &uplink) {
    Error error = uplink.trust(ca);
    if (!error) {
        uplink.join_api.emplace(loop, place_with(options, *uplink.tls), "", names::agent_kubelet);
    }
    return error;
}

// Finds the CA that the token names, and prepares `uplink` with it. The request for it also shows that the
// server is up, before keys are generated. With a stored CA, it opens the connection that the join then uses.
async::Task<Error> find_ca(async::Loop &loop, const Options &options, Machine &machine, Uplink &uplink,
                           std::string &ca) {
    if (const auto earlier = stored_credentials(options);
        earlier && !prepare(loop, options, earlier->ca, uplink)) {
        Error error = co_await ask_ca(loop, *uplink.join_api, options, machine, ca);
        // If the server is not trusted, its CA tells whether it belongs to another cluster.
        if (error.cause() != ErrorCause::untrusted_certificate) {
            co_return error;
        }
    }
    auto blind = net::Tls::for_client("", nullptr);
    if (!blind) {
        co_return Error(ErrorKind::io, std::string(blind.error().text()));
    }
    client::Api api(loop, place_with(options, **blind), "", names::agent_kubelet);
    Error error = co_await ask_ca(loop, api, options, machine, ca);
    co_return error ? std::move(error) : prepare(loop, options, ca, uplink);
}

// Without TLS there are no certificates to ask for.
std::string body_of(const Options &options, const net::KeyRequest *own, const net::KeyRequest *serving) {
    JsonText whole;
    JsonWriter &json = whole.json;
    json.begin_object();
    whole.put("apiVersion", "kube32.io/v1");
    whole.put("kind", "Join");
    json.name("spec");
    json.begin_object();
    whole.put("nodeName", options.name);
    if (own != nullptr && serving != nullptr) {
        whole.put("request", own->request);
        whole.put("servingRequest", serving->request);
    }
    json.name("addresses");
    json.begin_array();
    json.string(options.node_ip);
    json.end_array();
    json.name("versions");
    json.begin_object();
    json.name("k32s");
    json.number(uint64_t(names::k32s_version));
    json.name("abi");
    json.number(uint64_t(names::abi_version));
    json.end_object();
    json.end_object();
    json.end_object();
    return whole.take();
}

std::string credentials_file(const Options &options) {
    return options.data_dir + "/credentials.json";
}

// From an earlier join; empty without one.
std::string stored(const std::string &file, std::string_view field) {
    if (!platform::exists(file)) {
        return {};
    }
    const auto content = platform::read_file(file);
    const client::ObjectPtr kept = content ? client::Object::read(std::string(as_text(*content))) : nullptr;
    return kept == nullptr ? std::string() : (*kept)[field].text();
}

Error store(const std::string &file, const Credentials &credentials) {
    JsonText text;
    text.json.begin_object();
    text.put("token", credentials.token);
    text.put("ca", credentials.ca);
    text.json.end_object();
    return platform::keep_file(file, as_bytes(text.take()));
}

// Of kind io if the control plane is away, or not yet ready.
bool is_unavailable(const client::Answer &joined) {
    return joined.status == 0 || joined.status == 429 || joined.status >= 500;
}

Error refusal(const Options &options, const client::Answer &joined) {
    if (joined.cause == ErrorCause::untrusted_certificate) { // the right server may yet return
        return Error(ErrorKind::io, options.server + ": " + std::string(joined.explained()));
    }
    if (is_unavailable(joined)) {
        return Error(ErrorKind::io, options.server + " is unavailable: " + joined.why);
    }
    std::string text = options.server + " refused to let this node join: " + joined.why;
    if (joined.status == 409) { // a join whose response was lost holds the name until it counts as lost
        text += ". If this node's last attempt was interrupted, the name is free again within a minute";
    }
    return Error(ErrorKind::refused, text);
}

// The answer tells whether token and versions are right.
async::Task<Error> join_plain(async::Loop &loop, const Options &options, Credentials &into) {
    client::Api api(loop, options.place, options.secret, names::agent_kubelet);
    const client::Answer joined =
        co_await api.create(std::string(names::path_join), body_of(options, nullptr, nullptr));
    if (!joined.ok()) {
        co_return refusal(options, joined);
    }
    into = *stored_credentials(options);
    co_return Error();
}

} // namespace

std::optional<Credentials> stored_credentials(const Options &options) {
    Credentials found;
    if (options.is_plain) {
        found.token = options.secret;
        found.proof = net::hmac_sha256(options.secret, names::join_proof);
        return found;
    }
    found.ca = stored(credentials_file(options), "ca");
    found.token = stored(credentials_file(options), "token");
    const bool is_same =
        options.ca.empty() ? fingerprint(found.ca) == options.fingerprint : found.ca == options.ca;
    return is_same ? std::optional(found) : std::nullopt;
}

Error Uplink::trust(const std::string &ca) {
    if (tls == nullptr) {
        auto made = net::Tls::for_client(ca, nullptr);
        if (!made) {
            return made.take_error();
        }
        tls = std::move(*made);
    }
    return {};
}

async::Task<Error> join(async::Loop &loop, const Options &options, Machine &machine, Uplink &uplink,
                        Credentials &into) {
    // Only `find_ca` learns the time in passing.
    if (platform::unix_us() == 0 && (options.is_plain || !options.ca.empty())) {
        const auto now_s =
            co_await async::within(loop, clock_timeout_ms, ask_time(loop, options.place, options.is_plain));
        if (now_s.value_or(0) != 0) {
            machine.set_clock(*now_s);
        }
    }
    Error error;
    if (options.is_plain) {
        error = co_await join_plain(loop, options, into);
        co_return error;
    }
    into.ca = options.ca;
    if (into.ca.empty()) {
        error = co_await find_ca(loop, options, machine, uplink, into.ca);
    } else {
        error = prepare(loop, options, into.ca, uplink);
    }
    if (error) {
        co_return error;
    }
    std::string user(names::user_node_prefix);
    user += options.name;
    auto own = net::request_certificate(names::group_nodes, user);
    auto serving = net::request_certificate(names::group_nodes, user);
    if (!own || !serving) {
        co_return !own ? own.take_error() : serving.take_error();
    }
    const std::string file = credentials_file(options);
    const std::string body = body_of(options, &*own, &*serving);
    client::Answer joined;
    // The join token is tried only if the node's own was refused: it cannot claim the name of an active node.
    for (const std::string &token : {stored(file, "token"), options.secret}) {
        if (token.empty()) {
            continue;
        }
        uplink.join_api->use_token(token);
        joined = co_await uplink.join_api->create(std::string(names::path_join), body);
        if (joined.ok() || is_unavailable(joined)) {
            break;
        }
    }
    if (!joined.ok() || joined.object == nullptr) {
        co_return refusal(options, joined);
    }
    const JsonView status = (*joined.object)["status"];
    into.serving = {status["servingCertificate"].text(), serving->key};
    into.token = status["token"].text();
    co_return store(file, into);
}

} // namespace kube32::node
