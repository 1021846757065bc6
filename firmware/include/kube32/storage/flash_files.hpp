// Files of a node without a file system: modules, states of pods, marks.
//
// A log (partition `journal`) has a record for each file. A short file's content is in it; a longer one lies
// in one piece in a partition of its own, in whole sectors, where it can be read in place. Its sectors are
// written first, then its record gives them a name: after a power cut there is the old file or the new one.
// Files in `cache_folder` that nobody holds are deleted when another file needs their sectors.
// Not thread-safe.
#pragma once

#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_log.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace kube32 {

// Keys of files in the log. A control plane's objects are below /registry.
inline constexpr std::string_view file_key_prefix = "/files/";

// For files that can be made again: translated code.
inline constexpr std::string_view cache_folder = "/code";
// The part of the cache whose files are lent.
inline constexpr std::string_view native_code_folder = "/code/native";
// The place of a draft with this ending is for code that replaces that of other firmware.
inline constexpr std::string_view retranslated_ending = "-update.part";
// For small files that change often. They stay in the log, which spreads the wear over its sectors.
inline constexpr std::string_view state_folder = "/state";

// The owner of a log that files share with objects.
class SharedLog {
  public:
    virtual const FlashLog &log() const = 0;
    // Durable when it returns. Without a record the file is deleted.
    virtual Error commit_file(std::string_view key, std::optional<std::string_view> record) = 0;
    virtual Result<bool> work_ahead() = 0;

  protected:
    ~SharedLog() = default;
};

// Holds cached files, and can do without them.
class FileBorrower {
  public:
    // Releases its file that has this byte, if there is one. False if it cannot now.
    virtual bool give_back(const uint8_t *address) = 0;

  protected:
    ~FileBorrower() = default;
};

class FlashFiles {
  public:
    // Both outlive the files. What else is in the log stays there.
    FlashFiles(FlashLog &log, Flash &space);
    FlashFiles(SharedLog &shared, Flash &space);

    bool exists(std::string_view path) const;
    // Nothing when there is no such file, or it is damaged.
    std::optional<std::vector<uint8_t>> read(std::string_view path) const;
    // Error of kind full: what was there stays.
    Error write(std::string_view path, Bytes content);
    Error remove(std::string_view path);
    // Gives a file another path, but not into or out of the cache. After a power cut it may be under both.
    Error move(std::string_view path, std::string_view to);

    // The size of the largest file that fits now.
    uint64_t free_bytes() const;
    // The size of each run of sectors that a new file may use.
    std::vector<uint64_t> gaps() const;

    // A file that comes piece by piece: `begin` gives it a number, `keep` or `drop` ends that. If
    // `expected_bytes` fit between the other files, it displaces no cached one; 0 means unknown. Other
    // files of known size stay out of that space if they fit elsewhere.
    size_t begin(uint64_t expected_bytes = 0);
    // For a file that will be lent. It goes to the end of a gap, so that it does not split the free space.
    // Its sectors count as free, and writing fails once another file has taken one.
    size_t begin_lent(uint64_t bytes);
    // For a platform::NewFile, whose place tells what it is for. Retranslated code goes to the end of the
    // smallest gap that it fits. Else it would follow the saved pods, and split the space that they free.
    size_t begin_at(std::string_view place, uint64_t expected_bytes);
    Error append(size_t draft, Bytes piece);
    Error keep(size_t draft, std::string_view path);
    void drop(size_t draft);

    // The content of a longer file, where it lies; empty for others, see `read`. It stays, also when the file
    // is replaced or removed, until it is released as often as it was held.
    Bytes hold(std::string_view path);
    void release(Bytes content);
    // The sectors of a cached file that is held once count as free, and the borrower is asked for them when
    // another file needs them. There is one borrower, which exists while it holds a file. Only for native
    // code.
    void lend(Bytes content, FileBorrower &borrower);
    bool is_here(Bytes content) const;
    // The content of any file until `close`: a longer one is held, a short one copied. Empty if it is
    // missing.
    Bytes open(std::string_view path);
    void close(Bytes content);

    // A file below a folder, however deep.
    struct Found {
        std::string path;
        uint64_t bytes;
    };
    std::vector<Found> below(std::string_view folder) const;
    // As in kube32/platform/system.hpp.
    std::vector<platform::FolderEntry> entries(std::string_view folder) const;
    void remove_folder(std::string_view folder);
    bool move_folder(std::string_view folder, std::string_view to);

    // Erases a sector that is written next, so that nobody has to wait for it; false: there is nothing to do.
    // For idle time.
    Result<bool> work_ahead();

  private:
    // What the record of a longer file says.
    struct Place {
        uint32_t first = 0; // sector
        uint32_t bytes = 0;
        uint32_t crc = 0;
    };
    struct Draft {
        bool is_open = false;
        bool is_lent = false;
        bool is_packed = false;
        bool is_small_module = false;
        bool is_displaced = false;
        uint64_t expected_bytes = 0;
        std::string rest; // what is not on the flash yet
        Place place;

        bool is_growing() const { return is_open && !is_lent && place.bytes != 0; }
    };
    struct Held {
        Place place;
        uint32_t holders;
        bool is_gone; // nobody else needs its sectors any more
        bool is_cached;
    };
    enum class Use : uint8_t { dirty, erased, cached, lent, taken };
    enum class Claims : uint8_t { ignored, respected };
    struct Gap {
        uint32_t first = 0;
        uint32_t sectors = 0;
    };

    FlashFiles(FlashLog *own, SharedLog *shared, Flash &space);
    std::optional<Place> place_of(std::string_view record) const;
    uint32_t sectors_of(uint64_t bytes) const;
    bool is_claimed(uint32_t sector) const;
    Gap largest_gap(Use obstacle, Claims claims = Claims::ignored) const;
    Gap smallest_gap(uint32_t needed) const;
    void mark(const Place &place, Use use);
    uint32_t first_sector_for(const Draft &draft) const;
    void reclaim(uint32_t sector);
    Error evict(uint32_t sector);
    Bytes content(const Place &place) const;
    void free_sectors(const Place &place);
    bool is_named(const Place &place) const;
    bool is_block_worth_erasing(const Draft &draft, uint32_t sector) const;
    Error erase_for(const Draft &draft, uint32_t sector);
    Error flush(Draft &draft);
    Error note(std::string_view path, std::optional<std::string_view> record);

    FlashLog *own_log_; // one of these two is written to
    SharedLog *shared_log_;
    const FlashLog &log_;
    Flash &space_;
    std::vector<Use> sectors_;
    std::vector<Draft> drafts_;
    std::vector<Held> held_;
    uint64_t revision_;
    FileBorrower *borrower_ = nullptr;
    bool has_stored_ = false; // a sector, in this boot
};

} // namespace kube32
