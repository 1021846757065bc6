// Open files of a pod: flags, positions, and where a path leads.
#include "kube32/wasm/files.hpp"

#include "kube32/base/sort.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages.hpp"

#include <algorithm>

namespace kube32::wasm {

using namespace abi;

namespace {

constexpr uint32_t access = K32_FS_O_WRONLY | K32_FS_O_RDWR;
constexpr uint32_t known_flags = access | K32_FS_O_CREAT | K32_FS_O_EXCL | K32_FS_O_TRUNC | K32_FS_O_APPEND;
constexpr uint64_t largest = 0x7FFFFFFF;

// Removes the next name from a path, skipping empty ones and ".". It is empty at the path's end.
std::string_view take_name(std::string_view &path) {
    while (!path.empty()) {
        const std::string_view name = path.substr(0, path.find('/'));
        path.remove_prefix(std::min(name.size() + 1, path.size()));
        if (!name.empty() && name != ".") {
            return name;
        }
    }
    return {};
}

bool consists_of(std::string_view path, std::span<const std::string_view> names) {
    for (const std::string_view name : names) {
        if (take_name(path) != name) {
            return false;
        }
    }
    return take_name(path).empty();
}

} // namespace

const std::string *FileTable::claim() const {
    for (const Mount &mount : mounts_) {
        if (mount.claim) {
            return &mount.path;
        }
    }
    return nullptr;
}

// The innermost mount that the path is in. `..` never leaves one.
FileTable::Place FileTable::resolve(std::string_view path) const {
    constexpr size_t usual_depth = 4;
    std::vector<std::string_view> names;
    names.reserve(usual_depth);
    const auto mount_at = [&](size_t depth) -> const Mount * {
        for (const Mount &mount : mounts_) {
            if (consists_of(mount.path, std::span(names).first(depth))) {
                return &mount;
            }
        }
        return nullptr;
    };
    for (std::string_view name = take_name(path); !name.empty(); name = take_name(path)) {
        if (name != "..") {
            names.push_back(name);
        } else if (mount_at(names.size()) != nullptr) {
            return {};
        } else if (!names.empty()) {
            names.pop_back();
        }
    }
    for (size_t depth = names.size() + 1; depth-- > 0;) {
        if (const Mount *mount = mount_at(depth)) {
            Place place{mount, {}};
            for (size_t i = depth; i < names.size(); i++) {
                place.path += i == depth ? "" : "/";
                place.path += names[i];
            }
            return place;
        }
    }
    return {};
}

// Errors come in the same order as on Linux.
int32_t FileTable::check_access(const Mount &mount, FileKind kind, uint32_t flags) {
    const bool writes = (flags & access) != K32_FS_O_RDONLY;
    if (mount.read_only && (writes || flags & K32_FS_O_TRUNC)) {
        return K32_ERR_PERM;
    }
    if (kind == FileKind::none) {
        return !(flags & K32_FS_O_CREAT) ? int32_t(K32_ERR_NOENT)
               : mount.read_only         ? int32_t(K32_ERR_PERM)
                                         : 0;
    }
    if (kind == FileKind::directory && writes) {
        return K32_ERR_ISDIR;
    }
    if (flags & K32_FS_O_CREAT && flags & K32_FS_O_EXCL) {
        return K32_ERR_EXIST;
    }
    return kind == FileKind::directory ? int32_t(K32_ERR_ISDIR) : 0;
}

size_t FileTable::first_free() const {
    size_t descriptor = 0;
    while (descriptor < open_.size() && !open_[descriptor].path.empty()) {
        descriptor++;
    }
    return descriptor;
}

int32_t FileTable::check_open(std::string_view path, uint32_t flags) const {
    if (flags & ~known_flags || (flags & access) == access || path.empty() ||
        path.find('\0') != std::string_view::npos) {
        return K32_ERR_INVAL;
    }
    return first_free() < abi::files ? 0 : int32_t(K32_ERR_MFILE);
}

int32_t FileTable::open(std::string_view path, uint32_t flags, uint32_t now_ms) {
    if (const int32_t error = check_open(path, flags)) {
        return error;
    }
    Place place = resolve(path);
    if (place.mount == nullptr) {
        return K32_ERR_NOENT;
    }
    const FileKind kind = place.mount->volume->look(place.path);
    if (const int32_t error = check_access(*place.mount, kind, flags)) {
        return error;
    }
    if (const int32_t error = kind == FileKind::none ? place.mount->volume->create(place.path) : 0) {
        return error;
    }
    std::unique_ptr<File> file = place.mount->volume->open(place.path);
    if (!file) {
        return K32_ERR_IO;
    }
    if (flags & K32_FS_O_TRUNC) {
        const int32_t error = (flags & access) == K32_FS_O_RDONLY ? int32_t(K32_ERR_INVAL) : file->truncate();
        if (error != 0) {
            return error;
        }
        if (kind == FileKind::none) { // a new file has no old content
            file->end_rewrite();
        }
    }
    return add({std::move(file), std::string(path), place.mount, std::move(place.path), flags, 0, now_ms});
}

int32_t FileTable::add(Open opened) {
    const size_t descriptor = first_free();
    if (descriptor == open_.size()) {
        open_.push_back(std::move(opened));
    } else {
        open_[descriptor] = std::move(opened);
    }
    return int32_t(descriptor);
}

bool FileTable::is_open(const Volume *volume, std::string_view place) const {
    for (const Open &file : open_) {
        if (!file.path.empty() && !file.is_removed && file.mount->volume == volume && file.place == place) {
            return true;
        }
    }
    return false;
}

FileTable::Open *FileTable::find(uint32_t descriptor) {
    return descriptor < open_.size() && !open_[descriptor].path.empty() ? &open_[descriptor] : nullptr;
}

int32_t FileTable::read(uint32_t descriptor, MutableBytes into) {
    Open *file = find(descriptor);
    if (file == nullptr || (file->flags & access) == K32_FS_O_WRONLY) {
        return K32_ERR_BADF;
    }
    if (file->is_removed) {
        return K32_ERR_NOENT;
    }
    const int32_t count = into.empty() ? 0 : file->file->read(file->position, into);
    file->position += count > 0 ? uint32_t(count) : 0;
    return count;
}

int32_t FileTable::write(uint32_t descriptor, Bytes data, uint32_t now_ms) {
    Open *file = find(descriptor);
    if (file == nullptr || (file->flags & access) == K32_FS_O_RDONLY) {
        return K32_ERR_BADF;
    }
    if (file->is_removed) {
        return K32_ERR_NOENT;
    }
    if (data.empty() || now_ms - file->opened_ms > file_rewrite_ms) {
        file->file->end_rewrite();
    }
    const uint32_t start = file->flags & K32_FS_O_APPEND ? file->file->size() : file->position;
    const int32_t count = data.empty() ? 0 : file->file->write(start, data);
    file->position = count > 0 ? start + uint32_t(count) : file->position;
    return count;
}

int32_t FileTable::seek(uint32_t descriptor, int32_t offset, uint32_t origin) {
    const int32_t end = size(descriptor);
    return end < 0 ? end : find(descriptor)->seek(offset, origin, uint32_t(end));
}

int32_t FileTable::Open::seek(int32_t offset, uint32_t origin, uint32_t size) {
    if (origin != K32_SEEK_SET && origin != K32_SEEK_CUR && origin != K32_SEEK_END) {
        return K32_ERR_INVAL;
    }
    const int64_t start = origin == K32_SEEK_SET ? 0 : origin == K32_SEEK_CUR ? position : size;
    if (start + offset < 0 || start + offset > int64_t(largest)) {
        return K32_ERR_INVAL;
    }
    position = uint32_t(start + offset);
    return int32_t(position);
}

int32_t FileTable::size(uint32_t descriptor) {
    Open *file = find(descriptor);
    if (file == nullptr) {
        return K32_ERR_BADF;
    }
    return file->is_removed ? int32_t(K32_ERR_NOENT)
                            : int32_t(std::min<uint64_t>(file->file->size(), largest));
}

int32_t FileTable::close(uint32_t descriptor) {
    Open *file = find(descriptor);
    if (file == nullptr) {
        return K32_ERR_BADF;
    }
    file->file.reset();
    file->path.clear();
    return 0;
}

int32_t FileTable::remove(std::string_view path) {
    if (path.empty() || path.find('\0') != std::string_view::npos) {
        return K32_ERR_INVAL;
    }
    const Place place = resolve(path);
    if (const int32_t error = check_change(place)) {
        return error;
    }
    return is_open(place.mount->volume, place.path) ? int32_t(K32_ERR_INVAL)
                                                    : place.mount->volume->remove(place.path);
}

int32_t FileTable::list(std::string_view path, std::vector<std::string> &names) {
    const Place place = resolve(path);
    if (place.mount == nullptr || place.mount->volume->look(place.path) != FileKind::directory) {
        return K32_ERR_NOENT;
    }
    const int32_t error = place.mount->volume->list(place.path, names);
    heap_sort(names);
    return error;
}

std::string FileTable::blocker_text(uint32_t descriptor) const {
    return filled(text::blockers::open_file, {Field(open_[descriptor].path), Field(descriptor)});
}

} // namespace kube32::wasm
