// The seam on ESP-IDF's drivers. An image has only those that its board needs (firmware/components.yaml).
#pragma once

#include "kube32/hardware/fwd.hpp"
#include "kube32/hardware/seam.hpp"

#include <esp_err.h>

namespace kube32::board {

// Stops driving these pins. It changes nothing else, so it is safe before the board's type is known.
void disable_outputs(hardware::Bits pins);

hardware::Pins &pin_driver();
hardware::I2cBus &i2c_driver();
hardware::Serial &uart_driver();
hardware::Pulses &pulse_driver();
hardware::Line &line_driver();
hardware::SpiPort &spi_driver(const hardware::Layout &layout);
hardware::StripOut &strip_driver();
hardware::EdgeInputs &edge_driver();
hardware::PanelBus &panel_driver();
hardware::SampleOut &audio_driver();
hardware::CardSlot &card_driver(const hardware::Layout &layout);

inline int32_t abi_error(esp_err_t error) {
    switch (error) {
    case ESP_OK:
        return 0;
    case ESP_ERR_NO_MEM:
        return abi::K32_ERR_NOMEM;
    case ESP_ERR_NOT_FOUND:
        return abi::K32_ERR_NODEV;
    case ESP_ERR_TIMEOUT:
        return abi::K32_ERR_TIMEOUT;
    default:
        return abi::K32_ERR_IO;
    }
}

} // namespace kube32::board
