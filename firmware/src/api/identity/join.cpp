// POST /apis/kube32.io/v1/join: certificates and a token for a worker, or an invitation.
//
// With the join token a worker can take any name that is not in use. A node that joined before can join again
// with its own token, and keeps it. Nodes without TLS are added by a user.
//
// DELETE /apis/kube32.io/v1/nodecredentials/NAME undoes a join.
#include "../verbs/verbs.hpp"

#include "kube32/api/admission/names.hpp"
#include "kube32/api/identity/access.hpp"
#include "kube32/api/identity/x509.hpp"
#include "kube32/api/nodes/liveness.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

namespace {

constexpr int64_t invitation_s = 24 * 3600;

Failure join_needs(Arg what) {
    return bad_request(say(text::answers::join_body, what));
}

Answer joined(std::string_view node, const Value &status) {
    return Answer(
        201, make_json("{kind:'Join',apiVersion:'kube32.io/v1',metadata:{name:$},status:$}", node, status));
}

Answer token_for_worker(const Cluster &cluster, std::string_view node, std::string_view first,
                        std::string_view second) {
    return joined(node, make_json("{token:$,plain:$,host:?}", cat(first, ".", second), cluster.plain,
                                  cluster.credentials->mdns_name));
}

bool is_name_in_use(const Cluster &cluster, std::string_view node) {
    return cluster.credentials->is_local(node) ||
           cluster.liveness->alive(node, cluster.credentials->has_joined(node));
}

Failure check_name_free(const Call &call, std::string_view node) {
    const std::string_view own = call.user.node();
    if (!own.empty() && (own != node || call.cluster.credentials->is_local(node))) {
        return forbidden_because("nodes", node, say(text::identity::other_name, own, node));
    }
    if (own.empty() && is_name_in_use(call.cluster, node)) {
        return Failure(409, say(text::answers::name_alive, node)).with_reason("AlreadyExists");
    }
    return {};
}

// Otherwise a join token could renew itself, and a node take any name.
Failure check_is_user(const Call &call, std::string_view node, Arg why) {
    return call.user.name == names::user_join || !call.user.node().empty()
               ? forbidden_because("nodes", node, why)
               : Failure();
}

Failure check_versions(std::string_view node, const Value &versions) {
    if (!versions.is_object()) {
        return join_needs("spec.versions");
    }
    const Value all =
        make_json("{k32s:$,abi:$}", uint32_t(names::k32s_version), uint32_t(names::abi_version));
    for (const Member &expected : all) {
        const Value &found = versions[expected.key()];
        if (!found.equals(expected)) {
            return Failure(422, say(text::answers::join_versions, node, expected.key(),
                                    found.is_null() ? Arg("None") : Arg(found), expected));
        }
    }
    return {};
}

Failure check_join_spec(std::string_view node, const Value &spec) {
    if (!spec["request"].is_string() || !spec["servingRequest"].is_string()) {
        return join_needs("spec.nodeName, spec.request and spec.servingRequest as strings");
    }
    K32_TRY(check_versions(node, spec["versions"]));
    const Value &addresses = spec["addresses"];
    const uint32_t most = limits::join_addresses;
    if (!addresses.is_array() || !addresses || addresses.size() > most) {
        return join_needs(cat("1 to ", most, " spec.addresses"));
    }
    for (const Value &address : addresses) {
        const std::string bytes = x509::address_bytes(address.str());
        const bool is_multicast = bytes.size() == 4 ? uint8_t(bytes[0]) >> 4 == 0xE : bytes[0] == '\xFF';
        if (is_multicast || bytes.find_first_not_of('\0') == bytes.npos) {
            return Failure(422, say(text::answers::join_address, address, most));
        }
    }
    return {};
}

// Replaces or deletes a node's credentials, and ends the watches that were opened with the old ones.
Failure store_node(Cluster &cluster, std::string_view node, const Value &record) {
    if (const Error error = cluster.credentials->nodes.store(node, record)) {
        return internal(say(text::answers::join_failed, error.text()));
    }
    verbs::end_watches_of(cluster, node);
    return {};
}

// In a full cluster, a node that is neither alive nor registered loses its credentials to the new one.
Failure reserve_node(Cluster &cluster, std::string_view node) {
    const Value workers = cluster.credentials->nodes.all();
    if (cluster.count(Kind::Node) < cluster.capacity.nodes || cluster.get(Kind::Node, node)) {
        if (workers.has(node) || workers.size() + 1 < cluster.capacity.nodes) {
            return {};
        }
        for (const Member &worker : workers) {
            if (!is_name_in_use(cluster, worker.key()) && !cluster.get(Kind::Node, worker.key())) {
                return store_node(cluster, worker.key(), Value::none());
            }
        }
    }
    return Failure(429, say(text::answers::join_full, cluster.capacity.nodes));
}

Answer invite(const Call &call, std::string_view node) {
    K32_TRY(check_is_user(call, node, text::identity::invite_who));
    if (now_s() == 0) {
        return unavailable(text::identity::no_clock);
    }
    const Credentials &credentials = *call.cluster.credentials;
    return token_for_worker(call.cluster, node, credentials.authority.fingerprint(),
                            credentials.invitation(now_s() + invitation_s));
}

Answer add_plain_node(const Call &call, std::string_view node) {
    Cluster &cluster = call.cluster;
    K32_TRY(check_is_user(call, node, text::answers::plain_who));
    if (cluster.plain.empty()) {
        return Failure(409, say(text::identity::plain_off, node));
    }
    if (cluster.credentials->proof_of(node).empty()) { // such a node may get another token while it is alive
        K32_TRY(check_name_free(call, node));
    }
    K32_TRY(reserve_node(cluster, node));
    const std::string token = Credentials::new_token();
    const std::string key = Credentials::new_token();
    K32_TRY(store_node(cluster, node,
                       make_json("{token:$,proof:$,key:$}", sha256_hex(token),
                                 net::hmac_sha256(token, names::join_proof), key)));
    return token_for_worker(cluster, node, token, key);
}

// Answers all but a valid request for certificates, for which the status is 0.
Answer join_without_signing(const Call &call, const Value &spec) {
    if (!spec["nodeName"].is_string()) {
        return join_needs("spec.nodeName as a string");
    }
    const std::string_view node = spec["nodeName"].str();
    if (node.size() > limits::node_name_chars || syntax::subdomain(node)) {
        return Failure(422, say(text::answers::join_name, node, uint32_t(limits::node_name_chars)));
    }
    if (spec["invite"] == true) {
        return spec["plain"] ? Answer(join_needs("either spec.invite or spec.plain, not both"))
                             : invite(call, node);
    }
    if (spec["plain"] == true) {
        return add_plain_node(call, node);
    }
    if (!call.cluster.credentials->proof_of(call.user.node()).empty()) {
        K32_TRY(check_name_free(call, node));
        K32_TRY(check_versions(node, spec["versions"]));
        return joined(node, Value::object());
    }
    K32_TRY(check_join_spec(node, spec));
    K32_TRY(check_name_free(call, node));
    K32_TRY(reserve_node(call.cluster, node));
    return {};
}

Answer complete_join(const Call &call, std::string_view node, const Certificate &client,
                     const Certificate &serving) {
    // A node keeps its token, so a lost response does no harm.
    const bool keeps_token = !call.user.node().empty() && call.exchange->client_certificate() == nullptr;
    const std::string token = keeps_token ? std::string(bearer_token(call)) : Credentials::new_token();
    const int64_t invitation = call.user.node().empty()
                                   ? Credentials::expiry_of(bearer_token(call)).value_or(0)
                                   : call.cluster.credentials->nodes.all()[node]["invitation"].integer();
    K32_TRY(store_node(
        call.cluster, node,
        make_json("{token:$,serial:$,invitation:$}", sha256_hex(token), client.serial, invitation)));
    if (!keeps_token) {
        call.cluster.liveness->saw(node);
    }
    return joined(node, make_json("{certificate:$,servingCertificate:$,ca:$,token:$}", client.pem,
                                  serving.pem, call.cluster.ca_pem, token));
}

// Returns whether it was stored. Invitations that have expired are forgotten.
bool revoke_invitation(Records &revoked, int64_t expires_s, std::string_view node) {
    const Value known = revoked.all();
    for (const Member &one : known) {
        if (parse_integer(one.key()).value_or(0) < now_s()) {
            (void)revoked.store(one.key(), Value::none());
        }
    }
    return !revoked.store(decimal(expires_s), make_json("{node:$}", node));
}

// Returns status.joinToken. A token without expiry has no identity, so it is revoked by rotation. So is an
// invitation when the flash is full: rotation replaces a record of the same size, which needs no free space.
Result<const char *> revoke_join_token(Credentials &credentials, std::string_view node, bool is_dry_run) {
    if (!credentials.proof_of(node).empty()) {
        return "None";
    }
    const int64_t invitation = credentials.nodes.all()[node]["invitation"].integer();
    if (invitation != 0 &&
        (is_dry_run || revoke_invitation(credentials.revoked_invitations, invitation, node))) {
        return "Revoked";
    }
    if (Error error = is_dry_run ? Error() : credentials.rotate_join_token()) {
        return error;
    }
    return "Rotated";
}

Answer revoke_node(Call &call) {
    Credentials &credentials = *call.cluster.credentials;
    K32_TRY(call.read_dry_run());
    if (credentials.is_local(call.name)) {
        return Failure(409, say(text::identity::node_is_local, call.name));
    }
    if (!credentials.has_joined(call.name)) {
        return Failure(404, say(text::identity::node_unknown, call.name))
            .with_details(make_json("{name:$,group:'kube32.io',kind:'nodecredentials'}", call.name));
    }
    // The record names the join token, so it stays until that is revoked. A failed removal can be repeated.
    const auto join_token = revoke_join_token(credentials, call.name, call.dry_run);
    if (!join_token) {
        return internal(say(text::answers::join_failed, join_token.error().text()));
    }
    if (!call.dry_run) {
        K32_TRY(store_node(call.cluster, call.name, Value::none()));
    }
    return Answer(200, make_json("{kind:'NodeCredential',apiVersion:'kube32.io/v1',metadata:{name:$},"
                                 "status:{joinToken:$}}",
                                 call.name, *join_token));
}

} // namespace

