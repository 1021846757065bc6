// Files: k32_fs_* below the pod's claim. A path that begins with / is one below the pod's mounts, as in its
// spec.
#include "host_call.hpp"

#include "kube32/formats/utf8.hpp"

namespace kube32::wasm {

using namespace abi;

namespace {

bool is_plain(std::string_view name) {
    return !name.empty() && name != "." && name != ".." && std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
               c == '_' || c == '-';
    });
}

uint32_t pod_ms(PodServices &services) {
    return uint32_t(services.time_us() / 1000);
}

} // namespace

// Where a path leads below the mounts: 0, or an error. An empty one is the claim itself.
int32_t HostCall::any_path(uint32_t pointer, uint32_t length, std::string &found) const {
    if (!memory.holds(pointer, length)) {
        return K32_ERR_FAULT;
    }
    if (length > file_path_bytes) {
        return K32_ERR_NAMETOOLONG;
    }
    const std::string_view shown = text(pointer, length);
    if (!is_utf8(shown) || shown.find('\0') != std::string_view::npos) {
        return K32_ERR_INVAL;
    }
    if (shown.starts_with('/')) {
        found = shown;
        return 0;
    }
    const std::string *claim = host.services_.files().claim();
    if (claim == nullptr) {
        return K32_ERR_PERM;
    }
    found = *claim;
    found += '/';
    found += shown;
    return 0;
}

// The same for the first functions of the ABI, whose relative paths have only plain names. It may be empty
// with `root`.
int32_t HostCall::path(uint32_t pointer, uint32_t length, bool root, std::string &found) const {
    if (const int32_t error = any_path(pointer, length, found)) {
        return error;
    }
    const std::string_view shown = text(pointer, length);
    if (shown.starts_with('/') || (root && shown.empty())) {
        return 0;
    }
    for (size_t at = 0, end = 0; end != std::string_view::npos; at = end + 1) {
        end = shown.find('/', at);
        if (!is_plain(shown.substr(at, end == std::string_view::npos ? end : end - at))) {
            return K32_ERR_INVAL;
        }
    }
    return 0;
}

uint64_t HostCall::k32_fs_open() {
    std::string place;
    const int32_t error = path(a[0], a[1], false, place);
    if (error != 0 || waits_for_storage(place)) {
        return result(error);
    }
    return result(services().files().open(place, a[2], pod_ms(services())));
}

uint64_t HostCall::k32_fs_read() {
    const uint32_t length = std::min(a[2], file_piece_bytes);
    return result(memory.holds(a[1], length) && !waits_for_storage()
                      ? services().files().read(a[0], room(a[1], length))
                      : int32_t(K32_ERR_FAULT));
}

uint64_t HostCall::k32_fs_write() {
    const uint32_t length = std::min(a[2], file_piece_bytes);
    if (!memory.holds(a[1], length) || waits_for_storage()) {
        return result(K32_ERR_FAULT);
    }
    FileTable &files = services().files();
    const int32_t count = files.write(a[0], bytes(a[1], length), pod_ms(services()));
    if (count > 0) {
        const FileTable::Open &file = *files.find(a[0]);
        const bool is_volume = !file.place.empty(); // and not a single file, such as the termination message
        if (is_volume && file.mount->volume->space().is_nearly_full()) {
            services().note_nearly_full(*file.mount);
        }
    }
    return result(count);
}

uint64_t HostCall::k32_fs_seek() {
    return waits_for_storage() ? 0 : result(services().files().seek(a[0], int32_t(a[1]), a[2]));
}

uint64_t HostCall::k32_fs_close() {
    return waits_for_storage() ? 0 : result(services().files().close(a[0]));
}

uint64_t HostCall::k32_fs_size() {
    return waits_for_storage() ? 0 : result(services().files().size(a[0]));
}

