// Lists and deletes directories of the node's storage.
#include "kube32/generated/abi.hpp"
#include "kube32/hardware/card.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

constexpr size_t listing_bytes = 1024;
// Sorts before the characters of a name.
constexpr char directory_mark = '\x01';

} // namespace

// Without recursion: it descends into a directory that is not empty, and returns to its parent afterwards.
async::Task<int32_t> Card::remove_all(std::string path) {
    for (const size_t top = path.size();;) {
        const int32_t error = co_await remove(path);
        if (error == abi::K32_ERR_EXIST) {
            CardListing inside(*this, path);
            const bool has_entry = co_await inside.next();
            if (!has_entry) {
                co_return abi::K32_ERR_IO;
            }
            path.append("/").append(inside.name);
        } else if (path.size() == top) {
            co_return error == abi::K32_ERR_NOENT ? 0 : error;
        } else if (error != 0) {
            co_return error;
        } else {
            path.resize(path.rfind('/'));
        }
    }
}

// Without recursion: after a directory, it lists the parent again from that name on.
async::Task<int32_t> Card::check_paths(std::string path, size_t most_bytes) {
    const size_t top = path.size();
    for (std::string checked;;) {
        CardListing inside(*this, path);
        if (!checked.empty()) {
            inside.skip_to(checked);
        }
        bool has_entry = false;
        do {
            has_entry = co_await inside.next();
            if (has_entry && path.size() + 1 + inside.name.size() > most_bytes) {
                co_return abi::K32_ERR_NAMETOOLONG;
            }
        } while (has_entry && !inside.is_directory);
        if (has_entry) {
            path.append("/").append(inside.name);
            checked.clear();
        } else if (inside.error != 0 || path.size() == top) {
            co_return inside.error;
        } else {
            checked = path.substr(path.rfind('/') + 1);
            path.resize(path.rfind('/'));
        }
    }
}

void CardListing::skip_to(std::string_view directory) {
    last_.assign(directory).push_back(directory_mark);
    std::replace(last_.begin(), last_.end(), '\n', '\0');
}

async::Task<bool> CardListing::next() {
    if (lines_.empty()) {
        const int32_t bytes = co_await card_.list(path_, last_, directory_mark, listing_bytes, lines_);
        if (bytes <= 0) {
            error = bytes;
            co_return false;
        }
    }
    last_ = lines_.substr(0, lines_.find('\n'));
    lines_.erase(0, last_.size() + 1);
    is_directory = last_.ends_with(directory_mark);
    name = last_.substr(0, last_.size() - is_directory);
    std::replace(name.begin(), name.end(), '\0', '\n');
    co_return true;
}

} // namespace kube32::hardware
