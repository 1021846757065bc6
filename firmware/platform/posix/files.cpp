// Files of a Linux or macOS process.
#include "kube32/platform/files.hpp"

#include "board.hpp"

#include "kube32/platform/heap.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>

namespace kube32::platform {

namespace {

Error failed(std::string_view path, const char *what) {
    std::string text(path);
    text += ": cannot be ";
    text += what;
    text += ": ";
    text += std::strerror(errno);
    return Error(ErrorKind::io, std::move(text));
}

FlashFiles *mounted_files = nullptr;

} // namespace

void mount(FlashFiles *files) {
    mounted_files = files;
}

FlashFiles *mounted() {
    return mounted_files;
}

std::optional<std::string_view> on_flash(std::string_view path) {
    if (mounted_files == nullptr || !path.starts_with(flash_folder)) {
        return std::nullopt;
    }
    return path.substr(flash_folder.size());
}

// What was read lies in the machine's memory, as a board has it in mapped flash.
Result<std::vector<uint8_t>> read_file(std::string_view path) {
    if (const auto inner = on_flash(path)) {
        auto content = mounted()->read(*inner);
        if (!content) {
            return Error(ErrorKind::io, std::string(path) + ": file is missing or damaged");
        }
        return std::move(*content);
    }
    const heap::OffBoard machine;
    const std::string name(path);
    std::FILE *file = path == "-" ? stdin : std::fopen(name.c_str(), "rb");
    if (file == nullptr) {
        return failed(path, "read");
    }
    std::vector<uint8_t> content;
    uint8_t piece[16384];
    size_t got;
    while ((got = std::fread(piece, 1, sizeof piece, file)) > 0) {
        content.insert(content.end(), piece, piece + got);
    }
    const bool bad = std::ferror(file) != 0;
    if (file != stdin) {
        std::fclose(file);
    }
    if (bad) {
        return failed(path, "read");
    }
    return content;
}

bool read_line(std::string &line) {
    line.clear();
    int c;
    while ((c = std::fgetc(stdin)) != EOF && c != '\n') {
        line.push_back(char(c));
    }
    return c != EOF || !line.empty();
}

bool exists(std::string_view path) {
    const auto inner = on_flash(path);
    return inner ? mounted()->exists(*inner) : access(std::string(path).c_str(), R_OK) == 0;
}

Error write_file(std::string_view path, Bytes content) {
    const std::string name(path);
    std::FILE *file = path == "-" ? stdout : std::fopen(name.c_str(), "wb");
    if (file == nullptr) {
        return failed(path, "written");
    }
    const bool whole = std::fwrite(content.data(), 1, content.size(), file) == content.size();
    const bool closed = file == stdout ? std::fflush(file) == 0 : std::fclose(file) == 0;
    if (!whole || !closed) {
        return failed(path, "written");
    }
    return {};
}

void print(std::string_view text) {
    const heap::OffBoard machine; // the stream's buffer
    std::fwrite(text.data(), 1, text.size(), stdout);
}

void print_error(std::string_view text) {
    std::fwrite(text.data(), 1, text.size(), stderr);
}

void flush() {
    std::fflush(stdout);
}

uint64_t monotonic_ns() {
    if (const VirtualTime *time = virtual_time()) {
        return time->now_ms() * 1000000;
    }
    timespec now{};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return static_cast<uint64_t>(now.tv_sec) * 1000000000u + static_cast<uint64_t>(now.tv_nsec);
}

} // namespace kube32::platform
