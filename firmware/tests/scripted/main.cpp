// k32scripted: the API server and its controllers with a fake clock and scripted kubelets, in lockstep with
// tests/contract/controllers/scripted.py.
//
// Each line of stdin is a JSON command with the time since the last. The loop then runs until it would wait,
// prints what has happened as JSON lines, and ends with {"idle": milliseconds until its next timer}.
#include "kube32/api/data/module_store.hpp"
#include "kube32/api/data/snapshot_pool.hpp"
#include "kube32/api/identity/credentials.hpp"
#include "kube32/api/kinds/strategy.hpp"
#include "kube32/api/server.hpp"
#include "kube32/api/workloads.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/fit.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/scheduling.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/storage/store.hpp"

#include <iostream>
#include <map>
#include <poll.h>

namespace {

using namespace kube32;
using api::Kind;

uint64_t fake_now_ms = 1000;
net::PipePort api_port, kubelet_port;

void print(const Value &line) {
    std::cout << line.dump() << '\n';
}

Value pairs_of(const net::Headers &headers) {
    Value pairs = Value::array();
    for (const net::Header &header : headers) {
        pairs.push(make_json("[$,$]", header.name, header.value));
    }
    return pairs;
}

net::Place piped(const net::PipePort &port, std::string_view host) {
    net::Place place;
    place.host = host;
    place.pipe = &port;
    return place;
}

// The scheduler's choice in a cluster of just these objects, which need not be valid.
Value choose(async::Loop &loop, const Value &command) {
    Store store;
    api::Cluster cluster(loop, store, nullptr);
    controllers::serve_scheduling(cluster);
    for (const Kind kind : {Kind::Node, Kind::Pod}) {
        const api::Resource &resource = api::resource_of(kind);
        for (const Value &object : command[resource.plural]) {
            (void)store.put(resource.key(api::namespace_of(object), api::name_of(object)), object.dump());
        }
    }
    controllers::Choice choice(cluster, command["pod"]);
    choice.selector = command["extra_selector"];
    choice.excluded = command["exclude"];
    choice.volumes_on = command["volumes_on"];
    choice.unfit = command["unfit"];
    choice.allows_cordoned = !command.is("allow_cordoned", false);
    choice.choose();
    return make_json("[$,$]", choice.node, choice.reason);
}

class Scripted final : net::Handler {
  public:
    Scripted(async::Loop &loop, const char *folder) : loop_(loop), credentials_(loop, folder, "") {
        cluster_.credentials = &credentials_;
        cluster_.authenticate = [](api::Call &call) {
            if (const std::string_view node = call.header("X-Node"); !node.empty()) {
                call.user = {cat(names::user_node_prefix, node), make_json("[$]", names::group_nodes)};
            } else {
                call.user = {"admin", make_json("[$]", names::group_masters)};
            }
            return api::Failure();
        };
        cluster_.modules = &cluster_.add<api::ModuleStore>(cluster_, cat(folder, "/modules"));
        controllers::install_first_objects(cluster_);
        controllers::serve_scheduling(cluster_);
        api::serve_workloads(cluster_);
        api_listener_.open(api_port);
        kubelet_listener_.open(kubelet_port);
    }

    async::Task<void> run() {
        for (std::string line; std::getline(std::cin, line);) {
            Value command;
            if (Value::parse(line, command)) {
                std::abort();
            }
            fake_now_ms += uint64_t(command["elapsed"].integer());
            print(make_json("{result:$}", obey(command)));
            idle.clear();
            co_await idle.wait();
        }
    }

  private:
    Value obey(const Value &command) {
        const Value &verb = command["do"];
        if (verb == "start") {
            controllers::add_scheduling_controllers(cluster_);
            controllers::add_namespace_controller(cluster_);
            controllers::add_deployment_controller(cluster_);
            controllers::add_device_controller(cluster_);
        } else if (verb == "start_workloads") {
            controllers::add_daemon_set_controller(cluster_);
            controllers::add_job_controller(cluster_);
            controllers::add_garbage_collector(cluster_);
            controllers::add_event_expiry(cluster_);
            controllers::add_claim_controller(cluster_);
        } else if (verb == "request") {
            (requests_[command["id"].integer()] = request(command)).start();
        } else if (verb == "close") {
            requests_.erase(command["id"].integer());
        } else if (verb == "reply") {
            replies_.set(command["id"], command);
            replied_.set();
        } else if (verb == "get") {
            return api::value_of(store_.get(command.str("key")));
        } else if (verb == "forget") {
            cluster_.pool->changed(Kind::Checkpoint, api::value_of(store_.get(command.str("key"))),
                                   Value::none());
        } else if (verb == "limit") {
            cluster_.pool->limit = size_t(command["bytes"].integer());
        } else if (verb == "whereabouts") {
            return Value(int(controllers::whereabouts(command["pod"], command["checkpoint"])));
        } else if (verb == "obstacles") {
            return controllers::obstacles(command["pod"], command["footprint"], command["capacity"],
                                          command["incoming"]);
        } else if (verb == "choose") {
            return choose(loop_, command);
        }
        return {};
    }

