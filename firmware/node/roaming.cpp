#include "roaming.hpp"

#include "network.hpp"

#include "kube32/base/time.hpp"

#include <algorithm>

namespace kube32::node {

namespace {

constexpr int weak_signal_dbm = -70;
constexpr int roaming_gain_db = 10;
// A scan delays traffic for about two seconds, so the interval doubles with each one.
constexpr uint32_t first_scan_ms = 60'000;
constexpr uint32_t most_scan_doublings = 6;

} // namespace

bool Roaming::should_reconnect(NetworkDriver &driver, bool is_up, uint64_t now_ms) {
    if (!is_up) {
        since_ms_ = now_ms;
        // The stronger access point may refuse the board, which must not then reconnect every minute.
        scans_ = is_reconnecting_ ? scans_ : 0;
        return false;
    }
    is_reconnecting_ = false;
    if (time_between(since_ms_, now_ms) < first_scan_ms << std::min(scans_, most_scan_doublings)) {
        return false;
    }
    since_ms_ = now_ms;
    const std::optional<int> own_dbm = driver.signal_dbm();
    if (!own_dbm || *own_dbm >= weak_signal_dbm) {
        return false;
    }
    scans_++;
    is_reconnecting_ = driver.finds_other_access_point(*own_dbm + roaming_gain_db);
    return is_reconnecting_;
}

} // namespace kube32::node
