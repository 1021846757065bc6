// POST /apis/kube32.io/v1/backup streams the cluster's state as it is stored. kube32-cli makes a backup file
// of it; docs/internals/formats.md describes the stream.
#include "kube32/api/data/module_store.hpp"
#include "kube32/api/identity/access.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

namespace {

async::Task<bool> send_record(net::Exchange &exchange, std::string_view name, Bytes rest) {
    constexpr size_t piece_bytes = 4096;
    const std::string head = cat(name.size(), " ", rest.size(), "\n", name);
    bool is_open = co_await exchange.write(as_bytes(head));
    while (is_open && !rest.empty()) {
        const Bytes piece = rest.first(std::min(rest.size(), piece_bytes));
        rest = rest.subspan(piece.size());
        is_open = co_await exchange.write(piece);
    }
    co_return is_open;
}

std::string describe_cluster(const Cluster &cluster) {
    const Credentials &credentials = *cluster.credentials;
    const platform::KeptFile authority(credentials.folder() + "/pki/ca.pem");
    return make_json("{controlPlane:'firmware',ownNodes:[$],revision:$,plain:$,mdns:$,credentials:{ca:$,"
                     "tokens:{admin:$,join:$},nodes:$,users:$,revokedInvitations:$}}",
                     cluster.own_node, cluster.store.revision(), cluster.plain, credentials.mdns_name,
                     as_text(authority.content()), credentials.admin_token(), credentials.join_token(),
                     credentials.nodes.all(), credentials.users.all(), credentials.revoked_invitations.all())
        .dump();
}

} // namespace

// Everything is captured before the first suspension. Entries are shared, and modules stay in flash.
async::Task<Answer> handle_backup(Call &call) {
    net::Exchange &exchange = *call.exchange;
    ModuleStore &modules = *call.cluster.modules;
    const std::string facts = describe_cluster(call.cluster);
    std::vector<EntryPtr> entries = call.cluster.store.scan("/registry/");
    ModuleStore::Hold hold(modules, "");
    hold.add_all();

    exchange.begin(200);
    exchange.header("Content-Type", names::k32s_content_type);
    exchange.body_in_pieces();
    bool is_open = co_await send_record(exchange, "cluster", as_bytes(facts));
    for (size_t at = 0; is_open && at < entries.size(); at++) {
        const EntryPtr entry = std::move(entries[at]);
        is_open = co_await send_record(exchange, entry->key, as_bytes(entry->value));
        co_await call.cluster.loop.fair_turn();
    }
    for (size_t at = 0; is_open && at < hold.digests().size(); at++) {
        const std::string_view digest = hold.digests().item(at).str();
        const platform::KeptFile file = modules.open(digest);
        is_open = co_await send_record(exchange, digest, file.content());
    }
    if (is_open) {
        co_await send_record(exchange, "end", {});
        co_await exchange.end();
    }
    co_return Answer();
}

} // namespace kube32::api
