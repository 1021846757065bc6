// maxSurge, maxUnavailable and minAvailable, which are numbers or percentages.
#pragma once

#include "kube32/formats/strings.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

// A percentage is of `total`. 0 if the share is missing.
inline int64_t resolve_share(const Value &share, int64_t total, bool rounds_up) {
    const int64_t number =
        std::min<int64_t>(parse_integer(before_first(share.str(), '%')).value_or(0), INT32_MAX);
    return share.is_string() ? (total * number + (rounds_up ? 99 : 0)) / 100 : number;
}

} // namespace kube32::api
