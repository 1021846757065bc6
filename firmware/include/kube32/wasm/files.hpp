// A pod's files (pod ABI, k32_fs_*): what a node keeps them in, and the descriptors that a pod has open.
// Results below zero are the ABI's errors.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/generated/abi.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kube32::wasm {

// An open file of a volume.
class File {
  public:
    virtual ~File() = default;
    virtual uint32_t size() = 0;
    // The number of bytes; 0 at the end.
    virtual int32_t read(uint32_t at, MutableBytes into) = 0;
    // Writes everything, or nothing and gives an error. What lies between the end and `at` becomes zeros.
    // A file has no space beyond INT32_MAX bytes.
    virtual int32_t write(uint32_t at, Bytes data) = 0;
    // Begins a rewrite: the old content returns if the file is closed after a write that found no space.
    virtual int32_t truncate() = 0;
    // Gives up that old content, unless the last write has failed.
    virtual void end_rewrite() {}
};

enum class FileKind : uint8_t { none, file, directory };

// In bytes, as k32_fs_space stores them.
struct VolumeSpace {
    uint64_t total = 0, free = 0;
    bool is_nearly_full() const { return (total - free) * 100 >= total * abi::file_full_percent; }
    void store(uint8_t *out) const {
        store_le<uint64_t>(out, total);
        store_le<uint64_t>(out + sizeof total, free);
    }
};

// Files of a node. Paths are names with / between them; the volume itself is "".
class Volume {
  public:
    virtual ~Volume() = default;
    virtual FileKind look(std::string_view path) = 0;
    virtual std::unique_ptr<File> open(std::string_view path) = 0; // a file that is there
    virtual int32_t create(std::string_view path) = 0;             // an empty file; directories are not made
    virtual int32_t remove(std::string_view path) = 0;             // a file or an empty directory
    // The names in a directory, in any order; those of directories end with a /.
    virtual int32_t list(std::string_view path, std::vector<std::string> &names) = 0;
    // The caller has checked the kinds of the paths, and that the parent of the new one is a directory.
    virtual int32_t make_directory(std::string_view) { return abi::K32_ERR_PERM; }
    // It refuses a longer name if a path within `from` is more than `spare_bytes` longer than `from`.
    virtual int32_t rename(std::string_view /*from*/, std::string_view /*to*/, size_t /*spare_bytes*/) {
        return abi::K32_ERR_PERM;
    }
    virtual VolumeSpace space() { return {}; }
};

// Whether `path` is `top` or below it.
bool is_within(std::string_view path, std::string_view top);
// The directory that a path is in.
std::string_view parent_path(std::string_view path);
// Changes a path that is within `from`, as a rename to `to` does.
void follow_rename(std::string &path, std::string_view from, std::string_view to);

// A volume in a container, at an absolute path.
struct Mount {
    std::string path;
    Volume *volume;
    bool read_only = false;
    bool claim = false; // a PersistentVolumeClaim's
    // Instead of a volume: a directory of the node's storage (PodServices::call_storage).
    std::string directory = {};
    mutable bool is_reported_full = false;
};

// The open files of one container, by descriptor: the lowest free number from 0. Paths are absolute.
class FileTable {
  public:
    FileTable() = default;
    explicit FileTable(std::vector<Mount> mounts) : mounts_(std::move(mounts)) {}

    // Where the pod's first claim is mounted; nullptr if it has none.
    const std::string *claim() const;
    int32_t open(std::string_view path, uint32_t flags, uint32_t now_ms = 0);
    int32_t read(uint32_t descriptor, MutableBytes into);
    int32_t write(uint32_t descriptor, Bytes data, uint32_t now_ms = 0);
    int32_t seek(uint32_t descriptor, int32_t offset, uint32_t origin);
    int32_t size(uint32_t descriptor);
    int32_t close(uint32_t descriptor);
    int32_t remove(std::string_view path);
    // The names in a directory in order.
    int32_t list(std::string_view path, std::vector<std::string> &names);
    int32_t stat(std::string_view path, uint32_t &size) const;
    // The pod can name paths that are `spare_bytes` longer than `to`.
    int32_t rename(std::string_view from, std::string_view to, size_t spare_bytes);
    int32_t make_directory(std::string_view path) const;
    int32_t unlink(std::string_view path);
    int32_t space(std::string_view path, VolumeSpace &into) const;

    // Calls `found` with the text of each open file, which keeps the pod from moving.
    template <class Found> void blockers(Found found) const {
        for (uint32_t descriptor = 0; descriptor < open_.size(); descriptor++) {
            if (!open_[descriptor].path.empty()) {
                found(blocker_text(descriptor));
            }
        }
    }

    // The steps of the calls above, for files on the node's storage, which have neither `file` nor `volume`.
    struct Open {
        int32_t seek(int32_t offset, uint32_t origin, uint32_t size);

        std::unique_ptr<File> file;
        std::string path; // as the pod gave it
        const Mount *mount;
        std::string place; // in the volume
        uint32_t flags;
        uint32_t position;
        uint32_t opened_ms = 0;
        bool is_removed = false;
    };
    struct Place {
        const Mount *mount = nullptr;
        std::string path;
    };
    Place resolve(std::string_view path) const;
    int32_t check_open(std::string_view path, uint32_t flags) const;
    // 0 if what was found may be opened, or created.
    static int32_t check_access(const Mount &mount, FileKind found, uint32_t flags);
    // 0 if something may be removed or created there.
    static int32_t check_change(const Place &place);
    // The checks of a rename: those of the paths, and then those of what is there.
    static int32_t check_rename(const Place &from, const Place &to);
    static int32_t check_replacement(FileKind source, FileKind target);
    void note_removal(const Volume *volume, std::string_view place);
    void note_rename(const Volume *volume, std::string_view from, std::string_view to);
    // Returns the descriptor.
    int32_t add(Open opened);
    Open *find(uint32_t descriptor);
    bool is_open(const Volume *volume, std::string_view place) const;

  private:
    size_t first_free() const;
    std::string blocker_text(uint32_t descriptor) const;

    std::vector<Mount> mounts_;
    std::vector<Open> open_; // an entry without a path is free
};

} // namespace kube32::wasm
