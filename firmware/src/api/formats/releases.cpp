#include "kube32/api/formats/releases.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <cstdlib>

namespace kube32::api {

int64_t release_of(std::string_view version) {
    constexpr size_t most_digits = 9;
    // A fleet's Node has the version of Kubernetes first.
    constexpr std::string_view suffix = "+kube32.";
    if (const size_t at = version.rfind(suffix); at != version.npos) {
        version.remove_prefix(at + suffix.size());
    }
    consume(version, "v");
    const std::string_view major = consume_until(version, '.');
    const std::string_view minor =
        version.substr(0, std::min(version.find_first_not_of("0123456789"), most_digits));
    if (!is_digits(major) || major.size() > most_digits || minor.empty()) {
        return -1;
    }
    return (parse_integer(major).value_or(0) << 32) + parse_integer(minor).value_or(0);
}

bool is_before(std::string_view version, std::string_view other) {
    const int64_t release = release_of(version);
    return release >= 0 && release < release_of(other);
}

bool is_outside_window(std::string_view version) {
    const int64_t release = release_of(version);
    return release >= 0 && std::abs(release - release_of(names::version)) > 1;
}

} // namespace kube32::api
