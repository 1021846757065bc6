#include "image_data.hpp"

#include "kube32/generated/messages_image_data.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <array>

namespace kube32::node {

namespace {

// Passes the slot's data to `take` in pieces, and stops at the first error.
template <class Take> Error each_data_piece(DataSlot &slot, size_t bytes, Take take) {
    std::array<uint8_t, 1024> buffer;
    Error error;
    for (size_t at = 0; !error && at < bytes; at += buffer.size()) {
        const MutableBytes piece(buffer.data(), std::min(bytes - at, buffer.size()));
        error = slot.read_data(at, piece);
        if (!error) {
            error = take(piece);
        }
    }
    return error;
}

} // namespace

ImageData::ImageData(DataSlot &slot, std::string_view sha256, size_t bytes, const std::string &folder)
    : slot_(slot), sha256_(sha256), bytes_(bytes), own_path_(folder + "/image-data"),
      module_path_(std::string(folder).append("/modules/").append(sha256).append(".wasm")) {}

bool ImageData::has_digest(Sha256 &hash) {
    const std::optional<Digest> digest = hash.finish();
    has_check_failed_ |= !digest;
    return digest && hex(*digest) == sha256_;
}

// The digest is checked at the first use, so that it does not delay the outputs after a power cut.
bool ImageData::is_in_slot() {
    if (!is_slot_verified_) {
        Sha256 hash;
        const Error error = each_data_piece(slot_, bytes_, [&hash](Bytes piece) {
            hash.update(piece);
            return Error();
        });
        has_check_failed_ |= bool(error);
        is_slot_verified_ = has_digest(hash);
    }
    return is_slot_verified_;
}

bool ImageData::is_in_file() {
    for (const std::string *path : {&own_path_, &module_path_}) {
        if (file_.content().empty()) {
            platform::KeptFile file(*path);
            Sha256 hash;
            hash.update(file.content());
            if (has_digest(hash)) {
                file_ = std::move(file);
            }
        }
    }
    return !file_.content().empty();
}

ImageData::Place ImageData::place() {
    if (file_.content().empty() && is_in_slot()) {
        return Place::slot;
    }
    return is_in_file() ? Place::file : Place::missing;
}

bool ImageData::read(size_t offset, MutableBytes into) {
    const Place found = place();
    if (found == Place::file) {
        std::ranges::copy(file_.content().subspan(offset, into.size()), into.data());
        return true;
    }
    return found == Place::slot && !slot_.read_data(offset, into);
}

size_t ImageData::bytes_to_vacate() {
    const bool has_file = platform::exists(module_path_) || platform::exists(own_path_);
    return !has_file && place() == Place::slot ? bytes_ : 0;
}

Error ImageData::copy_to_file() {
    platform::remove_file(own_path_); // it can only hold the data of another image
    platform::NewFile file(own_path_ + ".part", bytes_);
    Error error = each_data_piece(slot_, bytes_, [&file](Bytes piece) { return file.write(piece); });
    if (!error) {
        error = file.keep(own_path_);
    }
    has_check_failed_ |= !error && !is_in_file();
    return error;
}

Error ImageData::vacate_slot() {
    is_settled_ = false;
    returned_bytes_ = 0;
    has_check_failed_ = false;
    if (!is_in_file() && is_in_slot()) {
        if (Error error = copy_to_file()) {
            return error;
        }
    }
    if (has_check_failed_) {
        return Error::of(ErrorKind::io, text::image_data::not_copied);
    }
    is_slot_verified_ = false;
    return {};
}

Error ImageData::receive(size_t offset, Bytes piece) {
    if (offset + piece.size() > bytes_) {
        return Error::of(ErrorKind::refused, text::image_data::too_long);
    }
    returned_bytes_ = 0;
    const bool is_there = offset == 0 ? is_in_slot() : is_slot_verified_;
    return is_there ? Error() : slot_.write_data(offset, piece);
}

bool ImageData::return_to_slot() {
    if (is_settled_) {
        return false;
    }
    has_check_failed_ = false;
    const bool has_file = is_in_file();
    if (has_file && returned_bytes_ < bytes_ && (returned_bytes_ != 0 || !is_in_slot())) {
        const size_t size = std::min(bytes_ - returned_bytes_, DataSlot::sector_bytes);
        const Error error = slot_.write_data(returned_bytes_, file_.content().subspan(returned_bytes_, size));
        returned_bytes_ = error ? bytes_ : returned_bytes_ + size;
        return true;
    }
    // If the slot is faulty, the file stays in use until the next boot tries again.
    const bool needs_file = has_file ? !is_in_slot() : has_check_failed_;
    is_settled_ = !has_check_failed_;
    if (!needs_file) {
        file_ = {};
        platform::remove_file(own_path_);
    }
    return false;
}

} // namespace kube32::node
