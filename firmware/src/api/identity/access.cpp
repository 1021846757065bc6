// Finds the user of a request by its client certificate or bearer token.
#include "kube32/api/identity/access.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::api {

namespace {

Failure identify(Call &call) {
    const Credentials &credentials = *call.cluster.credentials;
    if (call.is_plaintext) {
        // Anybody on the network can read this traffic, so even valid credentials of others are refused.
        const bool is_plain_node = !credentials.by_token(bearer_token(call), call.user) &&
                                   !credentials.proof_of(call.user.node()).empty();
        return is_plain_node
                   ? Failure()
                   : Failure(403, text::answers::plain_only).with_cause(text::causes::plaintext_refused);
    }
    if (const net::PeerCertificate *certificate = call.exchange->client_certificate()) {
        return credentials.by_certificate(*certificate, call.user);
    }
    return call.exchange->request.headers.find("authorization")
               ? credentials.by_token(bearer_token(call), call.user)
               : Failure();
}

Failure authenticate_request(Call &call) {
    using Owner = net::SocketBudget::Owner;
    Failure failure = identify(call);
    const bool is_node = !failure && (!call.user.node().empty() || call.user.name == names::user_join);
    if (!call.exchange->count_for(is_node ? Owner::node : Owner::user)) {
        call.exchange->close_after();
        return too_many_requests(
            say(text::identity::user_connections, uint64_t(limits::cluster_user_connections)));
    }
    if (!failure && !call.user.name.empty() && !call.exchange->is_local()) {
        call.cluster.credentials->last_request_ms = platform::boot_ms();
    }
    return failure;
}

Answer serve_authority(Call &call) {
    if (call.method != "GET" && call.method != "HEAD") {
        return method_not_allowed();
    }
    return Answer(200, "application/x-pem-file", call.cluster.ca_pem);
}

} // namespace

std::string_view bearer_token(const Call &call) {
    std::string_view header = call.header("authorization");
    return net::same_name(consume_until(header, ' '), "bearer") ? stripped(header) : "";
}

async::Task<Failure> read_credential_request(Call &call, const char *kind, const Text<1> &needs,
                                             Value &into) {
    if (call.media_type() != "application/json") {
        co_return unsupported_media();
    }
    K32_CO_TRY(co_await call.read_body(limits::join_body_bytes));
    const Error error = Value::parse(call.body, into);
    if (error) {
        co_return error.kind() == ErrorKind::memory
            ? out_of_memory()
            : bad_request(cat("the body is not JSON: ", error.text()));
    }
    if (into["kind"] != kind || into["apiVersion"] != "kube32.io/v1") {
        co_return bad_request(say(needs, cat("kind ", kind, " and apiVersion kube32.io/v1")));
    }
    co_return Failure();
}

Failure signing_failure(const Error &error) {
    return error.kind() == ErrorKind::refused ? Failure(422, say(text::answers::join_csr, error.text()))
                                              : failure_of(error);
}

void install_identity(Cluster &cluster, Credentials &credentials) {
    cluster.credentials = &credentials;
    cluster.ca_pem = credentials.authority.pem();
    cluster.authenticate = authenticate_request;
    cluster.serve("/cacerts", serve_authority);
    cluster.serve("backup", handle_backup);
    cluster.serve("join", handle_join);
    cluster.serve("nodecredentials", handle_node_credentials);
    cluster.serve("users", handle_users);
}

} // namespace kube32::api
