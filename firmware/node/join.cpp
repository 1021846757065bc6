// POST /apis/kube32.io/v1/join.
#include "join.hpp"

#include "kube32/client/api.hpp"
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
async::Task<Error> ask_ca(async::Loop &loop, const Options &options, std::string &ca) {
    const auto blind = net::Tls::for_client("", nullptr);
    if (!blind) {
        co_return Error(ErrorKind::io, std::string(blind.error().text()));
    }
    net::Place place = options.place;
    place.tls = blind->get();
    net::Client client(loop, place);
    net::Client::Request request;
    request.target = names::path_ca;
    auto answer = co_await client.ask(request);
    if (!answer) {
        co_return answer.take_error();
    }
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
    if (joined.why.find(net::certificate_not_trusted) != joined.why.npos) { // the right server may yet return
        return Error(ErrorKind::io, options.server + ": " + std::string(joined.explained()));
    }
    return is_unavailable(joined)
               ? Error(ErrorKind::io, options.server + " is unavailable: " + joined.why)
               : Error(ErrorKind::refused, options.server + " refused to let this node join: " + joined.why);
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

async::Task<Error> join(async::Loop &loop, const Options &options, Credentials &into) {
    if (options.is_plain) {
        Error error = co_await join_plain(loop, options, into);
        co_return error;
    }
    into.ca = options.ca;
    if (into.ca.empty()) {
        auto error = co_await async::within(loop, ca_timeout_ms, ask_ca(loop, options, into.ca));
        if (!error || *error) {
            co_return error ? std::move(*error) : Error(ErrorKind::io, options.server + " is not responding");
        }
    }
    auto tls = net::Tls::for_client(into.ca, nullptr);
    std::string user(names::user_node_prefix);
    user += options.name;
    auto own = net::request_certificate(names::group_nodes, user, "");
    auto serving = net::request_certificate(names::group_nodes, user, options.node_ip);
    if (!tls || !own || !serving) {
        co_return !tls ? tls.take_error() : !own ? own.take_error() : serving.take_error();
    }
    net::Place place = options.place;
    place.tls = tls->get();
    const std::string file = credentials_file(options);
    const std::string body = body_of(options, &*own, &*serving);
    client::Answer joined;
    // The join token is tried only if the node's own was refused: it cannot claim the name of an active node.
    for (const std::string &token : {stored(file, "token"), options.secret}) {
        if (token.empty()) {
            continue;
        }
        client::Api api(loop, place, token, names::agent_kubelet);
        joined = co_await api.create(std::string(names::path_join), body);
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
