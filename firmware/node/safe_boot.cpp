// Crashes in a row.
#include "safe_boot.hpp"

#include "kube32/generated/limits.hpp"

namespace kube32::node {

std::string_view name_of(Reset reset) {
    constexpr std::string_view names[] = {"other", "power-on", "software", "usb",
                                          "panic", "watchdog", "brownout", "flash"};
    return names[size_t(reset)];
}

bool is_crash(Reset reset) {
    return reset == Reset::panic || reset == Reset::watchdog || reset == Reset::brownout;
}

bool needs_usb_reconnect(Reset reset) {
    return reset != Reset::power_on && reset != Reset::usb;
}

bool SafeBoot::begin(bool has_crashed) {
    const bool is_known = mark_ == known && crashes_ <= limits::board_crashes;
    crashes_ = has_crashed ? (is_known ? crashes_ : 0) + 1 : 0;
    const bool is_safe = crashes_ >= limits::board_crashes;
    mark_ = is_safe ? known_safe : known;
    crashes_ = is_safe ? 0 : crashes_; // the next start is one as usual
    return is_safe;
}

} // namespace kube32::node
