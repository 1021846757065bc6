// The command line of k32node: that of `kube32-sim`, as far as a board has it.
#pragma once

#include "node/control_plane.hpp"

namespace kube32::node {

struct CommandLine {
    CommandLine() {
        options.data_dir = "kube32-board";
        server.host = "127.0.0.1";
    }

    Options options;
    std::string ready_file;
    std::string console;
    std::string hardware, hardware_file, i2c_parts;
    bool is_told_on_console = false; // where its control plane is

    bool has_worker_flash = false;
    bool has_flash_storage = true; // if its hardware has no card slot
    bool is_control_plane = false;
    ServerOptions server;
    bool has_ingress = true; // on a control plane, also without --ingress
};

extern const std::string_view usage;

// Error names the option that is wrong and the rule.
Error read_command_line(int count, char **words, CommandLine &into);

} // namespace kube32::node
