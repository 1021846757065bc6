// The operations of a FileTable on names: stat, rename, directories and free space.
#include "kube32/wasm/files.hpp"

namespace kube32::wasm {

using namespace abi;

bool is_within(std::string_view path, std::string_view top) {
    return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

std::string_view parent_path(std::string_view path) {
    const size_t slash = path.rfind('/');
    return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

void follow_rename(std::string &path, std::string_view from, std::string_view to) {
    if (is_within(path, from)) {
        path.replace(0, from.size(), to);
    }
}

int32_t FileTable::check_change(const Place &place) {
    if (place.mount == nullptr) {
        return K32_ERR_NOENT;
    }
    if (place.mount->read_only) {
        return K32_ERR_PERM;
    }
    return place.path.empty() ? int32_t(K32_ERR_INVAL) : 0;
}

int32_t FileTable::check_rename(const Place &from, const Place &to) {
    if (const int32_t error = check_change(from)) {
        return error;
    }
    if (const int32_t error = check_change(to)) {
        return error;
    }
    return from.mount == to.mount ? 0 : int32_t(K32_ERR_XDEV);
}

int32_t FileTable::check_replacement(FileKind source, FileKind target) {
    if (target == FileKind::none || target == source) {
        return 0;
    }
    return target == FileKind::directory ? K32_ERR_ISDIR : K32_ERR_NOTDIR;
}

void FileTable::note_removal(const Volume *volume, std::string_view place) {
    for (Open &file : open_) {
        if (file.mount->volume == volume && file.place == place) {
            file.is_removed = true;
            file.file.reset();
        }
    }
}

void FileTable::note_rename(const Volume *volume, std::string_view from, std::string_view to) {
    note_removal(volume, to);
    for (Open &file : open_) {
        if (file.mount->volume == volume) {
            follow_rename(file.place, from, to);
        }
    }
}

int32_t FileTable::stat(std::string_view path, uint32_t &size) const {
    const Place place = resolve(path);
    const FileKind kind = place.mount == nullptr ? FileKind::none : place.mount->volume->look(place.path);
    if (kind != FileKind::file) {
        return kind == FileKind::directory ? int32_t(K32_FS_DIRECTORY) : int32_t(K32_ERR_NOENT);
    }
    const std::unique_ptr<File> file = place.mount->volume->open(place.path);
    if (file == nullptr) {
        return K32_ERR_IO;
    }
    size = file->size();
    return K32_FS_FILE;
}

int32_t FileTable::rename(std::string_view from, std::string_view to, size_t spare_bytes) {
    const Place source = resolve(from);
    const Place target = resolve(to);
    if (const int32_t error = check_rename(source, target)) {
        return error;
    }
    Volume &volume = *source.mount->volume;
    const FileKind kind = volume.look(source.path);
    if (kind == FileKind::none || volume.look(parent_path(target.path)) != FileKind::directory) {
        return K32_ERR_NOENT;
    }
    if (is_within(target.path, source.path)) {
        return target.path == source.path ? 0 : int32_t(K32_ERR_INVAL);
    }
    if (const int32_t error = check_replacement(kind, volume.look(target.path))) {
        return error;
    }
    const int32_t error = volume.rename(source.path, target.path, spare_bytes);
    if (error == 0) {
        note_rename(&volume, source.path, target.path);
    }
    return error;
}

int32_t FileTable::make_directory(std::string_view path) const {
    const Place place = resolve(path);
    if (place.mount != nullptr && place.mount->volume->look(place.path) != FileKind::none) {
        return K32_ERR_EXIST;
    }
    if (const int32_t error = check_change(place)) {
        return error;
    }
    Volume &volume = *place.mount->volume;
    const bool has_parent = volume.look(parent_path(place.path)) == FileKind::directory;
    return has_parent ? volume.make_directory(place.path) : int32_t(K32_ERR_NOENT);
}

int32_t FileTable::unlink(std::string_view path) {
    const Place place = resolve(path);
    if (const int32_t error = check_change(place)) {
        return error;
    }
    const int32_t error = place.mount->volume->remove(place.path);
    if (error == 0) {
        note_removal(place.mount->volume, place.path);
    }
    return error == K32_ERR_INVAL ? int32_t(K32_ERR_NOTEMPTY) : error;
}

int32_t FileTable::space(std::string_view path, VolumeSpace &into) const {
    const Mount *mount = resolve(path).mount;
    if (mount == nullptr) {
        return K32_ERR_NOENT;
    }
    into = mount->volume->space();
    return 0;
}

} // namespace kube32::wasm
