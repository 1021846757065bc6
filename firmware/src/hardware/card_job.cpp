// The card's operations, with the POSIX calls that behave alike on Linux and on ESP-IDF's FAT.
#include "card_job.hpp"

#include "kube32/generated/abi.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace kube32::hardware {

namespace {

// The zeros that one job writes into a gap, so that other jobs get their turn.
constexpr off_t gap_step_bytes = 16384;
// Ends the name of what a rename has set aside.
constexpr std::string_view aside_suffix = "~new";

int32_t card_error() {
    switch (errno) {
    case ENOENT:
    case ENOTDIR:
        return abi::K32_ERR_NOENT;
    case EEXIST:
    case ENOTEMPTY:
        return abi::K32_ERR_EXIST;
    case EISDIR:
        return abi::K32_ERR_ISDIR;
    case EACCES:
    case EROFS:
        return abi::K32_ERR_PERM;
    case EINVAL:
        return abi::K32_ERR_INVAL;
    case ENOSPC:
        return abi::K32_ERR_NOSPC;
    case ENOMEM:
        return abi::K32_ERR_NOMEM;
    default:
        return abi::K32_ERR_IO;
    }
}

// FAT reports a new name for which it has no space as EACCES.
int32_t creation_error() {
    return errno == EACCES ? int32_t(abi::K32_ERR_NOSPC) : card_error();
}

bool is_on_card(const std::string &path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0;
}

int32_t write_whole(int file, const void *data, size_t bytes) {
    errno = ENOSPC; // for a short write
    return ::write(file, data, bytes) == ssize_t(bytes) ? 0 : card_error();
}

} // namespace

CardJob::CardJob(SlotCard &card, Operation operation, std::string_view relative_path)
    : card_(card), operation_(operation), is_pinned_(card.is_pinned_) {
    path = locate(relative_path);
    replacement_ = std::string(path).append(aside_suffix);
}

void CardJob::set_source(std::string_view relative_path) {
    other = locate(relative_path);
    data = std::string(other).append(aside_suffix);
}

// The absolute path. A name that FAT refuses keeps the job from running.
std::string CardJob::locate(std::string_view relative_path) {
    std::string found = card_.absolute(relative_path);
    // FAT takes a backslash for a separator.
    if (relative_path.find('\\') != relative_path.npos || !card_.slot_.apply_fat_names(found)) {
        result = abi::K32_ERR_INVAL;
    }
    return found;
}

void CardJob::work() {
    if (operation_ != &CardJob::read && operation_ != &CardJob::write) {
        close();
    }
    const bool may_run = card_.open_.state == CardSlot::State::mounted || operation_ == &CardJob::probe;
    result = may_run ? (this->*operation_)() : int32_t(abi::K32_ERR_IO);
    if (may_run && result < 0 && result != abi::K32_ERR_AGAIN) {
        close();
        probe();
        result = card_.open_.state == CardSlot::State::mounted ? result : int32_t(abi::K32_ERR_IO);
    }
    state = card_.open_.state;
    knows_space = state == CardSlot::State::mounted && card_.slot_.knows_space();
}

int32_t CardJob::probe() {
    CardSlot::State &now = card_.open_.state;
    if (now != CardSlot::State::mounted) {
        now = is_pinned_ ? now : card_.slot_.mount();
    } else if (!card_.slot_.responds()) {
        now = CardSlot::State::empty;
        if (!is_pinned_) {
            card_.slot_.unmount();
        }
    }
    return 0;
}

int CardJob::open(int mode) {
    auto &kept = card_.open_;
    if (kept.descriptor < 0 || kept.mode != mode || kept.path != path) {
        close();
        kept.descriptor = ::open(path.c_str(), mode, 0600);
        kept.mode = mode;
        kept.path.swap(path);
    }
    return kept.descriptor;
}

int32_t CardJob::close() {
    const int file = std::exchange(card_.open_.descriptor, -1);
    if (file < 0) {
        return 0;
    }
    const int32_t error = card_.open_.mode == O_RDONLY || fsync(file) == 0 ? 0 : card_error();
    return ::close(file) == 0 ? error : card_error();
}

// Sets errno if it fails. After an interruption, the next mount leaves one of the two names.
bool CardJob::move(const std::string &from, const std::string &to) {
    return card_.slot_.rename(from.c_str(), to.c_str()) == 0;
}

// FAT cannot rename onto a file. This puts back a file that an interrupted rename has set aside.
int32_t CardJob::size() {
    struct stat status{};
    if (stat(path.c_str(), &status) != 0 &&
        (errno != ENOENT || !move(replacement_, path) || stat(path.c_str(), &status) != 0)) {
        return card_error();
    }
    return S_ISDIR(status.st_mode) ? int32_t(abi::K32_ERR_ISDIR)
                                   : int32_t(std::min<uint64_t>(uint64_t(status.st_size), INT32_MAX));
}

int32_t CardJob::read() {
    const int file = open(O_RDONLY);
    const ssize_t got =
        file < 0 || lseek(file, off_t(at), SEEK_SET) < 0 ? -1 : ::read(file, data.data(), data.size());
    return got < 0 ? card_error() : int32_t(got);
}

