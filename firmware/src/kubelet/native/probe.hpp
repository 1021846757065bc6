// Finds out whether this chip runs native code correctly, before any pod does.
#pragma once

#include "../native_code.hpp"

#include "kube32/storage/flash_files.hpp"

namespace kube32::kubelet::native_code {

// The names of the probe's files begin with this.
inline constexpr std::string_view probe_prefix = "probe-";

struct Probe {
    Engine engine; // `native` if it has passed
    double mops = 0;
};

// Its files are in `folder`, and have the `ending`.
Probe probe(const std::string &folder, const std::string &ending, FileBorrower &borrower);

} // namespace kube32::kubelet::native_code
