#include "switches.hpp"

#include "rtc_memory.hpp"

namespace kube32::board {

namespace {

constexpr uint32_t switches_mark = 0x4B333244; // "K32D"

node::Techniques needed_early; // none on a board with PSRAM
node::Techniques disabled;

} // namespace

bool may_use_early(node::Techniques technique) {
    if (needed_early == 0) {
        disabled = retained().switches_mark == switches_mark ? retained().next_disabled : 0;
        disable_in_next_boot(node::technique::early);
    }
    needed_early |= technique;
    return !is_disabled(technique);
}

bool apply_switches(node::Techniques configured, bool is_safe_boot, node::Reset reset) {
    const node::Techniques wanted = configured | (is_safe_boot ? node::technique::dispensable : 0);
    disabled = (disabled & needed_early) | (wanted & ~node::technique::early);
    disable_in_next_boot(configured);
    const bool is_applied = ((disabled ^ wanted) & needed_early) == 0;
    // A restart would repeat the failure, end a safe boot, or roll back an OTA update.
    const bool has_failed = reset == node::Reset::panic || reset == node::Reset::watchdog;
    return is_applied || has_failed || is_safe_boot || reset == node::Reset::software;
}

node::Techniques disabled_techniques() {
    return disabled;
}

void disable_in_next_boot(node::Techniques techniques) {
    retained().next_disabled = techniques;
    retained().switches_mark = switches_mark;
}

} // namespace kube32::board
