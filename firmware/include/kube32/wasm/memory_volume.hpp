// A volume in memory: an emptyDir of a board, and what the pods of a session have.
#pragma once

#include "kube32/wasm/files.hpp"

#include <string>
#include <vector>

namespace kube32::wasm {

class MemoryVolume final : public Volume {
  public:
    // It takes `most_bytes` of content, in so many files. Directories have the same limit.
    explicit MemoryVolume(uint64_t most_bytes = ~uint64_t(0), size_t most_files = ~size_t(0))
        : most_bytes_(most_bytes), most_files_(most_files) {}

    // Volumes that go into one snapshot, and what they may take of it together.
    struct Group {
        uint64_t most_bytes;
        std::vector<const MemoryVolume *> volumes;
    };
    // In that snapshot each entry takes `entry_bytes` besides its path and content.
    void join(std::shared_ptr<Group> group, size_t entry_bytes);
    uint64_t snapshot_bytes() const;

    FileKind look(std::string_view path) override;
    std::unique_ptr<File> open(std::string_view path) override;
    int32_t create(std::string_view path) override;
    int32_t remove(std::string_view path) override;
    int32_t list(std::string_view path, std::vector<std::string> &names) override;
    int32_t make_directory(std::string_view path) override;
    int32_t rename(std::string_view from, std::string_view to, size_t spare_bytes) override;
    VolumeSpace space() override;

    // Puts a file there, with the directories that lead to it. A path that ends with / is a directory.
    void put(std::string_view path, std::string_view content);
    // Puts an empty file there and returns its content, with this capacity. nullptr without memory.
    std::shared_ptr<std::string> put_empty(std::string_view path, size_t capacity);
    size_t files() const;
    // Files that are open keep their content.
    void clear() { entries_.clear(); }
    bool empty() const { return entries_.empty(); }
    uint64_t bytes() const; // of all files
    // A file's content; nullptr if there is none.
    const std::string *content(std::string_view path);
    // Calls `found` with each path, and its content: nullptr for a directory. Later writes do not change a
    // content that the caller keeps.
    template <class Found> void each(Found found) const {
        for (const Entry &entry : entries_) {
            found(entry.path, entry.directory ? Content() : *entry.content);
        }
    }

  private:
    using Content = std::shared_ptr<std::string>; // copied on write
    struct Entry {
        std::string path;
        bool directory;
        std::shared_ptr<Content> content; // shared with open files
    };
    class Opened;
    Entry *find(std::string_view path);
    bool fits_snapshot(uint64_t more) const;

    const uint64_t most_bytes_;
    const size_t most_files_;
    std::vector<Entry> entries_;
    std::shared_ptr<Group> group_;
    size_t entry_bytes_ = 0;
};

} // namespace kube32::wasm
