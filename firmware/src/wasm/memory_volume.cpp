// A volume in memory.
#include "kube32/wasm/memory_volume.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/abi.hpp"

#include <algorithm>

namespace kube32::wasm {

namespace {

// Files never take the heap's reserve: the node needs it to save them.
std::shared_ptr<std::string> with_capacity(size_t capacity) {
    if (!memory::has_room(memory::Work::grows, capacity)) {
        return nullptr;
    }
    auto made = std::make_shared<std::string>();
    made->reserve(capacity);
    return made;
}

} // namespace

class MemoryVolume::Opened final : public File {
  public:
    Opened(const MemoryVolume &volume, std::shared_ptr<Content> file)
        : volume_(volume), file_(std::move(file)) {}
    ~Opened() override {
        if (has_failed_ && replaced_ != nullptr) {
            *file_ = std::move(replaced_);
        }
    }
    uint32_t size() override { return uint32_t((*file_)->size()); }
    int32_t read(uint32_t at, MutableBytes into) override {
        return at >= size() ? 0
                            : int32_t((*file_)->copy(reinterpret_cast<char *>(into.data()), into.size(), at));
    }
    int32_t write(uint32_t at, Bytes data) override {
        Content &content = *file_;
        const size_t size = std::max<size_t>(content->size(), at + data.size());
        const size_t more = size - content->size();
        has_failed_ = true;
        if (at + uint64_t(data.size()) > INT32_MAX) {
            return abi::K32_ERR_NOSPC;
        }
        if (more != 0 && (volume_.bytes() + more > volume_.most_bytes_ || !volume_.fits_snapshot(more))) {
            return abi::K32_ERR_NOSPC;
        }
        if (size > content->capacity() || content.use_count() > 1) {
            const uint64_t left = volume_.most_bytes_ - std::min<uint64_t>(size, volume_.most_bytes_);
            Content larger = with_capacity(size + size_t(std::min<uint64_t>(size / 4, left)));
            if (larger == nullptr) {
                return abi::K32_ERR_NOSPC;
            }
            larger->append(*content);
            content = std::move(larger);
        }
        content->resize(size);
        std::copy(data.begin(), data.end(), content->begin() + at);
        has_failed_ = false;
        return int32_t(data.size());
    }
    int32_t truncate() override {
        if (size() <= abi::file_rewrite_bytes) {
            replaced_ = *file_;
        }
        *file_ = std::make_shared<std::string>();
        return 0;
    }
    void end_rewrite() override {
        if (!has_failed_) {
            replaced_.reset();
        }
    }

