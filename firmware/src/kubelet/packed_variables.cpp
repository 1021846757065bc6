// Packs and searches a container's environment.
#include "packed_variables.hpp"

namespace kube32::kubelet {

PackedVariables::PackedVariables(const std::map<std::string, std::string> &variables) {
    size_t bytes = 0;
    for (const auto &variable : variables) {
        bytes += variable.first.size() + variable.second.size();
    }
    text_.reserve(bytes);
    ends_.reserve(2 * variables.size());
    for (const auto &variable : variables) {
        ends_.push_back(uint32_t(text_.append(variable.first).size()));
        ends_.push_back(uint32_t(text_.append(variable.second).size()));
    }
}

std::optional<std::string_view> PackedVariables::find(std::string_view wanted) const {
    for (size_t index = 0; index < size(); index++) {
        if (name(index) == wanted) {
            return value(index);
        }
    }
    return std::nullopt;
}

std::string_view PackedVariables::part(size_t index) const {
    const size_t begin = index == 0 ? 0 : ends_[index - 1];
    return std::string_view(text_).substr(begin, ends_[index] - begin);
}

} // namespace kube32::kubelet
