// The board's hardware as the node uses it: pods claim parts of it, and the node shows its state on the rest.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/hardware/allocation.hpp"
#include "kube32/hardware/seam.hpp"
#include "kube32/wasm/device_call.hpp"

#include <functional>

namespace kube32::hardware {

class Simulation;
class TestLease;
struct Drivers;
struct Holding;

using Facts = std::vector<std::pair<std::string, std::string>>;

// For the status screen and the LED.
struct NodeStatus {
    std::string name;
    std::string problem; // empty if the node is Ready
    std::string network;
    uint64_t free_bytes = 0;
    Facts pods; // name and state
};

// What one pod holds, until this is destroyed.
class Claim {
  public:
    Claim(Drivers &drivers, Holding &holding) : drivers_(drivers), holding_(holding) {}
    ~Claim();
    Claim(const Claim &) = delete;
    Claim &operator=(const Claim &) = delete;

    const Allocation &allocation() const;
    bool has(abi::Grant grant) const;
    // The result of a host function; or nothing, and `rest` is the task that yields it.
    std::optional<int32_t> call(const wasm::DeviceCall &call, async::Task<int32_t> &rest);
    // Where k32_gpio_save stores its numbers, and for whom: the uid of the pod's controller, or of the pod.
    void save_outputs_in(std::string folder, std::string holder);
    // Makes these outputs inputs, ends their PWM and turns their strips off. The pod keeps them.
    void reset_outputs(Bits pins);
    // The bus that a call is about to set up, as a bit beyond the pins; else 0. With that bit,
    // `reset_outputs` restores the deployed wiring.
    Bits rewired_by(const wasm::DeviceCall &call) const;
    // The size of a UART's receive buffer if it has overflowed since the last read, else 0.
    uint32_t overflowed_bytes(uint32_t port);
    bool has_debounced_inputs() const;
    // Whether only an interrupt can bring a change of its debounced and watched inputs that it has not read.
    bool are_inputs_settled();
    // Counts its debounced inputs as read just now.
    void catch_up_inputs();

  private:
    friend class SignalCalls;
    Drivers &drivers_;
    Holding &holding_;
};

// The layout of this build that has the name, or nullptr. "generic" is upstream's name for "devkit".
const Layout *find_layout(std::string_view name);
// With commas.
std::string layout_names();
// The variant of `board` that the pins show; it drives none of them.
const Layout &detect_variant(const Layout &board, Pins &pins);

// It must outlive its claims, and its arguments must outlive it.
class Board {
  public:
    Board(async::Loop &loop, const Layout &layout, const Seam &seam, std::function<NodeStatus()> status,
          Simulation *simulation = nullptr);
    ~Board();

    const Layout &layout() const;
    // False if the board's type is unknown. Only its thermometer works then.
    bool has_layout() const { return !layout().name.empty(); }
    const Seam &seam() const;
    Simulation *simulation() const;
    std::optional<int32_t> battery_percent() const;

    // Applies the deadlines of k32_gpio_timeout. Call it every `timeout_poll_ms`, on a task other than the
    // node's.
    void enforce_timeouts();
    // Whether all tasks may stop for so long: no such deadline comes meanwhile, and no pod reads a UART.
    bool tolerates_pause(uint32_t ms) const;

    // Turns off the strips that were in use before the node restarted. `folder` is that of saved outputs.
    void recover_outputs(std::string folder);
    // The lines of /savedOutputs (contract/kubelet.yaml).
    std::string saved_outputs() const;
    // Stores one such line at once. Returns 0 or an error of the pod ABI.
    int32_t put_saved_output(std::string_view line);

    // As `allocate`; it also starts the drivers.
    Error claim(const Request &request, Bits preferred, std::unique_ptr<Claim> &into);

    // Scans I2C bus 0 if that is allowed. Returns a merge patch for the Node with these labels, or nothing.
    async::Task<std::string> discover(JsonView labels);
    // A scan holds the pins of its bus. Afterwards none runs until the caller next suspends.
    async::Task<void> wait_for_scan();

    // --- the kubelet's `hardware` endpoint ---
    std::string state();
    async::Task<void> wait_for_change(uint32_t after);
    void note_change();
    // Waits until each key is queued. A simulated board gets them through its keyboard's model.
    async::Task<Error> type(std::string_view codes);

    // --- `kube32-cli test --port` ---
    // From now on, pods get no other pins than these, except as ADC inputs.
    void begin_test(Bits allowed_pins);
    // nullptr unless a test has begun.
    TestLease *test_lease() const;
    // Pulls an input `low` or `high`, or leaves it `open`. It is an error if the level does not follow.
    async::Task<Error> set_test_input(std::string_view number, std::string_view level);
    // Releases those inputs, and turns the LED off. Call it after the pods have stopped.
    async::Task<void> end_test();

    // --- the console ---
    Error queue_keys(std::string_view codes);
    // Starts the self-test unless it runs, and reports what it has seen.
    Error self_test(Facts &report);

  private:
    std::unique_ptr<Drivers> drivers_;
};

} // namespace kube32::hardware
