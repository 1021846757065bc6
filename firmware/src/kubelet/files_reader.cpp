// An entry of FILES is: u8 kind, u16 path length, path, u32 content length, content.
#include "files_reader.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr size_t path_offset = 3;

Error refuse_path(std::string_view section, std::string_view path) {
    return Error::of(ErrorKind::refused, text::refusals::file_path, section, path.substr(0, 200));
}

} // namespace

Error split_path(std::string_view section, std::string_view path, std::string &volume, std::string &below) {
    const size_t slash = std::min(path.find('/'), path.size());
    volume = path.substr(0, slash);
    below = path.substr(std::min(slash + 1, path.size()));
    const std::string closed = "/" + below + "/";
    const auto has = [&closed](std::string_view part) { return closed.find(part) != closed.npos; };
    const bool is_bad =
        volume.empty() || has("//") || has("/./") || has("/../") || path.find('\0') != path.npos;
    return is_bad ? refuse_path(section, path) : Error();
}

FilesReader::~FilesReader() {
    if (length_) {
        clear();
    }
}

void FilesReader::clear() {
    for (const auto &[name, volume] : volumes_) {
        volume->clear();
    }
    header_.clear();
    left_ = 0;
}

void FilesReader::begin(uint32_t length) {
    clear();
    length_ = length;
}

size_t FilesReader::header_bytes() const {
    return header_.size() < path_offset
               ? path_offset
               : entry_overhead_bytes + load_le<uint16_t>(as_bytes(header_).data() + 1);
}

Error FilesReader::read(Bytes piece) {
    std::string_view rest = as_text(piece);
    while (!rest.empty()) {
        const std::string_view taken = rest.substr(0, left_ != 0 ? left_ : header_bytes() - header_.size());
        rest.remove_prefix(taken.size());
        if (left_ != 0) {
            left_ -= taken.size();
            if (file_ != nullptr) {
                file_->append(taken);
            }
            continue;
        }
        header_ += taken;
        if (header_.size() == header_bytes()) {
            if (Error error = begin_entry()) {
                return error;
            }
            header_.clear();
        }
    }
    return {};
}

Error FilesReader::begin_entry() {
    const std::string_view path =
        std::string_view(header_).substr(path_offset, header_.size() - entry_overhead_bytes);
    left_ = load_le<uint32_t>(as_bytes(header_).data() + path_offset + path.size());
    file_ = nullptr;
    std::string name;
    std::string below;
    if (Error error = split_path("FILES", path, name, below)) {
        return error;
    }
    const auto found = volumes_.find(name);
    if (found == volumes_.end()) {
        return refuse_path("FILES", path);
    }
    wasm::MemoryVolume &volume = *found->second;
    if (const uint64_t size = volume.bytes() + left_; size > limits::pod_empty_dir_bytes) {
        return Error::of(ErrorKind::refused, text::refusals::file_room, size, "bytes", name,
                         static_cast<unsigned long long>(limits::pod_empty_dir_bytes))
            .with_cause(ErrorCause::node_limit);
    }
    for (size_t end = below.find('/'); end != below.npos; end = below.find('/', end + 1)) {
        if (volume.look(std::string_view(below).substr(0, end)) == wasm::FileKind::file) {
            return refuse_path("FILES", path);
        }
    }
    if (uint8_t(header_[0]) == names::k32s_folder) {
        volume.put(below + "/", "");
        return {};
    }
    if (volume.look(below) != wasm::FileKind::none) {
        return refuse_path("FILES", path);
    }
    file_ = volume.put_empty(below, left_);
    return file_ != nullptr ? Error() : Error(ErrorKind::memory, "no memory left for the pod's files");
}

Error FilesReader::finish() {
    if (left_ != 0 || !header_.empty()) {
        return Error::of(ErrorKind::refused, text::refusals::section_length, "FILES", *length_);
    }
    length_.reset();
    return {};
}

} // namespace kube32::kubelet