// FAT leaves whatever was on the card in a gap, so it is written. K32_ERR_AGAIN while some of it is left.
int32_t CardJob::write() {
    static constexpr char zeros[512] = {};
    const int file = open(O_WRONLY);
    const off_t size_before = file < 0 ? -1 : lseek(file, 0, SEEK_END);
    if (size_before < 0) {
        return card_error();
    }
    const off_t start = at == Card::at_end ? size_before : off_t(at);
    int32_t error = uint64_t(start) + data.size() > INT32_MAX ? int32_t(abi::K32_ERR_NOSPC) : 0;
    for (off_t end = size_before; end < start && error == 0;) {
        const off_t bytes = std::min<off_t>(start - end, sizeof zeros);
        error = end - size_before < gap_step_bytes ? write_whole(file, zeros, size_t(bytes))
                                                   : int32_t(abi::K32_ERR_AGAIN);
        end += bytes;
    }
    if (error == 0) {
        error = lseek(file, start, SEEK_SET) < 0 ? card_error() : write_whole(file, data.data(), data.size());
    }
    if (error == abi::K32_ERR_NOSPC && ftruncate(file, size_before) != 0) {
        error = card_error();
    }
    if (error == 0 && is_durable) {
        error = close();
    }
    return error != 0 ? error : int32_t(start + off_t(data.size()));
}

int32_t CardJob::create() {
    const bool is_new = size() == abi::K32_ERR_NOENT;
    if (open(O_WRONLY | O_CREAT | O_TRUNC) < 0) {
        return is_new ? creation_error() : card_error();
    }
    path.swap(card_.open_.path); // `open` has taken it
    return close();
}

int32_t CardJob::restore() {
    const int32_t error = create();
    return error != 0 ? error : write();
}

int32_t CardJob::make_directory() {
    for (size_t end = std::strlen(card_.slot_.root()); end < path.size();) {
        end = std::min(path.find('/', end + 1), path.size());
        const char cut = std::exchange(path[end], '\0');
        const bool exists = mkdir(path.c_str(), 0700) == 0 || errno == EEXIST;
        path[end] = cut;
        if (!exists) {
            return creation_error();
        }
    }
    const int32_t found = size();
    return found == abi::K32_ERR_ISDIR ? 0 : found < 0 ? found : int32_t(abi::K32_ERR_EXIST);
}

int32_t CardJob::remove() {
    if (size() != abi::K32_ERR_ISDIR) {
        unlink(replacement_.c_str());
        return unlink(path.c_str()) == 0 ? 0 : card_error();
    }
    // FAT reports a directory that is not empty as EACCES.
    return rmdir(path.c_str()) == 0 ? 0 : errno == EACCES ? int32_t(abi::K32_ERR_EXIST) : card_error();
}

int32_t CardJob::rename() {
    struct stat source{};
    if (stat(other.c_str(), &source) != 0) {
        return card_error();
    }
    return S_ISDIR(source.st_mode) ? rename_directory() : rename_file();
}

// The target is set aside until the source has its name, so an interruption leaves the old or the new state.
int32_t CardJob::rename_file() {
    const bool replaces = size() >= 0;
    if (strcasecmp(other.c_str(), replacement_.c_str()) == 0) { // `size` renames such a source
        const bool is_waiting = is_on_card(other);
        return is_waiting && unlink(path.c_str()) != 0 ? card_error() : std::min<int32_t>(size(), 0);
    }
    if (replaces) {
        unlink(replacement_.c_str());
        if (!move(path, replacement_)) {
            return creation_error();
        }
    }
    if (move(other, path)) {
        unlink(replacement_.c_str());
        if (strcasecmp(data.c_str(), path.c_str()) != 0) {
            unlink(data.c_str()); // a leftover would take the place of the source
        }
        return 0;
    }
    const int32_t error = creation_error();
    const bool is_back = size() >= 0;
    const bool is_same_file = is_back && error == abi::K32_ERR_NOENT; // in another spelling
    return is_same_file ? 0 : error;
}

// The source is set aside first, or FAT would move it into itself if the target spells it differently.
int32_t CardJob::rename_directory() {
    if (!move(other, data)) {
        return creation_error();
    }
    int32_t error = is_on_card(path) ? remove() : 0;
    if (error == 0 && !move(data, path)) {
        error = creation_error();
    }
    if (error != 0) {
        move(data, other);
    }
    return error;
}

int32_t CardJob::measure() {
    return card_.slot_.measure(space) ? 0 : int32_t(abi::K32_ERR_IO);
}

// Sorts by insertion within `data`, dropping the last names when it is full.
int32_t CardJob::list() {
    DIR *directory = opendir(path.c_str());
    if (directory == nullptr) {
        return card_error();
    }
    const size_t most = data.size();
    bool is_cut = false;
    data.clear();
    char line[258];
    while (const dirent *entry = (errno = 0, readdir(directory))) {
        size_t length = std::string_view(entry->d_name).copy(line, sizeof line - 2);
        if (std::string_view(line, length).ends_with(aside_suffix) && length > aside_suffix.size()) {
            length -= aside_suffix.size(); // `size` puts it back
        }
        if (std::string_view("..").starts_with({line, length})) {
            continue;
        }
        std::replace(line, line + length, '\n', '\0');
        line[length] = mark;
        length += entry->d_type == DT_DIR;
        line[length] = '\n';
        const std::string_view name(line, length);
        size_t place = 0;
        for (size_t end;
             (end = data.find('\n', place)) != data.npos && data.compare(place, end - place, name) < 0;) {
            place = end + 1;
        }
        const bool is_listed = data.compare(place, length + 1, line, length + 1) == 0;
        if (name <= other || is_listed || (is_cut && place == data.size())) {
            continue;
        }
        is_cut |= data.size() + length >= most;
        while (data.size() + length >= most && data.size() > place) {
            data.resize(data.rfind('\n', data.size() - 2) + 1);
        }
        if (data.size() + length < most) {
            data.insert(place, line, length + 1);
        }
    }
    const int32_t outcome = errno != 0 ? card_error() : int32_t(data.size());
    closedir(directory);
    // ESP-IDF answers the next stat() of the last name from a cache, even after a write. This clears it.
    struct stat unused;
    stat(path.c_str(), &unused);
    return outcome;
}

} // namespace kube32::hardware