// Names with a line end each; whole names only.
uint64_t HostCall::k32_fs_list() {
    if (!memory.holds(a[2], a[3])) {
        return result(K32_ERR_FAULT);
    }
    std::string place;
    std::vector<std::string> names;
    int32_t error = path(a[0], a[1], true, place);
    error = error != 0 || waits_for_storage(place) ? error : services().files().list(place, names);
    if (error != 0) {
        return result(error);
    }
    const uint32_t capacity = std::min(a[3], file_piece_bytes);
    uint32_t length = 0;
    for (const std::string &name : names) {
        if (length + name.size() + 1 > capacity) {
            break;
        }
        write(a[2] + length, as_bytes(name));
        length += uint32_t(name.size()) + 1;
        memory.bytes[a[2] + length - 1] = '\n';
    }
    return length;
}

uint64_t HostCall::k32_fs_remove() {
    std::string place;
    const int32_t error = path(a[0], a[1], false, place);
    return result(error != 0 || waits_for_storage(place) ? error : services().files().remove(place));
}

uint64_t HostCall::k32_fs_stat() {
    if (!memory.holds(a[2], sizeof(uint32_t))) {
        return result(K32_ERR_FAULT);
    }
    std::string place;
    const int32_t error = any_path(a[0], a[1], place);
    if (error != 0 || waits_for_storage(place)) {
        return result(error);
    }
    uint32_t size = 0;
    const int32_t kind = services().files().stat(place, size);
    if (kind > 0) {
        write_u32(a[2], size);
    }
    return result(kind);
}

uint64_t HostCall::k32_fs_rename() {
    std::string from;
    std::string to;
    int32_t error = any_path(a[0], a[1], from);
    error = error != 0 ? error : any_path(a[2], a[3], to);
    if (error != 0 || waits_for_storage(from, to)) {
        return result(error);
    }
    return result(services().files().rename(from, to, file_path_bytes - a[3]));
}

uint64_t HostCall::k32_fs_mkdir() {
    std::string place;
    const int32_t error = any_path(a[0], a[1], place);
    return result(error != 0 || waits_for_storage(place) ? error : services().files().make_directory(place));
}

uint64_t HostCall::k32_fs_unlink() {
    std::string place;
    const int32_t error = any_path(a[0], a[1], place);
    return result(error != 0 || waits_for_storage(place) ? error : services().files().unlink(place));
}

uint64_t HostCall::k32_fs_list_after() {
    if (!memory.holds(a[2], a[3]) || !memory.holds(a[4], a[5])) {
        return result(K32_ERR_FAULT);
    }
    if (a[3] > file_piece_bytes) {
        return result(K32_ERR_NAMETOOLONG);
    }
    std::string place;
    std::vector<std::string> names;
    int32_t error = any_path(a[0], a[1], place);
    if (error != 0 || waits_for_storage(place) || (error = services().files().list(place, names)) != 0) {
        return result(error);
    }
    // Before any output, which may overwrite the name.
    auto next = std::upper_bound(names.begin(), names.end(), text(a[2], a[3]));
    const uint32_t capacity = std::min(a[5], file_piece_bytes);
    uint32_t length = 0;
    for (; next != names.end() && length + next->size() < capacity; ++next) {
        write(a[4] + length, as_bytes(std::string_view(next->c_str(), next->size() + 1)));
        length += uint32_t(next->size()) + 1;
    }
    return length == 0 && next != names.end() ? result(K32_ERR_TOOBIG) : length;
}

uint64_t HostCall::k32_fs_space() {
    if (!memory.holds(a[2], sizeof(VolumeSpace))) {
        return result(K32_ERR_FAULT);
    }
    std::string place;
    VolumeSpace space;
    int32_t error = any_path(a[0], a[1], place);
    if (error != 0 || waits_for_storage(place) || (error = services().files().space(place, space)) != 0) {
        return result(error);
    }
    space.store(memory.bytes + a[2]);
    return 0;
}

} // namespace kube32::wasm