  private:
    const MemoryVolume &volume_;
    std::shared_ptr<Content> file_;
    Content replaced_;        // during a rewrite
    bool has_failed_ = false; // the last write
};

void MemoryVolume::join(std::shared_ptr<Group> group, size_t entry_bytes) {
    group_ = std::move(group);
    group_->volumes.push_back(this);
    entry_bytes_ = entry_bytes;
}

uint64_t MemoryVolume::snapshot_bytes() const {
    uint64_t sum = bytes();
    for (const Entry &entry : entries_) {
        sum += entry_bytes_ + entry.path.size();
    }
    return sum;
}

bool MemoryVolume::fits_snapshot(uint64_t more) const {
    if (group_ == nullptr) {
        return true;
    }
    for (const MemoryVolume *volume : group_->volumes) {
        more += volume->snapshot_bytes();
    }
    return more <= group_->most_bytes;
}

size_t MemoryVolume::files() const {
    return size_t(
        std::count_if(entries_.begin(), entries_.end(), [](const Entry &entry) { return !entry.directory; }));
}

uint64_t MemoryVolume::bytes() const {
    uint64_t sum = 0;
    for (const Entry &entry : entries_) {
        sum += entry.content == nullptr ? 0 : (*entry.content)->size();
    }
    return sum;
}

MemoryVolume::Entry *MemoryVolume::find(std::string_view path) {
    const auto found = std::find_if(entries_.begin(), entries_.end(),
                                    [&](const Entry &entry) { return entry.path == path; });
    return found == entries_.end() ? nullptr : &*found;
}

FileKind MemoryVolume::look(std::string_view path) {
    const Entry *entry = find(path);
    return path.empty()       ? FileKind::directory
           : entry == nullptr ? FileKind::none
           : entry->directory ? FileKind::directory
                              : FileKind::file;
}

std::unique_ptr<File> MemoryVolume::open(std::string_view path) {
    return std::make_unique<Opened>(*this, find(path)->content);
}

int32_t MemoryVolume::create(std::string_view path) {
    const size_t end = path.rfind('/');
    if (end != std::string_view::npos && look(path.substr(0, end)) != FileKind::directory) {
        return abi::K32_ERR_NOENT;
    }
    if (files() >= most_files_ || !fits_snapshot(entry_bytes_ + path.size())) {
        return abi::K32_ERR_NOSPC;
    }
    put(path, "");
    return 0;
}

int32_t MemoryVolume::remove(std::string_view path) {
    const Entry *entry = find(path);
    if (entry == nullptr) {
        return abi::K32_ERR_NOENT;
    }
    std::vector<std::string> names;
    if (entry->directory && list(path, names) == 0 && !names.empty()) {
        return abi::K32_ERR_INVAL;
    }
    entries_.erase(entries_.begin() + (entry - entries_.data()));
    return 0;
}

int32_t MemoryVolume::list(std::string_view path, std::vector<std::string> &names) {
    for (const Entry &entry : entries_) {
        const size_t end = entry.path.rfind('/');
        const std::string_view parent =
            end == std::string::npos ? std::string_view() : std::string_view(entry.path).substr(0, end);
        if (parent == path) {
            names.push_back(entry.path.substr(end + 1) + (entry.directory ? "/" : ""));
        }
    }
    return 0;
}

int32_t MemoryVolume::make_directory(std::string_view path) {
    const bool has_free_entry = entries_.size() - files() < most_files_;
    const size_t heap_bytes = (entries_.size() + 1) * 2 * sizeof(Entry);
    if (!has_free_entry || !fits_snapshot(entry_bytes_ + path.size()) ||
        !memory::has_room(memory::Work::grows, heap_bytes)) {
        return abi::K32_ERR_NOSPC;
    }
    entries_.push_back({std::string(path), true, nullptr});
    return 0;
}

int32_t MemoryVolume::rename(std::string_view from, std::string_view to, size_t spare_bytes) {
    int64_t growth = 0; // of the snapshot
    for (const Entry &entry : entries_) {
        if (entry.path == to) {
            growth -= int64_t(entry_bytes_ + to.size() + (entry.directory ? 0 : (*entry.content)->size()));
        } else if (is_within(entry.path, to)) {
            return abi::K32_ERR_NOTEMPTY;
        } else if (is_within(entry.path, from)) {
            const size_t path_bytes = entry.path.size() - from.size() + to.size();
            const bool leaves_reach = to.size() > from.size() && path_bytes > to.size() + spare_bytes;
            if (leaves_reach || path_bytes > abi::file_path_bytes) {
                return abi::K32_ERR_NAMETOOLONG;
            }
            growth += int64_t(path_bytes) - int64_t(entry.path.size());
        }
    }
    if (growth > 0 && !fits_snapshot(uint64_t(growth))) {
        return abi::K32_ERR_NOSPC;
    }
    remove(to);
    for (Entry &entry : entries_) {
        follow_rename(entry.path, from, to);
    }
    return 0;
}

VolumeSpace MemoryVolume::space() {
    return {most_bytes_, most_bytes_ - std::min(bytes(), most_bytes_)};
}

void MemoryVolume::put(std::string_view path, std::string_view content) {
    for (size_t end = path.find('/'); end != std::string_view::npos; end = path.find('/', end + 1)) {
        if (look(path.substr(0, end)) == FileKind::none) {
            entries_.push_back({std::string(path.substr(0, end)), true, nullptr});
        }
    }
    if (path.empty() || path.back() == '/') {
        return;
    }
    Entry *entry = find(path);
    if (entry == nullptr) {
        entries_.push_back({std::string(path), false, std::make_shared<Content>()});
        entry = &entries_.back();
    }
    *entry->content = std::make_shared<std::string>(content);
}

std::shared_ptr<std::string> MemoryVolume::put_empty(std::string_view path, size_t capacity) {
    Content content = with_capacity(capacity);
    if (content != nullptr) {
        put(path, "");
        *find(path)->content = content;
    }
    return content;
}

const std::string *MemoryVolume::content(std::string_view path) {
    return look(path) == FileKind::file ? find(path)->content->get() : nullptr;
}

} // namespace kube32::wasm
