// Files on the flash, and the standard streams.
#include "files.hpp"

#include "partition.hpp"
#include "storage.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_files.hpp"
#include "kube32/storage/worker_log.hpp"

#include <cstdio>
#include <optional>
#include <utility>

namespace kube32 {

namespace {

board::Partition journal;
board::Partition modules;
std::optional<FlashLog> log;
std::optional<FlashFiles> worker_files;
FlashFiles *files;

Error no_files(std::string_view path) {
    return Error(ErrorKind::io, std::string(path) + ": flash storage is not available");
}

} // namespace

namespace board {

Result<Partitions> open_partitions() {
    Error error;
    if (modules.image().empty()) {
        in_storage([&error] {
            error = journal.open("journal");
            error = error ? std::move(error) : modules.open("modules");
        });
    }
    if (error) {
        return error;
    }
    return Partitions{&journal, &modules};
}

void use_files(FlashFiles &shared) {
    files = &shared;
}

FlashFiles *flash_files() {
    return files;
}

Error open_files() {
    if (auto flash = open_partitions(); !flash) {
        return flash.take_error();
    }
    auto opened = FlashLog::open(journal, worker_log_options(journal.geometry()));
    if (!opened) {
        return opened.take_error();
    }
    log.emplace(std::move(*opened));
    while (log->next_recovered()) { // files are read when they are wanted
    }
    files = &worker_files.emplace(*log, modules);
    return {};
}

bool work_ahead() {
    const auto more = files ? files->work_ahead() : Result<bool>(false);
    return more && *more;
}

} // namespace board

namespace platform {

Result<std::vector<uint8_t>> read_file(std::string_view path) {
    auto content = files ? files->read(path) : std::nullopt;
    if (!content) {
        return Error(ErrorKind::io, std::string(path) + ": file is missing or damaged");
    }
    return std::move(*content);
}

bool read_line(std::string &) {
    return false; // the console's lines come by its own task
}

bool exists(std::string_view path) {
    return files && files->exists(path);
}

Error write_file(std::string_view path, Bytes content) {
    return files ? files->write(path, content) : no_files(path);
}

Error keep_file(const std::string &path, Bytes content) {
    return write_file(path, content);
}

// Its content lies on the flash from the start; `file_` is the number of the draft.
NewFile::NewFile(std::string place, uint64_t expected_bytes)
    : place_(std::move(place)), file_(files ? int(files->begin_at(place_, expected_bytes)) : -1), fault_(0) {}

NewFile::~NewFile() {
    if (file_ >= 0) {
        files->drop(size_t(file_));
    }
}

Error NewFile::write(Bytes piece) {
    return file_ < 0 ? no_files(place_) : files->append(size_t(file_), piece);
}

Error NewFile::keep(const std::string &path) {
    return file_ < 0 ? no_files(path) : files->keep(size_t(std::exchange(file_, -1)), path);
}

KeptFile::KeptFile(const std::string &path) : content_(files ? files->open(path) : Bytes()) {}

KeptFile::~KeptFile() {
    if (files) {
        files->close(content_);
    }
}

uint64_t free_file_bytes() {
    return files ? files->free_bytes() : 0;
}

std::optional<std::vector<uint64_t>> free_file_gaps() {
    return files ? files->gaps() : std::vector<uint64_t>();
}

bool others_make_room() {
    return false; // what could go has gone
}

bool remove_file(const std::string &path) {
    return !files || !files->remove(path);
}

void remove_folder(const std::string &path) {
    if (files) {
        files->remove_folder(path);
    }
}

bool move_folder(const std::string &path, const std::string &to) {
    return files && files->move_folder(path, to);
}

std::vector<FolderEntry> folder_entries(const std::string &path) {
    return files ? files->entries(path) : std::vector<FolderEntry>();
}

void print(std::string_view text) {
    std::fwrite(text.data(), 1, text.size(), stdout);
}

void print_error(std::string_view text) {
    std::fwrite(text.data(), 1, text.size(), stderr);
}

void flush() {
    std::fflush(stdout);
}

} // namespace platform

} // namespace kube32
