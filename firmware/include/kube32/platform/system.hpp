// What a node asks of the machine beside sockets and plain files. One implementation in each platform folder.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/base/error.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kube32::platform {

// Microseconds since 1970; 0 while the clock is not set.
uint64_t unix_us();

// Milliseconds of a clock that never goes back, and goes on while the machine sleeps.
uint64_t boot_ms();

// Random numbers that nobody can guess.
void random(MutableBytes into);

// Processor time that this thread has used, in ns.
uint64_t processor_ns();

// A file that is written piece by piece. It is in `place` until it is whole, and goes if it is not kept.
class NewFile {
  public:
    // `expected_bytes` helps to place it in flash; 0 means unknown.
    explicit NewFile(std::string place, uint64_t expected_bytes = 0);
    ~NewFile();
    NewFile(const NewFile &) = delete;
    NewFile &operator=(const NewFile &) = delete;
    Error write(Bytes piece);
    // Gives it its name, in the place of what had that. It outlasts a power cut from now on.
    Error keep(const std::string &path);

  private:
    const std::string place_;
    int file_;
    int fault_; // why it could not be made
};
// Writes a file whole or not at all, with the folders that lead to it.
Error keep_file(const std::string &path, Bytes content);

// What a file holds, where it lies: it takes no heap. It stays as it is when the file is replaced or removed.
class KeptFile {
  public:
    KeptFile() = default;
    // Nothing is in it when there is no such file.
    explicit KeptFile(const std::string &path);
    KeptFile(KeptFile &&other) noexcept { *this = std::move(other); }
    KeptFile &operator=(KeptFile &&other) noexcept {
        std::swap(content_, other.content_);
        std::swap(is_on_flash_, other.is_on_flash_);
        return *this;
    }
    ~KeptFile();
    Bytes content() const { return content_; }

  private:
    Bytes content_;
    bool is_on_flash_ = false; // where a platform has a file system as well
};

// The size of the largest file that fits in flash now; UINT64_MAX where files are on a disk.
uint64_t free_file_bytes();
// The sizes of all gaps in flash. A file takes the start of the largest. Nothing where files are on a disk.
std::optional<std::vector<uint64_t>> free_file_gaps();

// Whether somebody can make room on a full disk while a node waits for it.
bool others_make_room();

// False if it may still be there.
bool remove_file(const std::string &path);
// A folder with all that is in it.
void remove_folder(const std::string &path);
// Gives a folder another path, where none is yet. False: it may still be where it was.
bool move_folder(const std::string &path, const std::string &to);
// The names in a folder, and their sizes; none if there is no such folder.
struct FolderEntry {
    std::string name;
    uint64_t bytes;
};
std::vector<FolderEntry> folder_entries(const std::string &path);

} // namespace kube32::platform
