// Requests to the API server: none fails internally, a refused one changes nothing, and whatever is stored
// can be printed.
//
// KUBE32_FUZZ_PARSER chooses what the input is: `routes` (a whole request), `selectors`, `patches`,
// `protobuf`, `schema` or `apply`. Except for routes, the input begins with a line such as "pods/status
// merge" that names the resource and the type of a patch or selector. NULs separate successive patches.
#include "../tests/node/server/local_api.hpp"
#include "turned_clock.hpp"

#include "kube32/api/printers.hpp"
#include "kube32/platform/files.hpp"

using namespace kube32;
using tests::LocalApi;

namespace {

void require(bool holds, const LocalApi &server) {
    if (!holds) {
        platform::print_error(server.answer);
        std::abort();
    }
}

// The first objects, and an object named "a" of the kinds with the most rules.
std::vector<EntryPtr> initial_entries(async::Loop &loop) {
    Store store;
    LocalApi server(loop, store);
    const Value pod =
        make_json("{metadata:{labels:{app:'a'}},spec:{nodeName:'a',containers:[{name:'c',image:'m',"
                  "env:[{name:'A',value:'1'}],ports:[{containerPort:80}]}]}}");
    const Value workload = make_json("{spec:{selector:{matchLabels:{app:'a'}},template:$}}", pod);
    Value objects = make_json(
        "{Pod:$,Deployment:$,DaemonSet:$,Job:{spec:{template:$}},Node:{},Lease:{},Secret:{},"
        "ConfigMap:{data:{k:'v'}},Service:{spec:{ports:[{port:80}]}},Checkpoint:{spec:{podName:'a'}}}",
        pod, workload, workload, pod);
    objects.set_at("Job.spec.template.spec.restartPolicy", "Never");
    for (Member &object : objects.edit_each()) {
        object.set("metadata", make_json("{name:'a',namespace:'default',labels:{app:'a',n:'1'}}"));
        server.answer = server.cluster.create(api::find_kind(object.key())->id, object).message();
        require(server.answer.empty(), server);
    }
    return store.scan("");
}

void check(LocalApi &server, std::string_view request) {
    const Store &store = server.cluster.store;
    const uint64_t before = store.revision();
    const int64_t status = server.send(request);
    require(status != 500, server);
    if (status >= 400) {
        // The deletion of a collection may fail half-way, and a format is refused only after the write.
        require(store.revision() == before || contains(request, "DELETE") ||
                    contains(ascii_lower(request), "accept"),
                server);
        const std::string_view body = std::string_view(server.answer).substr(net::head_end(server.answer));
        Json json;
        require(body.empty() || !Json::parse(body, json), server);
    }
    for (const Change &change : store.replay("", before).changes) {
        api::table_row(*api::resource_of_key(change.entry->key), api::value_of(change.entry));
    }
}

void fuzz_parser(LocalApi &server, std::string_view parser, std::string_view input) {
    std::string_view variant = consume_until(input, '\n');
    std::string_view subresource = consume_until(variant, ' ');
    const auto resources = api::resources();
    const auto resource =
        std::ranges::find(resources, consume_until(subresource, '/'), &api::Resource::plural);
    if (resource == resources.end()) {
        return;
    }
    const std::string path = cat(resource->group.empty() ? " /api/" : " /apis/", resource->api_version,
                                 resource->namespaced ? "/namespaces/default/" : "/", resource->plural);
    const std::string object = cat(path, "/a/", net::escaped(subresource));
    if (parser == "selectors") {
        check(server,
              LocalApi::request(cat("GET", path, "?", net::escaped(variant), "=", net::escaped(input))));
    } else if (parser == "schema" || parser == "protobuf") {
        const char *type = parser == "schema" ? "application/json" : "application/vnd.kubernetes.protobuf";
        check(server, LocalApi::request(cat("POST", path), input, type));
        check(server, LocalApi::request(cat("PUT", object), input, type));
    } else {
        const std::string type = parser == "apply"
                                     ? "application/apply-patch+yaml"
                                     : cat("application/", net::escaped(variant), "-patch+json");
        for (const std::string_view manager : WordList("a a b b&force=true")) {
            if (!input.empty()) {
                check(server, LocalApi::request(cat("PATCH", object, "?fieldManager=", manager),
                                                consume_until(input, 0), type));
            }
        }
    }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *chosen = std::getenv("KUBE32_FUZZ_PARSER");
    static const std::string_view parser = chosen != nullptr ? chosen : "routes";
    static async::Loop loop;
    static const std::vector<EntryPtr> initial = initial_entries(loop);
    static Store store;
    static std::vector<EntryPtr> restored(initial.size());

    // Undoes the previous input, which is much faster than filling a new store.
    for (size_t i = 0; i < initial.size(); i++) {
        if (restored[i] == nullptr || store.get(initial[i]->key) != restored[i]) {
            restored[i] = *store.put(initial[i]->key, initial[i]->value);
        }
    }
    for (const EntryPtr &entry : store.scan("")) {
        if (std::ranges::find(restored, entry) == restored.end()) {
            (void)store.remove(entry->key, std::nullopt, false);
        }
    }
    static LocalApi server(loop, store);
    if (parser == "routes") {
        check(server, as_text({data, size}));
    } else {
        fuzz_parser(server, parser, as_text({data, size}));
    }
    return 0;
}
