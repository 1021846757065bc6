// Reads go through a mapping, as on a chip. Writes do not, so that a failing disk gives an error.
#include "file_flash.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace kube32::node {

namespace {

constexpr auto erased_sector = [] {
    std::array<uint8_t, k32l::sector_bytes> sector{};
    sector.fill(0xFF);
    return sector;
}();

std::atomic<int> operations_until_cut;

Error create_erased(const std::string &path, uint64_t bytes) {
    platform::NewFile file(path + ".part");
    for (uint64_t at = 0; at < bytes; at += erased_sector.size()) {
        if (Error error = file.write(erased_sector)) {
            return error;
        }
    }
    return file.keep(path);
}

// How much of a write reaches the flash before the power is cut.
size_t bytes_before_cut(uint64_t offset, size_t bytes, size_t operation_bytes) {
    for (size_t done = 0; done < bytes && operations_until_cut > 0;) {
        const size_t step =
            std::min(bytes - done, operation_bytes - size_t((offset + done) % operation_bytes));
        if (--operations_until_cut == 0) {
            return done + step / 2;
        }
        done += step;
    }
    return bytes;
}

} // namespace

void FileFlash::cut_power_at(int operation) {
    operations_until_cut = operation;
}

FileFlash::~FileFlash() {
    if (!image_.empty()) {
        munmap(const_cast<uint8_t *>(image_.data()), image_.size());
    }
    if (file_ >= 0) {
        close(file_);
    }
}

Error FileFlash::failed() const {
    return Error(ErrorKind::io, path_ + ": " + std::strerror(errno));
}

Error FileFlash::open(const std::string &path, uint64_t bytes) {
    path_ = path;
    struct stat status{};
    if (lstat(path.c_str(), &status) != 0 && errno == ENOENT) {
        if (Error error = create_erased(path, bytes)) {
            return error;
        }
    }
    file_ = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
    if (file_ < 0 || fstat(file_, &status) != 0) {
        return failed();
    }
    if (flock(file_, LOCK_EX | LOCK_NB) != 0) {
        return Error(ErrorKind::io, path + " is in use by another process");
    }
    const auto size = size_t(status.st_size);
    if (size == 0 || size % k32l::sector_bytes != 0) {
        return Error(ErrorKind::refused, path + " has " + std::to_string(size) +
                                             " bytes, which is not a positive multiple of 4096");
    }
    const void *mapped = mmap(nullptr, size, PROT_READ, MAP_SHARED, file_, 0);
    if (mapped == MAP_FAILED) {
        return failed();
    }
    image_ = {static_cast<const uint8_t *>(mapped), size};
    geometry_.sectors = uint32_t(size / k32l::sector_bytes);
    return {};
}

void FileFlash::make_volatile() {
    is_volatile_ = true;
    unlink(path_.c_str());
}

Error FileFlash::put(uint64_t offset, Bytes data, size_t operation_bytes) {
    const size_t size = bytes_before_cut(offset, data.size(), operation_bytes);
    errno = ENOSPC; // for a short write
    const bool is_written = pwrite(file_, data.data(), size, off_t(offset)) == ssize_t(size);
    if (size < data.size()) {
        raise(SIGKILL);
    }
    return is_written ? Error() : failed();
}

Error FileFlash::erase(uint32_t slot) {
    return put(uint64_t(slot) * k32l::sector_bytes, erased_sector, k32l::sector_bytes);
}

Error FileFlash::program(uint64_t offset, Bytes data) {
    return put(offset, data, k32l::page_bytes);
}

Error FileFlash::sync() {
#ifdef __APPLE__
    return is_volatile_ || fsync(file_) == 0 ? Error() : failed();
#else
    return is_volatile_ || fdatasync(file_) == 0 ? Error() : failed();
#endif
}

} // namespace kube32::node
