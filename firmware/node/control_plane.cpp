// Starts the parts in the order in which they depend on each other, and stops them in reverse.
#include "control_plane.hpp"

#include "control_plane_early.hpp"
#include "worker.hpp"

#include "kube32/api/data/module_store.hpp"
#include "kube32/api/egress.hpp"
#include "kube32/api/identity/access.hpp"
#include "kube32/api/kinds/strategy.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/api/server.hpp"
#include "kube32/api/workloads.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/mqtt/bridge.hpp"
#include "kube32/net/mdns.hpp"

namespace kube32::node {

namespace {

constexpr uint32_t stop_poll_ms = 50;
constexpr uint64_t moves_end_ms = 15000;
constexpr uint32_t call_interval_ms = 3000;
constexpr int call_attempts = 100;
constexpr uint16_t nominal_kubelet_port = 10250; // a Node must name one

// Without a time server, the time comes from the first worker that knows it.
class LeaseClock final : public api::Component {
  public:
    LeaseClock(api::Cluster &cluster, Machine &machine) : machine_(machine) {
        cluster.subscribe(api::Kind::Lease, *this);
    }

    void changed(api::Kind, const Value &, const Value &lease) override {
        if (api::now_s() == 0 && api::namespace_of(lease) == names::lease_namespace) {
            const int64_t renewed_s = unix_seconds(lease.str("spec.renewTime")).value_or(0);
            if (renewed_s >= int64_t(limits::wall_clock_min_s)) {
                machine_.set_clock(uint64_t(renewed_s));
            }
        }
    }

  private:
    Machine &machine_;
};

// A worker that has not come back may be trying the previous address. It follows a call from the new one.
async::Task<void> call_worker(api::Cluster &cluster, std::string node) {
    for (int attempt = 0; attempt < call_attempts; attempt++) {
        co_await cluster.loop.sleep(call_interval_ms);
        if (cluster.get(api::Kind::Lease, names::lease_namespace, node)) {
            co_return;
        }
        const api::KubeletAnswer answer =
            co_await cluster.kubelets->ask(node, "GET", "/healthz", limits::kubelet_connect_ms);
        if (answer.status < 500) {
            co_return;
        }
    }
}

bool has_active_moves(const api::Cluster &cluster) {
    for (const Value &checkpoint : cluster.list(api::Kind::Checkpoint)) {
        if (checkpoint.is("status.phase", "Saving") ||
            (checkpoint.is("status.phase", "Moving") && checkpoint.at("status.targetNode"))) {
            return true;
        }
    }
    return false;
}

// Their pods would stay frozen until the control plane is back.
async::Task<void> finish_moves(api::Cluster &cluster, const Machine &machine) {
    const uint64_t until_ms = cluster.loop.now_ms() + moves_end_ms;
    while (has_active_moves(cluster) && machine.stops() < 2 && cluster.loop.now_ms() < until_ms) {
        co_await cluster.loop.sleep(stop_poll_ms);
    }
}

Value certificate_hosts(const Options &options, const ServerOptions &server) {
    Value hosts =
        make_json("[$,$,$]", options.node_ip, server.mdns_name, server.host == "0.0.0.0" ? "" : server.host);
    for (const std::string &host : server.advertise) {
        hosts.push(host);
    }
    return hosts;
}

} // namespace

void size_own_node(Options &options, size_t psram_bytes) {
    const bool is_large = psram_bytes >= limits::cluster_large_psram_bytes;
    options.pods = is_large ? limits::cluster_large_own_pods : limits::cluster_own_pods;
    options.memory_bytes = is_large ? psram_bytes * 3 / 8 : limits::cluster_own_memory_start_bytes;
    options.memory_floor_bytes = is_large ? 0 : limits::cluster_own_memory_bytes;
}

struct ControlPlane::Serving {
    Serving(ControlPlane &its_plane, api::Credentials &its_credentials, net::PipePort &its_pipe,
            size_t psram_bytes)
        : plane(its_plane), credentials(its_credentials), pipe(its_pipe),
          cluster(plane.loop_, plane.storage_.store(), &plane.storage_.journal(),
                  api::Capacity(psram_bytes)) {}
    ~Serving() { plane.serving_ = nullptr; }

    Error start(const Options &options, const ServerOptions &server) {
        Error error = take_name(options.name);
        error = error ? std::move(error) : listen(options, server);
        if (error) {
            return error;
        }
        credentials.mdns_name = server.mdns_name;
        if (!server.mdns_name.empty()) {
            cluster.tasks.spawn(net::mdns::serve(plane.loop_, server.mdns_name, options.node_ip));
        }
        install(certificate_hosts(options, server));
        api::set_api_server_endpoint(cluster, server.host == "0.0.0.0" ? options.node_ip : server.host,
                                     secure.port());
        plane.serving_ = this;
        credentials.on_join_token_rotated = server.on_join_token_rotated;
        return server.on_serving ? server.on_serving() : Error();
    }

    // Two kubelets of one name would run the same pods. A deleted Node frees its name.
    Error take_name(const std::string &name) {
        cluster.own_node = name;
        if (!credentials.has_joined(name)) {
            return {};
        }
        return cluster.get(api::Kind::Node, name)
                   ? Error::of(ErrorKind::refused, text::identity::name_taken, name)
                   : credentials.nodes.store(name, Value::none());
    }

    Error listen(const Options &options, const ServerOptions &server) {
        secure.open(pipe);
        Error error = secure.open(server.host, server.port);
        const std::string &host = !server.advertise.empty()  ? server.advertise.front()
                                  : server.host == "0.0.0.0" ? options.node_ip
                                                             : server.host;
        url = cat("https://", host, ":", secure.port());
        if (!error && server.plain_port) {
            error = plaintext.open(server.plain_host, *server.plain_port);
            cluster.plain = cat(server.plain_host, ":", plaintext.port());
        }
        return error;
    }

