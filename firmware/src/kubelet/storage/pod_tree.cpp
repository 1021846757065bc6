// The k32_fs_* functions on names below mounts on the card: listings, stat, rename and directories.
#include "pod_storage.hpp"

#include <algorithm>

namespace kube32::kubelet {

using namespace abi;

namespace {

// Holds the line of any name.
constexpr uint32_t longest_line_bytes = 258;

bool is_card_failure(int32_t size) {
    return size < 0 && size != K32_ERR_ISDIR && size != K32_ERR_NOENT;
}

// Converts between the lines of Card::list and names that end with a NUL.
void swap_terminators(std::string &text) {
    for (char &c : text) {
        if (c == '\0' || c == '\n') {
            c = c == '\0' ? '\n' : '\0';
        }
    }
}

// k32_fs_list cannot show a name with a line break.
void drop_broken_lines(std::string &lines) {
    for (size_t at = lines.find('\0'); at != std::string::npos; at = lines.find('\0')) {
        const size_t start = lines.rfind('\n', at) + 1;
        lines.erase(start, lines.find('\n', at) + 1 - start);
    }
}

} // namespace

async::Task<int32_t> PodStorage::inspect(Place place, wasm::DeviceCall call) {
    if (call.function == wasm::AbiFunctionId::k32_fs_space) {
        wasm::VolumeSpace space;
        const int32_t error = co_await card_.space(space);
        if (error == 0) {
            space.store(call.memory.bytes + call.arguments[2]);
        }
        co_return error;
    }
    const std::string path = card_path(place);
    const int32_t size = co_await card_.size(path);
    if (kind_of(size) == wasm::FileKind::none) {
        co_return size;
    }
    store_le<uint32_t>(call.memory.bytes + call.arguments[2], uint32_t(std::max<int32_t>(size, 0)));
    co_return size < 0 ? K32_FS_DIRECTORY : K32_FS_FILE;
}

async::Task<int32_t> PodStorage::list(std::string path, wasm::DeviceCall call) {
    const bool continues = call.function == wasm::AbiFunctionId::k32_fs_list_after;
    const uint32_t *output = call.arguments + (continues ? 4 : 2);
    const uint32_t capacity = std::min(output[1], file_piece_bytes);
    std::string after;
    if (continues) { // a name's start decides its order
        after =
            as_text({call.memory.bytes + call.arguments[2], std::min(call.arguments[3], longest_line_bytes)});
        swap_terminators(after);
    }
    std::string lines;
    const int32_t bytes =
        co_await card_.list(path, after, '/', std::max(capacity, longest_line_bytes), lines);
    if (bytes <= 0) {
        co_return bytes;
    }
    lines.resize(std::string_view(lines).substr(0, capacity).rfind('\n') + 1);
    if (!continues) {
        drop_broken_lines(lines);
    } else if (lines.empty()) {
        co_return K32_ERR_TOOBIG;
    } else {
        swap_terminators(lines);
    }
    std::copy(lines.begin(), lines.end(), call.memory.bytes + output[0]);
    co_return int32_t(lines.size());
}

async::Task<int32_t> PodStorage::remove(wasm::FileTable &files, Place place, bool may_be_open) {
    if (const int32_t error = wasm::FileTable::check_change(place)) {
        co_return error;
    }
    const std::string path = card_path(place);
    if (!may_be_open && files.is_open(nullptr, path)) {
        co_return K32_ERR_INVAL;
    }
    const int32_t error = co_await card_.remove(path);
    if (error == K32_ERR_EXIST) {
        co_return may_be_open ? K32_ERR_NOTEMPTY : K32_ERR_INVAL;
    }
    if (error == 0) {
        files.note_removal(nullptr, path);
        std::erase(written_, path);
    }
    co_return error;
}

async::Task<int32_t> PodStorage::make_directory(Place place) {
    const std::string path = card_path(place);
    const int32_t size = co_await card_.size(path);
    if (size != K32_ERR_NOENT) {
        co_return is_card_failure(size) ? size : int32_t(K32_ERR_EXIST);
    }
    if (const int32_t error = wasm::FileTable::check_change(place)) {
        co_return error;
    }
    const int32_t parent = co_await card_.size(wasm::parent_path(path));
    if (parent != K32_ERR_ISDIR) {
        co_return is_card_failure(parent) ? parent : int32_t(K32_ERR_NOENT);
    }
    co_return co_await card_.make_directory(path);
}

// The pod can name paths that are `spare_bytes` longer than `to`.
async::Task<int32_t> PodStorage::rename(wasm::FileTable &files, Place from, Place to, size_t spare_bytes) {
    if (const int32_t error = wasm::FileTable::check_rename(from, to)) {
        co_return error;
    }
    const std::string source = card_path(from);
    const std::string target = card_path(to);
    const int32_t size = co_await card_.size(source);
    if (kind_of(size) == wasm::FileKind::none) {
        co_return size;
    }
    const int32_t parent = co_await card_.size(wasm::parent_path(target));
    if (parent != K32_ERR_ISDIR) {
        co_return is_card_failure(parent) ? parent : int32_t(K32_ERR_NOENT);
    }
    if (wasm::is_within(target, source)) {
        co_return target == source ? 0 : int32_t(K32_ERR_INVAL);
    }
    const int32_t replaced = co_await card_.size(target);
    if (is_card_failure(replaced)) {
        co_return replaced;
    }
    if (const int32_t error = wasm::FileTable::check_replacement(kind_of(size), kind_of(replaced))) {
        co_return error;
    }
    int32_t error = 0;
    if (size == K32_ERR_ISDIR && target.size() > source.size()) {
        error = co_await card_.check_paths(source, source.size() + spare_bytes);
    }
    if (error == 0) {
        error = co_await card_.rename(source, target);
    }
    if (error == 0) {
        files.note_rename(nullptr, source, target);
        std::erase(written_, target);
        for (std::string &path : written_) {
            wasm::follow_rename(path, source, target);
        }
    }
    co_return error == K32_ERR_EXIST ? int32_t(K32_ERR_NOTEMPTY) : error;
}

} // namespace kube32::kubelet