async::Task<Answer> handle_node_credentials(Call &call) {
    const async::Turn::Taken turn = co_await call.cluster.credentials->issuing.take();
    co_await call.cluster.ready();
    co_return revoke_node(call);
}

async::Task<Answer> handle_join(Call &call) {
    if (call.verb != "create") {
        co_return method_not_allowed();
    }
    Value body;
    K32_CO_TRY(co_await read_credential_request(call, "Join", text::answers::join_body, body));
    Credentials &credentials = *call.cluster.credentials;
    const async::Turn::Taken turn = co_await credentials.issuing.take();
    co_await call.cluster.ready();
    K32_CO_TRY(call.authenticate());
    const Value &spec = body["spec"];
    Answer early = join_without_signing(call, spec);
    if (early.status != 0) {
        co_return std::move(early);
    }
    const std::string_view node = spec["nodeName"].str();
    Subject subject{cat(names::user_node_prefix, node)};
    subject.groups.push(names::group_nodes);
    const auto client = co_await credentials.authority.sign(spec["request"].str(), subject);
    if (!client) {
        co_return signing_failure(client.error());
    }
    subject.stated_addresses = spec["addresses"];
    subject.hosts.push(cat(node, names::node_server_suffix));
    const auto serving = co_await credentials.authority.sign(spec["servingRequest"].str(), subject);
    if (!serving) {
        co_return signing_failure(serving.error());
    }
    co_await call.cluster.ready();
    co_return complete_join(call, node, *client, *serving);
}

} // namespace kube32::api
