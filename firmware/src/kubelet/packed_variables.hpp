// A container's environment in two heap blocks. A map takes up to three for each variable, and every Service
// of the namespace adds seven variables.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kube32::kubelet {

class PackedVariables {
  public:
    PackedVariables() = default;
    explicit PackedVariables(const std::map<std::string, std::string> &variables);

    size_t size() const { return ends_.size() / 2; }
    // Sorted by name.
    std::string_view name(size_t index) const { return part(2 * index); }
    std::string_view value(size_t index) const { return part(2 * index + 1); }
    std::optional<std::string_view> find(std::string_view wanted) const;

  private:
    std::string_view part(size_t index) const;

    std::string text_;           // names and values in turn
    std::vector<uint32_t> ends_; // of each of them
};

} // namespace kube32::kubelet
