// k32_fs_* below mounts on the card, and k32_blob_*.
#include "pod_storage.hpp"

#include "layout.hpp"

#include "kube32/formats/strings.hpp"

namespace kube32::kubelet {

using namespace abi;
using Function = wasm::AbiFunctionId;

namespace {

constexpr uint32_t changing_flags = K32_FS_O_WRONLY | K32_FS_O_RDWR | K32_FS_O_CREAT;

// Asking a microSD card for its free space takes a job, so it is done at a file's start and at this interval.
constexpr uint32_t card_check_bytes = 32768;

} // namespace

std::string PodStorage::card_path(const Place &place) {
    return place.mount->directory + (place.path.empty() ? "" : "/") + place.path;
}

// From a result of Card::size.
wasm::FileKind PodStorage::kind_of(int32_t size) {
    if (size >= 0) {
        return wasm::FileKind::file;
    }
    return size == K32_ERR_ISDIR ? wasm::FileKind::directory : wasm::FileKind::none;
}

PodStorage::PodStorage(async::Loop &loop, hardware::Card &card, std::string_view image,
                       std::string blob_names)
    : loop_(loop), card_(card), bundle_(storage::bundle_name(image)), blob_names_(std::move(blob_names)) {
    for (char &c : blob_names_) {
        c = c == ',' || uint8_t(c) < ' ' ? ' ' : c;
    }
}

PodStorage::~PodStorage() {
    for (const std::string &path : written_) {
        card_.close(path);
    }
}

std::optional<async::Task<int32_t>> PodStorage::start(const wasm::DeviceCall &call, std::string_view path,
                                                      std::string_view target, wasm::PodHost &host) {
    wasm::FileTable &files = host.services().files();
    if (call.function == Function::k32_resp_asset) {
        return respond_with_asset(host, std::string(path), call.arguments[2] == 0 ? 200 : call.arguments[2]);
    }
    Place place;
    if (!path.empty()) {
        place = files.resolve(path);
        if (place.mount == nullptr || place.mount->volume != nullptr) {
            return std::nullopt;
        }
    }
    switch (call.function) {
    case Function::k32_fs_open:
        return open(files, std::string(path), call.arguments[2]);
    case Function::k32_fs_list:
    case Function::k32_fs_list_after:
        return list(card_path(place), call);
    case Function::k32_fs_stat:
    case Function::k32_fs_space:
        return inspect(std::move(place), call);
    case Function::k32_fs_remove:
    case Function::k32_fs_unlink:
        return remove(files, std::move(place), call.function == Function::k32_fs_unlink);
    case Function::k32_fs_mkdir:
        return make_directory(std::move(place));
    case Function::k32_fs_rename:
        return rename(files, std::move(place), files.resolve(target), file_path_bytes - call.arguments[3]);
    case Function::k32_fs_read:
    case Function::k32_fs_write:
    case Function::k32_fs_seek:
    case Function::k32_fs_size:
    case Function::k32_fs_close:
        if (const auto *file = files.find(call.arguments[0]);
            file == nullptr || file->mount->volume != nullptr) {
            return std::nullopt;
        }
        return use_descriptor(host.services(), call);
    case Function::k32_blob_open:
        return open_blob(call);
    default:
        return use_blob(call);
    }
}

async::Task<int32_t> PodStorage::open(wasm::FileTable &files, std::string path, uint32_t flags) {
    if (const int32_t error = files.check_open(path, flags)) {
        co_return error;
    }
    const wasm::FileTable::Place place = files.resolve(path);
    std::string stored = card_path(place);
    const int32_t size = co_await card_.size(stored);
    if (size < 0 && size != K32_ERR_ISDIR && size != K32_ERR_NOENT) {
        co_return size;
    }
    int32_t error = files.check_access(*place.mount, kind_of(size), flags);
    if (error == 0 && flags & K32_FS_O_TRUNC && !(flags & (K32_FS_O_WRONLY | K32_FS_O_RDWR))) {
        error = K32_ERR_INVAL;
    }
    if (error == 0 && (size < 0 || flags & K32_FS_O_TRUNC)) {
        error = co_await card_.create(stored);
    }
    if (error == 0 && flags & changing_flags) {
        written_.push_back(stored);
    }
    co_return error != 0 ? error
                         : files.add({nullptr, std::move(path), place.mount, std::move(stored), flags, 0});
}

async::Task<int32_t> PodStorage::use_descriptor(wasm::PodServices &services, wasm::DeviceCall call) {
    const uint32_t *a = call.arguments;
    wasm::FileTable &files = services.files();
    wasm::FileTable::Open &file = *files.find(a[0]);
    int32_t result = 0;
    if (call.function == Function::k32_fs_close) {
        co_return close(files, a[0]);
    }
    if (call.function == Function::k32_fs_size || call.function == Function::k32_fs_seek) {
        const bool seeks = call.function == Function::k32_fs_seek;
        if (file.is_removed) {
            co_return K32_ERR_NOENT;
        }
        if (!seeks || a[2] == K32_SEEK_END) {
            result = co_await card_.size(file.place);
        }
        co_return seeks &&result >= 0 ? file.seek(int32_t(a[1]), a[2], uint32_t(result)) : result;
    }
    const MutableBytes buffer(call.memory.bytes + a[1], std::min(a[2], file_piece_bytes));
    const bool reads = call.function == Function::k32_fs_read;
    if ((file.flags & (K32_FS_O_WRONLY | K32_FS_O_RDWR)) == (reads ? K32_FS_O_WRONLY : K32_FS_O_RDONLY)) {
        co_return K32_ERR_BADF;
    }
    if (file.is_removed) {
        co_return K32_ERR_NOENT;
    }
    if (reads) {
        result = co_await read(file.place, file.position, buffer);
        file.position += result > 0 ? uint32_t(result) : 0;
    } else if (buffer.empty()) {
        result = card_.sync(file.place);
    } else {
        result = co_await card_.write(file.place, file.flags & K32_FS_O_APPEND ? card_.at_end : file.position,
                                      buffer);
        if (result > 0) {
            file.position = uint32_t(std::exchange(result, int32_t(buffer.size())));
            const bool is_due = card_.is_flash() || file.position % card_check_bytes <= buffer.size();
            wasm::VolumeSpace space;
            if (is_due && card_.knows_space() && !file.mount->is_reported_full) {
                const int32_t error = co_await card_.space(space);
                if (error == 0 && space.is_nearly_full()) {
                    services.note_nearly_full(*file.mount);
                }
            }
        }
    }
    co_return result;
}

int32_t PodStorage::close(wasm::FileTable &files, uint32_t descriptor) {
    const wasm::FileTable::Open &file = *files.find(descriptor);
    const auto written = std::find(written_.begin(), written_.end(), file.place);
    int32_t error = 0;
    if (written != written_.end() && file.flags & changing_flags && !file.is_removed) {
        error = card_.close(file.place);
        written_.erase(written);
    }
    files.close(descriptor);
    return error;
}

async::Task<int32_t> PodStorage::read(const std::string &path, uint32_t at, MutableBytes into) {
    uint32_t done = 0;
    std::string piece;
    for (int32_t got = card_.piece_bytes; got == card_.piece_bytes && done < into.size();
         done += uint32_t(got)) {
        got = co_await card_.read(path, at + done, into.size() - done, piece);
        if (got < 0) {
            co_return got;
        }
        std::copy(piece.begin(), piece.end(), into.data() + done);
    }
    co_return int32_t(done);
}

async::Task<int32_t> PodStorage::open_blob(wasm::DeviceCall call) {
    const uint32_t pointer = call.arguments[0], length = call.arguments[1];
    if (!card_.is_mounted()) {
        co_return K32_ERR_NODEV;
    }
    if (length == 0 || length > K32_BLOB_NAME_MAX) {
        co_return length == 0 ? K32_ERR_INVAL : K32_ERR_NAMETOOLONG;
    }
    if (!call.memory.holds(pointer, length)) {
        co_return K32_ERR_FAULT;
    }
    const std::string_view name = as_text({call.memory.bytes + pointer, length});
    if (!storage::is_plain_path(name) || contains(name, "/")) {
        co_return K32_ERR_INVAL;
    }
    if (!WordList(blob_names_.c_str()).has(name)) {
        co_return K32_ERR_PERM;
    }
    const auto free = std::find(blobs_.begin(), blobs_.end(), "");
    if (free == blobs_.end()) {
        co_return K32_ERR_MFILE;
    }
    std::string path = std::string("kube32/blobs/").append(name);
    const int32_t size = co_await card_.size(path);
    if (size < 0) {
        co_return size == K32_ERR_NOENT ? K32_ERR_NOENT : K32_ERR_IO;
    }
    *free = std::move(path);
    co_return int32_t(free - blobs_.begin());
}

async::Task<int32_t> PodStorage::use_blob(wasm::DeviceCall call) {
    const uint32_t *a = call.arguments;
    if (a[0] >= blobs_.size() || blobs_[a[0]].empty()) {
        co_return K32_ERR_BADF;
    }
    std::string &path = blobs_[a[0]];
    int32_t result = 0; // no blob is mapped
    if (call.function == Function::k32_blob_close) {
        path.clear();
    } else if (call.function == Function::k32_blob_size) {
        result = co_await card_.size(path);
    } else if (call.function == Function::k32_blob_read) {
        if (!call.memory.holds(a[2], a[3])) {
            co_return K32_ERR_FAULT;
        }
        result = co_await read(path, a[1], MutableBytes(call.memory.bytes + a[2], a[3]));
    }
    co_return result;
}

} // namespace kube32::kubelet
