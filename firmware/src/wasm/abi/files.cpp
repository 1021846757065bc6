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

} // namespace

// Where a path leads below the mounts: 0, or an error. With `root` an empty one is the claim itself.
int32_t HostCall::path(uint32_t pointer, uint32_t length, bool root, std::string &found) const {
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
    if (!shown.empty() && shown[0] == '/') {
        found = shown;
        return 0;
    }
    const std::string *claim = host.services_.files().claim();
    if (claim == nullptr) {
        return K32_ERR_PERM;
    }
    found = *claim;
    if (root && shown.empty()) {
        return 0;
    }
    for (size_t at = 0, end = 0; end != std::string_view::npos; at = end + 1) {
        end = shown.find('/', at);
        if (!is_plain(shown.substr(at, end == std::string_view::npos ? end : end - at))) {
            return K32_ERR_INVAL;
        }
    }
    found += '/';
    found += shown;
    return 0;
}

uint64_t HostCall::k32_fs_open() {
    std::string place;
    const int32_t error = path(a[0], a[1], false, place);
    return result(error != 0 || waits_for_storage(place) ? error : services().files().open(place, a[2]));
}

uint64_t HostCall::k32_fs_read() {
    const uint32_t length = std::min(a[2], file_piece_bytes);
    return result(memory.holds(a[1], length) && !waits_for_storage()
                      ? services().files().read(a[0], room(a[1], length))
                      : int32_t(K32_ERR_FAULT));
}

uint64_t HostCall::k32_fs_write() {
    const uint32_t length = std::min(a[2], file_piece_bytes);
    return result(memory.holds(a[1], length) && !waits_for_storage()
                      ? services().files().write(a[0], bytes(a[1], length))
                      : int32_t(K32_ERR_FAULT));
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

} // namespace kube32::wasm
