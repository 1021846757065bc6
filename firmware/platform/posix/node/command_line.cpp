// The words of the command line, and the kubeconfig that they name.
#include "command_line.hpp"

#include "../../common/profile.hpp"

#include "kube32/api/admission/names.hpp"
#include "kube32/client/api.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/board_heap.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/profile.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <map>

namespace kube32::node {

const std::string_view usage =
    "usage: k32node --worker --kubeconfig FILE [OPTION ...]\n"
    "       k32node --join URL --token TOKEN [OPTION ...]\n"
    "       k32node --join http://HOST:PORT --token TOKEN --name NAME [OPTION ...]\n"
    "       k32node --console PATH [OPTION ...]\n"
    "       k32node --control-plane [OPTION ...]\n"
    "Run the board firmware as a process. FILE is the control plane's worker.kubeconfig.\n"
    "`kube32-sim invite` prints URL and TOKEN. `kube32-cli node add NAME` prints the http://\n"
    "form, whose traffic is not encrypted.\n"
    "With only --console, the node waits to be provisioned for either role, like a new board.\n"
    "  --name NAME          node name (default: board)\n"
    "  --data-dir DIR       directory for modules, credentials and saved pods (default: kube32-board)\n"
    "  --ephemeral          do not save pod state on shutdown or persist a control plane's objects\n"
    "  --worker-flash       store a worker's files in flash images in DIR/flash, as a board does\n"
    "  --no-flash-storage   model a board without the storage partition, which is DIR/storage.img\n"
    "  --profile NAME       limits profile: sim, board-psram or board\n"
    "  --memory SIZE        pod memory capacity, such as 320Ki (default: from the profile)\n"
    "  --pods COUNT         maximum number of pods (default: from the profile)\n"
    "  --hardware BOARD     run the drivers against models of this board's parts\n"
    "  --hardware-file FILE custom board layouts for --hardware, in the format that kube32-sim writes\n"
    "  --sim-i2c PARTS      simulated parts on I2C bus 0 or on pins, such as pahub,bme688@2,dht22:4\n"
    "  --label NAME=VALUE   Node label; repeatable\n"
    "  --node-ip ADDRESS    address at which the control plane reaches the node\n"
    "  --ingress HOST:PORT  Ingress listen address\n"
    "  --pod-port PORT      serve pods on 127.0.0.1; select one with 'X-Kube32-Pod: NAMESPACE/NAME'\n"
    "  --console PATH       serve the serial console (K32_CMD) on a new Unix socket or a terminal\n"
    "  --ready-file FILE    write this file once the node is Ready\n"
    "A control plane has a devkit's limits, and writes kubeconfig and worker.kubeconfig to DIR.\n"
    "  --listen HOST:PORT   API server address (default: 127.0.0.1:6443)\n"
    "  --plain HOST:PORT    address of an extra plaintext HTTP listener for boards without TLS\n"
    "  --advertise NAME     name or address for the kubeconfig and the certificate; repeatable\n"
    "  --mdns NAME.local    publish this name over multicast DNS, as a control plane board does\n"
    "  --psram SIZE         use the limits of a board with this much PSRAM (default: 2Mi)\n"
    "  --no-ingress         disable the Ingress listener (default: port 8080, or another if in use)\n"
    "  --enable-flash       store the cluster in flash images; this is the default\n";

namespace {

Error wrong(std::string_view option, std::string_view rule) {
    std::string text(option);
    text += ": ";
    text += rule;
    return Error(ErrorKind::argument, std::move(text));
}

std::optional<uint16_t> read_port(const std::string &text) {
    const bool is_number =
        !text.empty() && text.size() <= 5 && text.find_first_not_of("0123456789") == text.npos;
    const unsigned long port = is_number ? std::strtoul(text.c_str(), nullptr, 10) : UINT32_MAX;
    return port <= UINT16_MAX ? std::optional(uint16_t(port)) : std::nullopt;
}

// An empty `text` changes nothing.
Error read_address(std::string_view option, const std::string &text, std::string &host, uint16_t &port) {
    if (text.empty()) {
        return {};
    }
    const size_t colon = std::min(text.rfind(':'), text.size());
    const auto number = read_port(text.substr(std::min(colon + 1, text.size())));
    if (colon == 0 || !number) {
        return wrong(option, "expected HOST:PORT, such as 127.0.0.1:8080");
    }
    host = text.substr(0, colon);
    port = *number;
    return {};
}

// The words of a control plane's options.
struct ServerWords {
    std::string listen, plain, advertise, psram;
    bool has_flash = false;
};

Error read_server_options(const ServerWords &words, CommandLine &into) {
    if (board::profiles[platform::profile()] == "board") {
        return wrong("--control-plane", "needs a board with PSRAM; use --profile board-psram");
    }
    if (const std::string &name = into.options.name;
        name.size() > limits::node_name_chars || api::syntax::subdomain(name)) {
        return wrong("--name", say(text::answers::join_name, name, uint32_t(limits::node_name_chars)));
    }
    if (const std::string &name = into.server.mdns_name;
        !name.empty() && (!name.ends_with(".local") || api::syntax::subdomain(name))) {
        return wrong("--mdns", "give a name such as devkit.local");
    }
    if (words.has_flash && !into.options.keeps_pods) {
        return wrong("--enable-flash", "cannot be combined with --ephemeral");
    }
    if (!into.has_ingress && !into.options.ingress_host.empty()) {
        return wrong("--ingress", "cannot be combined with --no-ingress");
    }
    const auto psram = words.psram.empty() ? board::external_heap_bytes : client::quantity(words.psram);
    if (!psram || *psram > UINT32_MAX / 4) {
        return wrong("--psram", "expected a size, such as 8Mi");
    }
    ServerOptions &server = into.server;
    server.psram_bytes = size_t(*psram);
    if (limits::node_memory_virtual == 0) {
        size_own_node(into.options, server.psram_bytes);
    }
    Error error = read_address("--listen", words.listen, server.host, server.port);
    return error || words.plain.empty()
               ? std::move(error)
               : read_address("--plain", words.plain, server.plain_host, server.plain_port.emplace());
}

// JSON, as a control plane writes it for workers.
Error read_kubeconfig(const std::string &path, Options &into) {
    constexpr off_t most_bytes = 1 << 20;
    if (struct stat facts{}; stat(path.c_str(), &facts) == 0 && facts.st_size > most_bytes) {
        return wrong(path, "is larger than 1 MiB, so it is not the worker.kubeconfig of a control plane");
    }
    auto content = platform::read_file(path);
    if (!content) {
        return content.take_error();
    }
    const client::ObjectPtr config = client::Object::read(std::string(as_text(*content)));
    if (config == nullptr) {
        return wrong(path, "is not a JSON object, so it is not the worker.kubeconfig of a control plane");
    }
    const JsonView cluster = (*(*config)["clusters"].begin())["cluster"];
    into.ca = from_base64(cluster["certificate-authority-data"].text());
    into.secret = (*(*config)["users"].begin())["user"]["token"].text();
    if (into.ca.empty() || into.secret.empty()) {
        return wrong(path, "lacks a token or a CA certificate");
    }
    return read_server(cluster["server"].text(), into);
}

} // namespace

Error read_command_line(int count, char **words, CommandLine &into) {
    std::string join;
    std::string token;
    std::string kubeconfig;
    std::string memory;
    std::string profile;
    std::string label;
    std::string ingress;
    std::string pod_port;
    std::string pods;
    ServerWords server;
    const std::map<std::string_view, std::string *> known{{"--join", &join},
                                                          {"--token", &token},
                                                          {"--kubeconfig", &kubeconfig},
                                                          {"--name", &into.options.name},
                                                          {"--memory", &memory},
                                                          {"--profile", &profile},
                                                          {"--data-dir", &into.options.data_dir},
                                                          {"--label", &label},
                                                          {"--node-ip", &into.options.node_ip},
                                                          {"--ready-file", &into.ready_file},
                                                          {"--console", &into.console},
                                                          {"--hardware", &into.hardware},
                                                          {"--hardware-file", &into.hardware_file},
                                                          {"--sim-i2c", &into.i2c_parts},
                                                          {"--ingress", &ingress},
                                                          {"--pods", &pods},
                                                          {"--listen", &server.listen},
                                                          {"--plain", &server.plain},
                                                          {"--advertise", &server.advertise},
                                                          {"--mdns", &into.server.mdns_name},
                                                          {"--psram", &server.psram},
                                                          {"--pod-port", &pod_port}};
    const auto has = [&](std::string_view word) { return std::count(words + 1, words + count, word) != 0; };
    into.is_control_plane = has("--control-plane");
    into.is_told_on_console = has("--console") && !into.is_control_plane && !has("--join") &&
                              !has("--token") && !has("--kubeconfig");
    const WordList misplaced(into.is_control_plane ? "--worker --worker-flash --join --token --kubeconfig"
                             : into.is_told_on_console
                                 ? "--plain --mdns"
                                 : "--listen --plain --advertise --mdns --psram --enable-flash --no-ingress");
    for (int i = 1; i < count; i++) {
        const std::string_view word(words[i]);
        into.options.keeps_pods = into.options.keeps_pods && word != "--ephemeral";
        into.has_ingress = into.has_ingress && word != "--no-ingress";
        server.has_flash = server.has_flash || word == "--enable-flash";
        into.has_worker_flash = into.has_worker_flash || word == "--worker-flash";
        into.has_flash_storage = into.has_flash_storage && word != "--no-flash-storage";
        if (misplaced.has(word)) {
            return wrong(word, into.is_control_plane ? "cannot be combined with --control-plane"
                                                     : "needs --control-plane");
        }
        if (WordList("--worker --worker-flash --control-plane --ephemeral --enable-flash --no-ingress "
                     "--no-flash-storage")
                .has(word)) {
            continue;
        }
        const auto found = known.find(word);
        if (found == known.end()) {
            return wrong(word, "there is no such option; k32node --help lists them");
        }
        if (++i == count) {
            return wrong(word, "needs a value");
        }
        *found->second = words[i];
        if (word == "--advertise") {
            into.server.advertise.push_back(server.advertise);
        }
        if (word == "--label") {
            const size_t equals = label.find('=');
            if (equals == label.npos || equals == 0) {
                return wrong(word, "expected NAME=VALUE");
            }
            into.options.labels[label.substr(0, equals)] = label.substr(equals + 1);
        }
    }
    if (Error error =
            read_address("--ingress", ingress, into.options.ingress_host, into.options.ingress_port)) {
        return error;
    }
    if (!pod_port.empty()) {
        into.options.pod_port = read_port(pod_port);
        if (!into.options.pod_port) {
            return wrong("--pod-port", "expected a port, or 0 for any free one");
        }
    }
    if (into.is_told_on_console && profile != "board") { // the stored role selects the limits
        const auto role = platform::read_file(into.options.data_dir + "/settings/role");
        into.is_control_plane = role && as_text(*role) == control_plane_role;
    }
    if (!profile.empty()) {
        if (!platform::choose_profile(profile)) {
            return wrong("--profile", "expected board, board-psram or sim");
        }
        into.options.memory_bytes = limits::node_memory_bytes;
        into.options.pods = limits::node_pods;
    } else if (into.is_control_plane) {
        platform::choose_profile("board-psram");
    }
    if (Error error = into.is_control_plane ? read_server_options(server, into) : Error()) {
        return error;
    }
    if (!pods.empty()) {
        const auto number = parse_integer(pods);
        if (!number || *number < 0 || *number > UINT16_MAX) {
            return wrong("--pods", "expected a number from 0 to 65535");
        }
        into.options.pods = uint32_t(*number);
    }
    if (!memory.empty()) {
        const auto bytes = client::quantity(memory);
        if (!bytes) {
            return wrong("--memory", "expected a size, such as 320Ki");
        }
        into.options.memory_bytes = *bytes;
        into.options.memory_floor_bytes = 0;
    }
    if (into.is_control_plane) {
        return {};
    }
    if (!kubeconfig.empty()) {
        return read_kubeconfig(kubeconfig, into.options);
    }
    if (join.empty() && token.empty() && !into.console.empty()) {
        into.is_told_on_console = true;
        return {};
    }
    if (join.empty() || token.empty()) {
        return wrong("--join", "needs a URL and --token, unless --kubeconfig is given");
    }
    Error error = read_server(join, into.options);
    return error ? std::move(error) : read_token(token, into.options);
}

} // namespace kube32::node
