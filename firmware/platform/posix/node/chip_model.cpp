// The real supervisor and network state machine, on a shared file in place of a chip.
#include "chip_model.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/system.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace kube32::node {

Result<std::unique_ptr<ChipModel>> ChipModel::open() {
    const char *path = std::getenv("KUBE32_CHIP");
    if (path == nullptr) {
        return std::unique_ptr<ChipModel>();
    }
    const heap::OffBoard of_the_model;
    const int file = ::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    void *shared = file < 0 || ftruncate(file, sizeof(File)) != 0
                       ? MAP_FAILED
                       : mmap(nullptr, sizeof(File), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    const int cause = errno;
    if (file >= 0) {
        close(file);
    }
    if (shared == MAP_FAILED) {
        return Error(ErrorKind::argument, std::string("KUBE32_CHIP: ") + path + ": " + std::strerror(cause));
    }
    return std::make_unique<ChipModel>(*static_cast<File *>(shared));
}

ChipModel::ChipModel(File &file)
    : file_(file), booted_ms_(platform::boot_ms()), network_(*this, {"model", ""}, "model"),
      supervisor_(*this, network_, file.safe_boot,
                  file.has_crashed.exchange(false) ? Reset::panic : Reset::power_on) {
    file.hangs = file.is_hung = false;
}

async::Task<void> ChipModel::beat(async::Loop &loop, Commands &commands) {
    constexpr uint32_t model_beat_ms = 100;
    while (true) {
        supervisor_.heartbeat();
        while (file_.hangs) {
            file_.is_hung = true;
            usleep(1000 * model_beat_ms);
        }
        file_.is_hung = false;
        if (supervisor_.wants_restart()) {
            commands.want_restart();
        }
        co_await loop.sleep(model_beat_ms);
    }
}

uint64_t ChipModel::uptime_ms() const {
    return platform::boot_ms() - booted_ms_;
}

void ChipModel::log(std::string_view line) {
    platform::print_error("k32node: " + std::string(line) + "\n");
}

void ChipModel::abort() {
    if (file_.is_hung) { // otherwise a test has only advanced the clock
        log("the node's task is stuck");
        file_.has_crashed = true;
        _exit(EXIT_FAILURE);
    }
}

bool ChipModel::connect() {
    constexpr uint8_t no_access_point_found = 201;
    const AccessPoint access_point = file_.access_point;
    if (access_point == AccessPoint::stalled) {
        return false;
    }
    if (access_point == AccessPoint::off) {
        network_.on_disconnected(no_access_point_found);
    } else {
        network_.on_connected();
    }
    return true;
}

} // namespace kube32::node
