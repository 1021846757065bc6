// --hardware-file: layouts of boards that are not compiled in. kube32.model.hardware.layout_file writes
// the file from a board file that it has validated.
#pragma once

#include "kube32/base/result.hpp"
#include "kube32/hardware/layout.hpp"

#include <string>
#include <vector>

namespace kube32::node {

// Owns what the views of a layout refer to.
class LayoutFile {
  public:
    // Null if the file has no layout of this name. Call it once.
    Result<const hardware::Layout *> read(const std::string &path, std::string_view name);

  private:
    hardware::Layout layout_;
    std::string name_, label_, offer_, capabilities_;
    std::vector<std::string> resource_names_;
    std::vector<hardware::Layout::Resource> capacity_;
};

} // namespace kube32::node
