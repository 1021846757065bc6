// Tokens and invitations have the same form as kube32-sim's (model/join_secrets.py).
#include "kube32/api/identity/credentials.hpp"

#include "kube32/formats/base64.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::api {

namespace {

constexpr size_t least_token_chars = 16;

std::string url_safe_base64(Bytes bytes) {
    std::string text(before_first(base64::encode(as_text(bytes)), '='));
    for (char &c : text) {
        c = c == '+' ? '-' : c == '/' ? '_' : c;
    }
    return text;
}

Error read_credential_file(const std::string &path, Value &into) {
    const bool is_damaged =
        Value::parse(as_text(platform::KeptFile(path).content()), into) || !into.is_object();
    return is_damaged ? Error::of(ErrorKind::refused, text::identity::damaged, path) : Error();
}

Failure authenticated_as(UserInfo &into, std::string_view name, const Value &groups) {
    into.name = name;
    into.groups = groups;
    into.groups.push(names::group_authenticated);
    return {};
}

Failure authenticated_as_node(UserInfo &into, std::string_view node) {
    return authenticated_as(into, cat(names::user_node_prefix, node), make_json("[$]", names::group_nodes));
}

} // namespace

Error Records::load(std::string folder) {
    folder_ = std::move(folder);
    for (const platform::FolderEntry &entry : platform::folder_entries(folder_)) {
        if (Error error = read_credential_file(cat(folder_, "/", entry.name), all_.edit(entry.name))) {
            return error;
        }
    }
    return {};
}

Error Records::store(std::string_view name, const Value &record) {
    const std::string path = cat(folder_, "/", name);
    Error error;
    if (record) {
        error = platform::keep_file(path, as_bytes(record.dump()));
    } else if (!platform::remove_file(path)) {
        error = Error(ErrorKind::io, path + ": cannot be deleted");
    }
    if (!error) {
        all_.set_or_erase(name, record);
    }
    return error;
}

std::string_view Records::holder_of(std::string_view digest) const {
    for (const Member &record : all_) {
        if (!digest.empty() && record["token"] == digest) {
            return record.key();
        }
    }
    return {};
}

Credentials::Credentials(async::Loop &loop, std::string folder, std::string own_node)
    : authority(loop), issuing(loop), own_kubelet{names::user_apiserver}, loop_(loop),
      folder_(std::move(folder)), own_node_(std::move(own_node)) {}

std::string Credentials::new_token() {
    std::array<uint8_t, limits::join_token_bytes> bytes;
    platform::random(bytes);
    return url_safe_base64(bytes);
}

Error Credentials::load_tokens() {
    const std::string path = folder_ + "/pki/tokens.json";
    if (!platform::exists(path)) {
        tokens_ = make_json("{admin:$,join:$}", new_token(), new_token());
        return platform::keep_file(path, as_bytes(tokens_.dump()));
    }
    if (read_credential_file(path, tokens_) ||
        std::min(admin_token().size(), join_token().size()) < least_token_chars) {
        return Error::of(ErrorKind::refused, text::identity::damaged, path);
    }
    return {};
}

async::Task<Error> Credentials::open(Value hosts) {
    own_node_token_ = new_token(); // not earlier: a chip's random numbers need its radio
    Error error = co_await authority.open(folder_ + "/pki/ca.pem");
    error = error ? std::move(error) : load_tokens();
    error = error ? std::move(error) : nodes.load(folder_ + "/pki/nodes");
    error = error ? std::move(error) : users.load(folder_ + "/pki/users");
    error = error ? std::move(error) : revoked_invitations.load(folder_ + "/pki/revoked");
    if (error) {
        co_return error;
    }
    auto key = co_await generate_key_pair(loop_);
    if (!key) {
        co_return key.take_error();
    }
    Subject server{"kube-apiserver"};
    server.hosts = make_json("['localhost','127.0.0.1',$,'kubernetes.default','kubernetes.default.svc']",
                             names::api_server_name);
    for (const Value &host : hosts) {
        if (host && !server.hosts.contains(host)) {
            server.hosts.push(host);
        }
    }
    const Subject client{std::string(names::user_apiserver)};
    auto serving = co_await authority.issue(key->public_key, server);
    auto calling = co_await authority.issue(key->public_key, client);
    if (!serving || !calling) {
        co_return (serving ? calling : serving).take_error();
    }
    net::Identity identity{serving->pem, key->private_pem};
    auto inbound = net::Tls::for_api_server(authority.pem(), identity);
    identity.certificate = calling->pem;
    auto outbound = net::Tls::for_client(authority.pem(), &identity);
    if (!inbound || !outbound) {
        co_return (inbound ? outbound : inbound).take_error();
    }
    server_tls_ = std::move(*inbound);
    kubelet_tls_ = std::move(*outbound);
    co_return Error();
}

