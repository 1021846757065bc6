// A container's environment: as a map while it starts, and packed while it runs. A map takes up to three heap
// blocks for each variable.
#pragma once

#include "kube32/proxy/service_links.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kube32::kubelet {

struct Environment {
    std::map<std::string, std::string> own; // these hide links of the same name
    proxy::ServiceLinks links;
};

// A view that it returns is valid until the next call.
class PackedVariables {
  public:
    PackedVariables() = default;
    explicit PackedVariables(const Environment &environment);

    size_t size() const { return own_count() + links_.size(); }
    // A name and its value, sorted by name.
    std::pair<std::string_view, std::string_view> at(size_t index);
    std::optional<std::string_view> find(std::string_view wanted);

  private:
    size_t own_count() const { return ends_.size() / 2; }
    std::string_view part(size_t index) const;

    std::string text_;           // the container's own names and values in turn
    std::vector<uint32_t> ends_; // of each of them
    proxy::ServiceLinks links_;
    std::string link_; // the one that was read last
};

} // namespace kube32::kubelet
