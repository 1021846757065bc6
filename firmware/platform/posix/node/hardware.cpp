// The models are those of the named variant. The firmware has to detect a built-in one, as on a chip.
#include "hardware.hpp"

#include "models/forwarded_parts.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <sys/stat.h>

#include <cerrno>

namespace kube32::node {

Error SimulatedHardware::insert_card(async::Loop &loop, const std::string &folder, Options &options) {
    constexpr size_t driver_bytes = 8192; // 6,348 for the FAT volume; the SPI bus and the card are estimated
    // Only the first boot creates the folder. If it is missing later, the card was pulled.
    const std::string marker = folder + ".created";
    if (!platform::exists(marker)) {
        if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
            return Error(ErrorKind::argument, folder + ": " + std::strerror(errno));
        }
        if (Error error = platform::keep_file(marker, {})) {
            return error;
        }
    }
    if (access((folder + "/").c_str(), W_OK) != 0 && errno != ENOENT) {
        return Error(ErrorKind::argument, folder + ": " + std::strerror(errno));
    }
    if (platform::exists(folder)) { // an empty slot has no volume
        card_memory_ = hardware::models::driver_memory(driver_bytes);
    }
    options.card = &card_.emplace(loop, folder).card();
    return {};
}

// Like a board without the partition, the node runs without storage if the image is unusable.
void SimulatedHardware::open_flash_storage(async::Loop &loop, Options &options) {
    constexpr uint64_t bytes = limits::flash_storage_partition_bytes;
    const std::string path = options.data_dir + "/storage.img";
    Error error = storage_image_.open(path, bytes);
    if (!error && storage_image_.geometry().size() != bytes) {
        error = Error(ErrorKind::refused, path + " must have " + std::to_string(bytes) + " bytes");
    }
    if (error) {
        platform::print_error("k32node: warning: the node has no storage: " + std::string(error.text()) +
                              "\n");
        return;
    }
    options.card = &flash_storage_.emplace(loop, storage_image_);
}

Error SimulatedHardware::start(async::Loop &loop, CommandLine &line, Machine &machine, Commands &commands,
                               hardware::models::Wires::Probes *probes) {
    const std::string name = line.hardware.empty() ? machine.setting("board") : line.hardware;
    if (name.empty() && !line.hardware_file.empty()) {
        return Error(ErrorKind::argument, "--hardware-file needs --hardware");
    }
    if (name.empty()) {
        return line.i2c_parts.empty() ? Error() : Error(ErrorKind::argument, "--sim-i2c needs --hardware");
    }
    const hardware::Layout *custom = nullptr;
    if (!line.hardware_file.empty()) {
        auto found = file_.read(line.hardware_file, name);
        if (!found) {
            return found.take_error();
        }
        custom = *found;
    }
    const hardware::Layout *wired = custom != nullptr ? custom : hardware::find_layout(name);
    if (wired == nullptr) {
        return Error(ErrorKind::argument, "--hardware \"" + name + "\": " +
                                              words(text::hardware::unknown_board, hardware::layout_names()));
    }
    models_ = hardware::models::SimulatedBoard::make(loop, *wired);
    models_->wires.probes = probes;
    if (Error error = models_->wires.history.open(line.options.name)) {
        return error;
    }
    {
        const heap::OffBoard of_the_model;
        if (hardware::models::forwarding != nullptr) {
            hardware::models::forwarding->node = line.options.name;
        }
        if (const Error error = models_->parts.add_listed(line.i2c_parts)) {
            return Error(ErrorKind::argument, "--sim-i2c: " + std::string(error.text()));
        }
    }
    const hardware::Layout *base = wired->detect != 0 ? hardware::find_layout(wired->label) : nullptr;
    const hardware::Layout &layout =
        custom != nullptr ? *custom
                          : hardware::detect_variant(base != nullptr ? *base : *wired, models_->wires);
    board_.emplace(
        loop, layout, models_->seam(), [&machine, &commands] { return node_status(machine, commands); },
        models_.get());
    commands.note_hardware(line.options.hardware = &*board_);
    if (platform::virtual_time() == nullptr) {
        timeouts_.emplace(hardware::timeout_poll_ms, [this] { board_->enforce_timeouts(); });
    }
    if (board::has_node_storage && layout.sd.spi < 0 && line.has_flash_storage) {
        open_flash_storage(loop, line.options);
    }
    return !board::has_sd || layout.sd.spi < 0
               ? Error()
               : insert_card(loop, line.options.data_dir + "/card", line.options);
}

} // namespace kube32::node
