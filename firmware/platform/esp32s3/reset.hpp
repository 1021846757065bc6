// The cause of the chip's last reset.
#pragma once

#include "node/safe_boot.hpp"

#include <esp_system.h>

namespace kube32::board {

inline node::Reset last_reset() {
    switch (esp_reset_reason()) {
    case ESP_RST_POWERON:
        return node::Reset::power_on;
    case ESP_RST_SW:
        return node::Reset::software;
    case ESP_RST_USB:
        return node::Reset::usb;
    case ESP_RST_PANIC:
    case ESP_RST_CPU_LOCKUP:
        return node::Reset::panic;
    case ESP_RST_INT_WDT:
    case ESP_RST_TASK_WDT:
    case ESP_RST_WDT:
        return node::Reset::watchdog;
    case ESP_RST_BROWNOUT:
    case ESP_RST_PWR_GLITCH:
        return node::Reset::brownout;
    default:
        return node::Reset::other;
    }
}

} // namespace kube32::board
