// The drivers of one board, and who holds what. An image lacks the code of parts that its board does not
// have, so every use of display, keyboard and speaker stands under `if constexpr`.
#pragma once

#include "display.hpp"
#include "gpio.hpp"
#include "keyboard.hpp"
#include "saved_outputs.hpp"
#include "single_wire.hpp"
#include "speaker.hpp"
#include "strips.hpp"
#include "transmitters.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/hardware/board.hpp"

#include <list>

namespace kube32::hardware {

struct Holding : Allocation {
    std::unique_ptr<decltype(settings)> deployed; // `settings` before the first rewiring
    Bits devices = 0;
    std::string holder; // of saved outputs
};

struct Drivers {
    Drivers(async::Loop &, const Layout &, const Seam &, std::function<NodeStatus()>, Simulation *);
    void start();
    bool has(abi::Grant device) const;
    bool is_held(abi::Grant device) const { return contains(held_devices, uint32_t(device)); }
    bool has_open_uart() const { return open_buses_ >> first_uart != 0; }
    Error claim(const Request &request, Bits preferred, std::unique_ptr<Claim> &into);
    async::Task<void> release(Holding &holding);
    // Reopens a bus, or closes it if `settings` has no pins. Returns the speed, 0 if closed, or an error.
    int32_t rewire(Holding &held, uint32_t bus, const BusSettings &settings);
    std::optional<int32_t> battery_percent();
    void note_change();
    Strips &start_strips();
    // Whether it holds the keyboard, and another pod has the keys and the screen.
    bool is_hidden(const Holding &holding) const;
    // Call it before each read of a key. It also acts on the key that switches apps.
    bool may_read_key(const Holding &reader);

    async::Loop &loop;
    const Layout &layout;
    const Seam seam;
    const std::function<NodeStatus()> status;
    Simulation *simulation;
    Gpio gpio;
    I2c i2c;
    SingleWire single_wire;
    Led led;
    Display display;
    Keyboard keyboard;
    Speaker speaker;
    SavedOutputs saved_outputs;

    std::list<Holding> holdings;
    Bits held_devices = 0;
    bool has_lent_led = false; // a pod has set it, and it keeps that color
    uint32_t change = 1;
    async::Signal changed;
    async::Turn typing, scanning;
    I2cAddresses missed_addresses; // labelled, but absent from the last scan
    bool has_reported_scan_setting = false;
    Facts report; // what each driver took of the heap, and what the self-test has seen
    void record(std::string_view name, std::string value);
    std::unique_ptr<Strips> strips; // null until one is used
    async::Tasks tasks, status_task, keyboard_task;
    async::Tasks self_test_task; // last: it holds a claim

  private:
    Error open(const Holding &holding);
    Error opened(std::string_view driver, int32_t error);
    Bits shared_buses(const Holding &holding) const;
    void follow_holders();
    void follow_apps(const Holding &changed_app);
    void give_focus(const Holding *app);
    const Holding *focus_ = nullptr;
    uint64_t focus_read_ms_ = 0;
    bool has_switched_ = false; // the first key in the queue is the one that gave `focus_` its turn
    Bits open_buses_ = 0;
    uint64_t heap_before_ = 0;
};

// Shows the node's state until cancelled.
async::Task<void> show_status_screen(Drivers &drivers);

} // namespace kube32::hardware