std::string Credentials::invitation(int64_t expires_s) const {
    const auto mac = net::hmac_sha256_digest(join_token(), cat("join ", expires_s));
    return mac ? cat("join-", expires_s, "-", url_safe_base64(*mac)) : std::string();
}

Error Credentials::rotate_join_token() {
    Value rotated = tokens_;
    rotated.set("join", new_token());
    Error error = platform::keep_file(folder_ + "/pki/tokens.json", as_bytes(rotated.dump()));
    if (!error) {
        tokens_ = std::move(rotated);
        if (on_join_token_rotated) {
            on_join_token_rotated();
        }
    }
    return error;
}

std::optional<int64_t> Credentials::expiry_of(std::string_view token) {
    return consume(token, "join-") ? parse_integer(consume_digits(token)) : std::nullopt;
}

Failure Credentials::by_token(std::string_view token, UserInfo &into) const {
    if (net::same_secret(token, admin_token())) {
        return authenticated_as(into, names::user_admin, make_json("[$]", names::group_masters));
    }
    if (net::same_secret(token, own_node_token_)) {
        return authenticated_as_node(into, own_node_);
    }
    const std::string digest = sha256_hex(token);
    if (const std::string_view node = nodes.holder_of(digest); !node.empty()) {
        return authenticated_as_node(into, node);
    }
    if (const std::string_view user = users.holder_of(digest); !user.empty()) {
        return authenticated_as(into, user, users.all()[user]["groups"]);
    }
    if (!net::same_secret(token, join_token())) {
        const auto expires_s = expiry_of(token);
        if (!expires_s || !net::same_secret(token, invitation(*expires_s)) ||
            revoked_invitations.all().has(decimal(*expires_s))) {
            return unauthorized();
        }
        const auto now_s = int64_t(platform::unix_us() / 1000000);
        if (*expires_s != 0 && (now_s == 0 || now_s >= *expires_s)) {
            return now_s == 0 ? unavailable(text::identity::no_clock) : unauthorized();
        }
    }
    return authenticated_as(into, names::user_join, Value::none());
}

// Only the certificate that was last issued for a name counts, with the groups of its record.
Failure Credentials::by_certificate(const net::PeerCertificate &certificate, UserInfo &into) const {
    std::string_view name = certificate.name;
    const bool is_node = consume(name, names::user_node_prefix);
    const Value &record = (is_node ? nodes : users).all()[name];
    if (certificate.serial.empty() || record["serial"].str() != certificate.serial) {
        return unauthorized();
    }
    return is_node ? authenticated_as_node(into, name) : authenticated_as(into, name, record["groups"]);
}

net::Place Credentials::kubelet_place(std::string_view node, std::string_view host, uint16_t port) const {
    net::Place place;
    place.host = host;
    place.port = port;
    place.most_idle = 1;
    place.connect_ms = limits::kubelet_connect_ms;
    if (is_local(node)) {
        place.pipe = &own_kubelet;
    } else if (proof_of(node).empty()) {
        place.tls = kubelet_tls_.get();
        place.server_name = cat(node, names::node_server_suffix);
    }
    return place;
}

std::string Credentials::signature(std::string_view node, std::string_view challenge,
                                   std::string_view sha256) const {
    const std::string_view key = nodes.all()[node]["key"].str();
    return key.empty() ? std::string() : net::hmac_sha256(key, cat(challenge, "\n", sha256));
}

} // namespace kube32::api