    void install(const Value &hosts) {
        api::install_identity(cluster, credentials);
        cluster.modules = &cluster.add<api::ModuleStore>(cluster, cat(credentials.folder(), "/modules"));
        controllers::install_first_objects(cluster);
        controllers::install_scheduling(cluster);
        controllers::install_workloads(cluster);
        api::egress::install_gateway(cluster, hosts, make_json("[$,?]", secure.port(), plaintext.port()));
        if constexpr (board::has_mqtt) {
            mqtt::install_bridge(cluster);
        }
        cluster.add<LeaseClock>(cluster, plane.machine_);
        for (const Member &worker : credentials.nodes.all()) {
            cluster.tasks.spawn(call_worker(cluster, std::string(worker.key())));
        }
    }

    ControlPlane &plane;
    api::Credentials &credentials;
    net::PipePort &pipe;
    api::Cluster cluster;
    api::ApiServer secure_api{cluster};
    api::ApiServer plaintext_api{cluster, true};
    net::SocketBudget budget{plane.loop_, limits::cluster_node_connections + limits::cluster_user_connections,
                             limits::cluster_user_connections};
    net::Server secure{plane.loop_, secure_api, credentials.server_tls(), budget};
    net::Server plaintext{plane.loop_, plaintext_api, nullptr, budget};
    std::string url;
};

// What the own node needs from its start. The API server follows when there is an address, because the
// certificates name it.
struct ControlPlane::Life {
    async::Task<Error> open(Options &options) {
        serving.reset();
        if (server.names_itself && net::mdns::is_reachable(options.node_ip)) {
            server.mdns_name = hostname_of(options.name) + ".local";
        }
        Error error = co_await credentials.open(certificate_hosts(options, server));
        if (!error) {
            if (memory::pod_pool_floor_bytes() == 0) { // the kubelet, which opens the pool, may start later
                memory::let_pod_pool_shrink(size_t(options.memory_floor_bytes));
            }
            serving = std::make_unique<Serving>(plane, credentials, pipe, server.psram_bytes);
            error = serving->start(options, server);
            options.server = serving->url;
            options.place.port = serving->secure.port();
            options.secret = credentials.own_node_token();
        }
        if (error) {
            serving.reset();
        }
        co_return error;
    }

    void connect_own_node(Options &options) {
        options.place.host = names::api_server_name;
        options.place.port = server.port;
        options.place.pipe = &pipe;
        options.is_plain = true;
        options.api_ports = {server.port, server.plain_port.value_or(0)};
        options.kubelet_pipe = &credentials.own_kubelet;
        options.port = options.port == 0 ? nominal_kubelet_port : options.port;
        options.open_cluster = [this](Options &own) { return open(own); };
        options.before_stop = [this] { return finish_moves(serving->cluster, plane.machine_); };
    }

    ControlPlane &plane;
    ServerOptions server;
    api::Credentials credentials;
    net::PipePort pipe{};
    std::unique_ptr<Serving> serving{};
};

async::Task<Error> ControlPlane::run(Options options, ServerOptions server) {
    // The check precedes the kubelet, so that the previous image still finds the saved pods.
    if (options.firmware != nullptr && options.firmware->roll_back_without_data()) {
        co_return Error();
    }
    for (const std::string &fault : storage_.journal().faults()) {
        machine_.report("the journal is damaged: " + fault);
    }
    if (options.is_safe_boot) {
        machine_.report(say(text::board::safe, unsigned(limits::board_crashes)));
    }
    options.cluster_pods = uint32_t(api::Capacity(server.psram_bytes).pods);
    Life life{*this, std::move(server), api::Credentials(loop_, options.data_dir, options.name)};
    life.connect_own_node(options);
    std::vector<kubelet::EarlyPod> early;
    if (machine_.claim_early_start()) {
        early = early_pods(storage_.store(), options.name);
    }
    options.early_pods = early.empty() ? nullptr : &early;
    Error error = co_await work(loop_, std::move(options), machine_, commands_);
    life.serving.reset();
    Error unflushed = storage_.journal().flush();
    co_return std::move(error ? error : unflushed);
}

kubelet::Facts ControlPlane::kubeconfig_facts() const {
    if (!is_serving()) {
        return {};
    }
    kubelet::Facts facts;
    facts.emplace_back("server", url());
    facts.emplace_back("token", admin_token());
    size_t lines = 0;
    for (std::string_view pem = ca(); !pem.empty();) {
        if (const std::string_view line = consume_until(pem, '\n'); !line.starts_with('-')) {
            facts.emplace_back(cat("ca", lines++), line);
        }
    }
    return facts;
}

std::string_view ControlPlane::url() const {
    return serving_->url;
}

uint16_t ControlPlane::port() const {
    return serving_->secure.port();
}

std::string_view ControlPlane::plain() const {
    return serving_->cluster.plain;
}

std::string_view ControlPlane::ca() const {
    return serving_->cluster.ca_pem;
}

std::string ControlPlane::ca_fingerprint() const {
    return serving_->credentials.authority.fingerprint();
}

std::string_view ControlPlane::admin_token() const {
    return serving_->credentials.admin_token();
}

std::string_view ControlPlane::join_token() const {
    return serving_->credentials.join_token();
}

uint64_t ControlPlane::last_request_ms() const {
    return is_serving() ? serving_->credentials.last_request_ms : 0;
}

} // namespace kube32::node
