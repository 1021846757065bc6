// The data directory has the layout of kube32-sim's, so either program opens the other's journal.
#include "control_plane_process.hpp"

#include "../board.hpp"

#include "kube32/formats/base64.hpp"
#include "kube32/generated/k32l_layout.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/value.hpp"
#include "kube32/net/crypto_task.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>

#include <climits>
#include <cstdlib>
#include <thread>

namespace kube32::node {

namespace {

constexpr char journal_file[] = "kube32/store/journal.img";
constexpr char modules_file[] = "kube32/store/modules.img";
constexpr uint16_t default_ingress_port = 8080;

class CryptoThread {
  public:
    ~CryptoThread() {
        task_.stop();
        thread_.join();
    }

  private:
    net::CryptoTask task_;
    std::thread thread_{[this] { task_.run(); }};
};

} // namespace

std::string reachable_address(const std::string &host) {
    const heap::OffBoard machine;
    char text[INET_ADDRSTRLEN] = "127.0.0.1";
    in_addr given{};
    ifaddrs *all = nullptr;
    if (host != "0.0.0.0" || getifaddrs(&all) != 0) {
        return inet_pton(AF_INET, host.c_str(), &given) == 1 && given.s_addr != INADDR_ANY ? host : text;
    }
    for (const ifaddrs *link = all; link != nullptr; link = link->ifa_next) {
        if (link->ifa_addr != nullptr && link->ifa_addr->sa_family == AF_INET &&
            (link->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING) {
            inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in *>(link->ifa_addr)->sin_addr, text,
                      sizeof text);
            break;
        }
    }
    freeifaddrs(all);
    return text;
}

std::string ControlPlaneProcess::file(const char *name) const {
    char absolute[PATH_MAX];
    const char *folder = line_.options.data_dir.c_str();
    return cat(realpath(folder, absolute) != nullptr ? absolute : folder, "/", name);
}

Error ControlPlaneProcess::open_flash(FileFlash &journal, FileFlash &modules) const {
    if (platform::exists(file(std::string(names::restore_marker).c_str()))) {
        return Error::of(ErrorKind::refused, text::backup::incomplete, line_.options.data_dir);
    }
    const bool is_ephemeral = !line_.options.keeps_pods;
    if (is_ephemeral && platform::exists(file(journal_file))) {
        return Error(ErrorKind::argument, line_.options.data_dir +
                                              " contains a cluster's objects, which --ephemeral would not "
                                              "serve: start without it, or choose another --data-dir");
    }
    if (Error error = journal.open(file(journal_file), limits::journal_bytes)) {
        return error;
    }
    const uint64_t bytes = journal.geometry().size();
    if (std::none_of(std::begin(limits::journals), std::end(limits::journals),
                     [bytes](const auto &sizes) { return sizes.bytes == bytes; })) {
        return Error(ErrorKind::refused,
                     cat(file(journal_file), " has ", bytes,
                         " bytes, which is not the size of a board's journal; convert it with: "
                         "kube32-cli journal salvage FILE --to NEW --profile board-psram"));
    }
    Error error = modules.open(file(modules_file), k32l::modules_partition_bytes);
    if (is_ephemeral) {
        journal.make_volatile();
        modules.make_volatile();
    }
    return error;
}

Error ControlPlaneProcess::forget(Machine &machine) const {
    for (const char *name : {journal_file, modules_file, "kubeconfig", "worker.kubeconfig"}) {
        if (!platform::remove_file(file(name))) {
            return Error(ErrorKind::io,
                         file(name) + " cannot be deleted after the role change; delete it manually");
        }
    }
    return forget_control_plane(machine, nullptr);
}

Error ControlPlaneProcess::write_kubeconfig(std::string_view name, const char *path, const char *user,
                                            std::string_view token) const {
    const std::string context = cat("kube32-", name);
    const Value config =
        make_json("{apiVersion:'v1',kind:'Config','current-context':$,clusters:[{name:$,cluster:{server:$"
                  ",'certificate-authority-data':$,'tls-server-name':$}}],"
                  "contexts:[{name:$,context:{cluster:$,user:$}}],users:[{name:$,user:{token:$}}]}",
                  context, context, plane_->url(), base64::encode(plane_->ca()), names::api_server_name,
                  context, context, user, user, token);
    Error failed = platform::keep_file(file(path), as_bytes(config.dump() + "\n"));
    if (!failed || !platform::exists(file(path))) {
        return failed;
    }
    // The journal is preallocated, so the cluster can run on a full disk.
    platform::print_error(cat("k32node: warning: ", failed.text(), "; the previous ", path, " is kept\n"));
    return {};
}

Error ControlPlaneProcess::write_worker_kubeconfig(std::string_view name) const {
    return write_kubeconfig(name, "worker.kubeconfig", "worker", plane_->join_token());
}

Error ControlPlaneProcess::announce(std::string_view name) const {
    Error error = write_kubeconfig(name, "kubeconfig", "admin", plane_->admin_token());
    error = error ? std::move(error) : write_worker_kubeconfig(name);
    if (error) {
        return error;
    }
    if (!plane_->plain().empty()) {
        platform::print(cat("k32node: ", say(text::answers::plain_open, plane_->plain()), "\n"));
    }
    platform::print(
        cat("k32node: serving ", plane_->url(), "; the kubeconfig is ", file("kubeconfig"), "\n"));
    platform::flush();
    return {};
}

void ControlPlaneProcess::describe(JsonText &ready, const Options &node) const {
    if (plane_ == nullptr) {
        return;
    }
    ready.put("kubeconfig", file("kubeconfig"));
    ready.put("workerKubeconfig", file("worker.kubeconfig"));
    ready.put("plain", plane_->plain());
    ready.put("ingress", node.ingress_host.empty()
                             ? ""
                             : cat(reachable_address(node.ingress_host), ":", node.ingress_port));
    const ServerOptions &server = line_.server;
    if (!server.host.starts_with("127.") && server.host != "localhost") {
        ready.json.name("invitation");
        ready.json.text(make_json("{host:$,port:$,token:$,advertised:$}", server.host, plane_->port(),
                                  cat(plane_->ca_fingerprint(), ".", plane_->join_token()),
                                  server.advertise.empty() ? "" : server.advertise.front())
                            .dump());
    }
}

async::Task<Error> ControlPlaneProcess::run(async::Loop &loop, Options options, ServerOptions server,
                                            Machine &machine, Commands &commands) {
    FileFlash journal;
    FileFlash modules;
    Error error = open_flash(journal, modules);
    if (error) {
        co_return error;
    }
    hardware::Card *const journal_card = line_.options.keeps_pods ? options.card : nullptr;
    auto storage =
        co_await ControlPlaneStorage::open(loop, journal, modules, journal_card, server.psram_bytes, machine);
    if (!storage) {
        co_return storage.error().kind() != ErrorKind::refused
            ? storage.take_error()
            : Error(ErrorKind::refused,
                    cat(file(journal_file), " cannot be read: ", storage.error().text(),
                        "; nothing was written to it (run kube32-cli journal check for details)"));
    }
    options.data_dir = platform::flash_folder;
    if (options.node_ip.empty()) {
        options.node_ip = reachable_address(server.host);
        options.listen = server.host;
    }
    if (line_.has_ingress && options.ingress_host.empty()) {
        options.ingress_host = options.listen;
        options.ingress_port = default_ingress_port;
        options.any_ingress_port = true;
    }
    server.on_serving = [this, name = options.name] { return announce(name); };
    server.on_join_token_rotated = [this, name = options.name] {
        if (const Error error = write_worker_kubeconfig(name)) {
            platform::print_error(cat("k32node: warning: ", error.text(), "\n"));
        }
    };
    std::optional<CryptoThread> crypto;
    if (platform::virtual_time() == nullptr) { // the clock would not wait for a thread
        crypto.emplace();
    }
    ControlPlane plane(loop, **storage, machine, commands);
    plane_ = &plane;
    platform::mount(&(*storage)->files());
    error = co_await plane.run(std::move(options), std::move(server));
    platform::mount(nullptr);
    plane_ = nullptr;
    co_return error;
}

} // namespace kube32::node
