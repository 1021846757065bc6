#include "techniques.hpp"

#include "kube32/formats/strings.hpp"

#include <algorithm>
#include <array>

namespace kube32::node {

namespace {

constexpr std::array<std::string_view, 5> names_by_bit{"rtc-buffers", "cache-resize", "fast-flash", "wpa3",
                                                       "native-code"};

} // namespace

std::optional<Techniques> parse_techniques(std::string_view names) {
    Techniques found = 0;
    while (!names.empty()) {
        const std::string_view name = stripped(consume_until(names, ','));
        const auto bit =
            size_t(std::find(names_by_bit.begin(), names_by_bit.end(), name) - names_by_bit.begin());
        if (bit == names_by_bit.size()) {
            return std::nullopt;
        }
        found |= 1U << bit;
    }
    return found;
}

std::string technique_names(Techniques techniques) {
    std::string listed;
    for (size_t bit = 0; bit < names_by_bit.size(); bit++) {
        if ((techniques >> bit & 1U) != 0) {
            listed += listed.empty() ? "" : ",";
            listed += names_by_bit[bit];
        }
    }
    return listed;
}

} // namespace kube32::node
