// The image names under which pods have used the node's modules, for the Node's status.images.
#pragma once

#include "kube32/json/view.hpp"

#include <functional>
#include <string>

namespace kube32::kubelet {

// The names outlive their pods. They share one block, allocated at boot, so that they do not fragment the
// heap.
class ImageNames {
  public:
    ImageNames();
    void add(std::string_view digest, std::string_view quoted_image);
    void remove_if(const std::function<bool(std::string_view digest)> &is_gone);
    // Writes a module's names as array elements, the latest first.
    void write(std::string_view digest, JsonWriter &into) const;

  private:
    std::string lines_; // each a digest and a JSON string
};

} // namespace kube32::kubelet
