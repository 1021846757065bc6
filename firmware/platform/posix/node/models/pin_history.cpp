// Each line is one unbuffered write, so it survives a kill, and the lines of several nodes do not mix.
#include "pin_history.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace kube32::hardware::models {

PinHistory::~PinHistory() {
    if (file_ >= 0) {
        close(file_);
    }
}

Error PinHistory::open(std::string_view node) {
    const char *path = std::getenv("KUBE32_PIN_HISTORY");
    if (path == nullptr || *path == '\0') {
        return {};
    }
    const heap::OffBoard of_the_model;
    file_ = ::open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file_ < 0) {
        const int cause = errno;
        return Error(ErrorKind::argument,
                     std::string("KUBE32_PIN_HISTORY: ") + path + ": " + std::strerror(cause));
    }
    node_ = node;
    append("all", std::nullopt);
    return {};
}

void PinHistory::record(uint32_t pin, std::optional<uint32_t> duty) {
    if (file_ >= 0) {
        const std::scoped_lock lock(mutex_);
        change(pin, duty);
    }
}

void PinHistory::force(uint32_t pin, bool level) {
    const std::scoped_lock lock(mutex_);
    if (duties_.at(pin)) {
        change(pin, level ? pwm_max_duty : 0);
    }
}

void PinHistory::change(uint32_t pin, std::optional<uint32_t> duty) {
    if (std::exchange(duties_.at(pin), duty) != duty) {
        append(std::to_string(pin), duty);
        if (platform::VirtualTime *time = platform::virtual_time()) {
            time->note_pin_change();
        }
    }
}

void PinHistory::append(const std::string &pin, std::optional<uint32_t> duty) {
    const heap::OffBoard of_the_model;
    const std::string line = std::to_string(platform::monotonic_ns() / 1000) + " " + node_ + " " + pin + " " +
                             (duty ? std::to_string(*duty) : "open") + "\n";
    if (::write(file_, line.data(), line.size()) != ssize_t(line.size())) {
        platform::print_error("k32node: warning: KUBE32_PIN_HISTORY: a change could not be written\n");
    }
}

} // namespace kube32::hardware::models
