// A node's work: it joins its control plane and runs pods until it is asked to stop.
#pragma once

#include "commands.hpp"
#include "supervisor.hpp"

namespace kube32::node {

// Turns off the LED strips that were in use before this boot, and waits until they are dark. The node's files
// must be open. Further calls change nothing.
async::Task<void> recover_outputs(const Options &options);

// One life. Error: it could not join, or not listen. These tasks last as long as the node, so they use the
// caller's `options` instead of keeping a copy in the heap.
async::Task<Error> work(async::Loop &loop, Options &&options, Machine &machine, Commands &commands);

// The same for a machine that nobody looks after: by its settings, again and again. `options` has what they
// do not say.
async::Task<void> work_by_settings(async::Loop &loop, Options &&options, Machine &machine,
                                   Commands &commands);

// The same on a chip. It recovers the outputs, releases the network, and waits until that has started.
async::Task<void> work_supervised(async::Loop &loop, Options options, Machine &machine, Commands &commands,
                                  Supervisor &supervisor);

} // namespace kube32::node
