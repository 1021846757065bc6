// What a board whose parts are models offers beyond a physical one: inputs, and a view of its outputs.
#pragma once

#include "kube32/async/task.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/json/text.hpp"

namespace kube32::hardware {

void put_number(JsonText &state, std::string_view name, int64_t value);

class Simulation {
  public:
    virtual bool level(uint32_t pin) = 0;
    virtual uint32_t led_color() = 0;
    // A pod has claimed these outputs.
    virtual void rewire(uint64_t outputs) = 0;
    // What the label kube32.io/i2c-scan defaults to.
    virtual std::string_view default_scan() = 0;
    // Adds its members to the board's state.
    virtual void describe(JsonText &state) = 0;
    // RGB565, low byte first.
    virtual void read_screen(uint32_t y, MutableBytes row) = 0;

    // Presses and releases a key while the keys `modifiers` are down. It replaces an unfinished one.
    virtual void type(uint32_t key, uint64_t modifiers) = 0;
    virtual bool is_typing() = 0;

    // PUT or DELETE of hardware/PATH. An error of kind `refused` means that there is no such input.
    virtual async::Task<Error> set_input(std::string_view path, std::string_view body) = 0;
    virtual Error remove_input(std::string_view path) = 0;
};

} // namespace kube32::hardware
