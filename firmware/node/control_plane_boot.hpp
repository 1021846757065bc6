// A control plane that nobody starts by hand: it takes its options from the settings, answers mDNS, and
// retries after a failure.
#pragma once

#include "control_plane.hpp"

namespace kube32::node {

using RunControlPlane = std::function<async::Task<Error>(const Options &, const ServerOptions &)>;

// Until the machine is asked to stop or restart. `options` and `server` have what the settings do not say.
async::Task<void> serve_by_settings(async::Loop &loop, Options options, ServerOptions server,
                                    Machine &machine, Commands &commands, RunControlPlane run);

} // namespace kube32::node
