// Clocks, random numbers and folders of a Linux or macOS process.
#include "kube32/platform/system.hpp"

#include "board.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/pod_clock.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#ifdef __APPLE__
#include <sys/random.h>
#endif

namespace kube32::platform {

namespace {

uint64_t booted_unix_us = 0; // by `set_clock`

uint64_t ns_of(clockid_t clock) {
    timespec now{};
    clock_gettime(clock, &now);
    return uint64_t(now.tv_sec) * 1000000000u + uint64_t(now.tv_nsec);
}

std::string folder_of(const std::string &path) {
    return path.substr(0, std::min(path.rfind('/'), path.size()));
}

// Brings a file's or folder's state to the disk.
bool sync(const std::string &path) {
    const int file = open(path.c_str(), O_RDONLY);
    const bool done = file >= 0 && fsync(file) == 0;
    if (file >= 0) {
        close(file);
    }
    return done;
}

void make_folders(const std::string &path) {
    for (size_t end = path.find('/', 1); end != path.npos; end = path.find('/', end + 1)) {
        mkdir(path.substr(0, end).c_str(), 0700);
    }
}

Error not_kept(const std::string &path, int cause) {
    const bool is_full = cause == ENOSPC || cause == EDQUOT;
    return Error(is_full ? ErrorKind::full : ErrorKind::io,
                 path + ": cannot be written: " + std::strerror(cause));
}

} // namespace

NewFile::NewFile(std::string place, uint64_t expected_bytes) : place_(std::move(place)) {
    if (const auto path = on_flash(place_)) {
        file_ = int(mounted()->begin_at(*path, expected_bytes));
        return;
    }
    make_folders(place_);
    file_ = open(place_.c_str(), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    fault_ = errno;
}

NewFile::~NewFile() {
    if (file_ >= 0 && on_flash(place_)) {
        mounted()->drop(size_t(file_));
    } else if (file_ >= 0) {
        close(file_);
        unlink(place_.c_str());
    }
}

Error NewFile::write(Bytes piece) {
    if (on_flash(place_)) {
        return mounted()->append(size_t(file_), piece);
    }
    while (!piece.empty()) {
        const ssize_t written = file_ < 0 ? -1 : ::write(file_, piece.data(), piece.size());
        if (written < 0 && (file_ < 0 || errno != EINTR)) {
            return not_kept(place_, file_ < 0 ? fault_ : errno);
        }
        piece = piece.subspan(size_t(std::max<ssize_t>(written, 0)));
    }
    return {};
}

Error NewFile::keep(const std::string &path) {
    if (const auto inner = on_flash(path)) {
        return mounted()->keep(size_t(std::exchange(file_, -1)), *inner);
    }
    make_folders(path);
    if (file_ < 0 || fsync(file_) != 0 || rename(place_.c_str(), path.c_str()) != 0) {
        return not_kept(path, file_ < 0 ? fault_ : errno);
    }
    close(std::exchange(file_, -1));
    sync(folder_of(path));
    return {};
}

Error keep_file(const std::string &path, Bytes content) {
    if (const auto inner = on_flash(path)) {
        return mounted()->write(*inner, content);
    }
    NewFile file(path + ".part", content.size());
    Error error = file.write(content);
    return error ? std::move(error) : file.keep(path);
}

KeptFile::KeptFile(const std::string &path) {
    if (const auto inner = on_flash(path)) {
        content_ = mounted()->open(*inner);
        is_on_flash_ = true;
        return;
    }
    const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    struct stat facts{};
    if (file >= 0 && fstat(file, &facts) == 0 && facts.st_size > 0) {
        void *place = mmap(nullptr, size_t(facts.st_size), PROT_READ, MAP_PRIVATE, file, 0);
        if (place != MAP_FAILED) {
            content_ = {static_cast<const uint8_t *>(place), size_t(facts.st_size)};
        }
    }
    if (file >= 0) {
        close(file);
    }
}

KeptFile::~KeptFile() {
    if (is_on_flash_) {
        mounted()->close(content_);
    } else if (!content_.empty()) {
        munmap(const_cast<uint8_t *>(content_.data()), content_.size());
    }
}

uint64_t free_file_bytes() {
    return mounted() ? mounted()->free_bytes() : UINT64_MAX;
}

std::optional<std::vector<uint64_t>> free_file_gaps() {
    return mounted() ? std::optional(mounted()->gaps()) : std::nullopt;
}

bool others_make_room() {
    return mounted() == nullptr;
}

bool remove_file(const std::string &path) {
    if (const auto inner = on_flash(path)) {
        return !mounted()->remove(*inner);
    }
    const bool gone = unlink(path.c_str()) == 0 || errno == ENOENT;
    return gone && (sync(folder_of(path)) || errno == ENOENT);
}

std::vector<FolderEntry> folder_entries(const std::string &path) {
    if (const auto inner = on_flash(path)) {
        return mounted()->entries(*inner);
    }
    std::vector<FolderEntry> found;
    DIR *folder = [&path] {
        const heap::OffBoard machine; // glibc's 32 KiB buffer; a board lists its flash files without one
        return opendir(path.c_str());
    }();
    while (const dirent *entry = folder == nullptr ? nullptr : readdir(folder)) {
        const std::string name(entry->d_name);
        struct stat facts{};
        if (name != "." && name != ".." && stat((path + "/" + name).c_str(), &facts) == 0) {
            found.push_back({name, uint64_t(facts.st_size)});
        }
    }
    if (folder != nullptr) {
        closedir(folder);
    }
    return found;
}

void remove_folder(const std::string &path) {
    if (const auto inner = on_flash(path)) {
        return mounted()->remove_folder(*inner);
    }
    for (const FolderEntry &entry : folder_entries(path)) {
        const std::string inner = path + "/" + entry.name;
        if (unlink(inner.c_str()) != 0) {
            remove_folder(inner);
        }
    }
    rmdir(path.c_str());
}

bool move_folder(const std::string &path, const std::string &to) {
    if (on_flash(path) && on_flash(to)) {
        return mounted()->move_folder(*on_flash(path), *on_flash(to));
    }
    return rename(path.c_str(), to.c_str()) == 0 && sync(folder_of(to));
}

uint64_t unix_us() {
    if (const VirtualTime *time = virtual_time()) {
        return time->unix_ms() * 1000;
    }
    const uint64_t now = ns_of(CLOCK_REALTIME) / 1000;
    if (now / 1000000 >= limits::wall_clock_min_s) {
        return now;
    }
    return booted_unix_us == 0 ? 0 : booted_unix_us + boot_ms() * 1000;
}

uint64_t pod_unix_ms() {
    if (const VirtualTime *time = virtual_time()) {
        return time->pod_unix_ms();
    }
    static const char *const offset_path = std::getenv("KUBE32_POD_CLOCK");
    auto now_ms = int64_t(unix_us() / 1000);
    if (const int file = offset_path == nullptr ? -1 : open(offset_path, O_RDONLY | O_CLOEXEC); file >= 0) {
        char digits[18] = {};
        now_ms += read(file, digits, sizeof digits - 1) > 0 ? std::strtoll(digits, nullptr, 10) : 0;
        close(file);
    }
    return now_ms >= int64_t(limits::wall_clock_min_s) * 1000 ? uint64_t(now_ms) : 0;
}

void set_clock(uint64_t unix_s) {
    booted_unix_us = unix_s * 1000000 - boot_ms() * 1000;
    interrupts::raise(interrupts::clock);
}

uint64_t boot_ms() {
    if (const VirtualTime *time = virtual_time()) {
        return time->now_ms();
    }
#ifdef CLOCK_BOOTTIME
    return ns_of(CLOCK_BOOTTIME) / 1000000;
#else
    return ns_of(CLOCK_MONOTONIC) / 1000000;
#endif
}

void random(MutableBytes into) {
    while (!into.empty()) {
        const size_t piece = std::min<size_t>(into.size(), 256); // what one call gives at most
        if (getentropy(into.data(), piece) == 0) {
            into = into.subspan(piece);
        }
    }
}

uint64_t processor_ns() {
    return ns_of(CLOCK_THREAD_CPUTIME_ID);
}

} // namespace kube32::platform
