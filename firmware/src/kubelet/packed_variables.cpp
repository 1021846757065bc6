// Packs and searches a container's environment.
#include "packed_variables.hpp"

namespace kube32::kubelet {

PackedVariables::PackedVariables(const Environment &environment) : links_(environment.links) {
    size_t bytes = 0;
    for (const auto &variable : environment.own) {
        bytes += variable.first.size() + variable.second.size();
    }
    text_.reserve(bytes);
    ends_.reserve(2 * environment.own.size());
    for (const auto &variable : environment.own) {
        ends_.push_back(uint32_t(text_.append(variable.first).size()));
        ends_.push_back(uint32_t(text_.append(variable.second).size()));
        links_.erase(variable.first);
    }
}

// A binary search counts the own variables that sort before the index.
std::pair<std::string_view, std::string_view> PackedVariables::at(size_t index) {
    size_t before = 0;
    for (size_t end = own_count(); before < end;) {
        const size_t middle = (before + end) / 2;
        const size_t position = middle + links_.count_before(part(2 * middle));
        if (position == index) {
            return {part(2 * middle), part(2 * middle + 1)};
        }
        if (position < index) {
            before = middle + 1;
        } else {
            end = middle;
        }
    }
    link_ = links_.name(index - before);
    const size_t name_bytes = link_.size();
    link_ += links_.value(index - before);
    const std::string_view both = link_;
    return {both.substr(0, name_bytes), both.substr(name_bytes)};
}

std::optional<std::string_view> PackedVariables::find(std::string_view wanted) {
    for (size_t index = 0; index < own_count(); index++) {
        if (part(2 * index) == wanted) {
            return part(2 * index + 1);
        }
    }
    std::optional<std::string> value = links_.find(wanted);
    if (!value) {
        return std::nullopt;
    }
    link_ = std::move(*value);
    return link_;
}

std::string_view PackedVariables::part(size_t index) const {
    const size_t begin = index == 0 ? 0 : ends_[index - 1];
    return std::string_view(text_).substr(begin, ends_[index] - begin);
}

} // namespace kube32::kubelet