    async::Task<void> request(Value command) {
        std::vector<net::Header> headers;
        for (const Member &header : command["headers"]) {
            headers.push_back({header.key(), header.str()});
        }
        const std::string body = *base64::decode(command.str("body"));
        const net::Client::Request sent{.method = command.str("method"),
                                        .target = command.str("target"),
                                        .headers = headers,
                                        .body = body};
        auto response = co_await client_.ask(sent);
        if (!response) {
            std::abort();
        }
        print(make_json("{id:$,status:$,headers:$}", command["id"], response->head.status,
                        pairs_of(response->head.headers)));
        uint8_t piece[4096];
        for (int32_t got = 1; got > 0;) {
            got = co_await response->read(piece);
            print(make_json("{id:$,data:$}", command["id"],
                            base64::encode(as_text(Bytes(piece, size_t(std::max(got, 0)))))));
        }
    }

    // A request for a kubelet. A reply with a short body breaks the connection.
    async::Task<void> handle(net::Exchange &exchange) override {
        const std::string id = cat(++calls_);
        std::string sent;
        co_await exchange.read_all(sent, size_t(1) << 20);
        print(make_json("{call:$,body:$,node:$,method:$,target:$}", id, base64::encode(sent),
                        before_first(*exchange.request.headers.find("Host"), ':'), exchange.request.method,
                        exchange.request.target));
        while (!replies_.has(id)) {
            replied_.clear();
            co_await replied_.wait();
        }
        const Value reply = replies_.take(id);
        const std::string body = *base64::decode(reply.str("body"));
        exchange.begin(uint32_t(reply["status"].integer()));
        exchange.body_of(uint64_t(reply["length"].integer()));
        co_await exchange.flush();
        co_await exchange.write(as_bytes(body));
        if (reply.is("length", body.size())) {
            co_await exchange.end();
        }
    }

    async::Loop &loop_;
    Store store_;
    api::Credentials credentials_;
    api::Cluster cluster_{loop_, store_, nullptr};
    api::ApiServer api_{cluster_};
    async::Signal replied_{loop_};
    Value replies_;
    int calls_ = 0;
    net::Server api_listener_{loop_, api_, nullptr}, kubelet_listener_{loop_, *this, nullptr};
    net::Client client_{loop_, piped(api_port, "api")};
    std::map<int64_t, async::Task<void>> requests_;

  public:
    async::Signal idle{loop_};
};

Scripted *scripted = nullptr;

} // namespace

// The linker substitutes these (CMakeLists.txt).
int fake_poll(pollfd *, nfds_t, int wait_ms) asm("__wrap_poll");
uint64_t fake_monotonic_ns() asm("__wrap_" KUBE32_MONOTONIC_NS);
net::Place fake_kubelet_place(const api::Credentials *, std::string_view node, std::string_view,
                              uint16_t) asm("__wrap_" KUBE32_KUBELET_PLACE);

int fake_poll(pollfd *, nfds_t, int wait_ms) {
    if (wait_ms != 0) {
        print(make_json("{idle:$}", wait_ms));
        scripted->idle.set();
    }
    return 0;
}

uint64_t fake_monotonic_ns() {
    return fake_now_ms * 1'000'000;
}

net::Place fake_kubelet_place(const api::Credentials *, std::string_view node, std::string_view, uint16_t) {
    return piped(kubelet_port, node);
}

int main(int count, char **words) {
    if (count != 2) {
        std::cerr << "usage: k32scripted FOLDER\n";
        return 2;
    }
    std::ios::sync_with_stdio(false);
    async::Loop loop;
    Scripted program(loop, words[1]);
    scripted = &program;
    loop.run(program.run());
}
