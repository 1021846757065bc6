// The models are those of the named variant, and the firmware has to detect it as on a chip.
#include "hardware.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/heap.hpp"

namespace kube32::node {

Error SimulatedHardware::start(async::Loop &loop, CommandLine &line, Machine &machine, Commands &commands) {
    const std::string name = line.hardware.empty() ? machine.setting("board") : line.hardware;
    if (name.empty()) {
        return line.i2c_parts.empty() ? Error() : Error(ErrorKind::argument, "--sim-i2c needs --hardware");
    }
    const hardware::Layout *wired = hardware::find_layout(name);
    if (wired == nullptr) {
        return Error(ErrorKind::argument, "--hardware \"" + name + "\": " +
                                              words(text::hardware::unknown_board, hardware::layout_names()));
    }
    models_ = hardware::models::SimulatedBoard::make(loop, *wired);
    {
        const heap::OffBoard of_the_model;
        if (const Error error = models_->parts.add_listed(line.i2c_parts)) {
            return Error(ErrorKind::argument, "--sim-i2c: " + std::string(error.text()));
        }
    }
    const hardware::Layout *base = wired->detect != 0 ? hardware::find_layout(wired->label) : nullptr;
    const hardware::Layout &layout =
        hardware::detect_variant(base != nullptr ? *base : *wired, models_->wires);
    board_.emplace(
        loop, layout, models_->seam(), [&machine, &commands] { return node_status(machine, commands); },
        models_.get());
    commands.note_hardware(line.options.hardware = &*board_);
    return {};
}

} // namespace kube32::node
