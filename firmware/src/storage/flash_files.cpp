// Where files lie, and how they change places.
#include "kube32/storage/flash_files.hpp"

#include "kube32/formats/crc32.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/k32l_layout.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace kube32 {

namespace {

constexpr std::string_view prefix = file_key_prefix.substr(0, file_key_prefix.size() - 1);
constexpr size_t sectors_ahead = 16; // erased before they are wanted
// Erasing this many sectors one by one takes longer than erasing their block.
constexpr uint32_t least_sectors_of_block = 4;
constexpr std::string_view modules_prefix = "/modules/";
constexpr size_t small_module_bytes = 32 * 1024;

std::string key_of(std::string_view path) {
    return std::string(prefix) + std::string(path);
}

bool is_cached(std::string_view path) {
    return path.starts_with(cache_folder) && path.substr(cache_folder.size()).starts_with('/');
}

std::string_view without_trailing_slash(std::string_view path) {
    return path.substr(0, path.find_last_not_of('/') + 1);
}

} // namespace

FlashFiles::FlashFiles(FlashLog &log, Flash &space) : FlashFiles(&log, nullptr, space) {}

FlashFiles::FlashFiles(SharedLog &shared, Flash &space) : FlashFiles(nullptr, &shared, space) {}

FlashFiles::FlashFiles(FlashLog *own, SharedLog *shared, Flash &space)
    : own_log_(own), shared_log_(shared), log_(own != nullptr ? *own : shared->log()), space_(space),
      sectors_(space.geometry().sectors, Use::dirty), revision_(log_.next_revision()) {
    for (const Found &file : below("")) {
        const auto record = log_.read(key_of(file.path));
        if (const auto place = record ? place_of(*record) : std::nullopt) {
            mark(*place, is_cached(file.path) ? Use::cached : Use::taken);
        }
    }
}

// Nothing for a short file, and for a place that this flash does not have.
std::optional<FlashFiles::Place> FlashFiles::place_of(std::string_view record) const {
    static_assert(offsetof(Place, first) == k32l::file_place::first_sector &&
                  offsetof(Place, bytes) == k32l::file_place::size &&
                  offsetof(Place, crc) == k32l::file_place::crc && sizeof(Place) == k32l::file_place::bytes);
    if (record.size() != 1 + sizeof(Place) || record[0] != k32l::file_type_place) {
        return std::nullopt;
    }
    const auto place = load_le<Place>(as_bytes(record).data() + 1);
    const bool is_inside = uint64_t(place.first) + sectors_of(place.bytes) <= sectors_.size();
    return is_inside ? std::optional(place) : std::nullopt;
}

uint32_t FlashFiles::sectors_of(uint64_t bytes) const {
    const uint32_t size = space_.geometry().sector_bytes;
    return uint32_t((bytes + size - 1) / size);
}

void FlashFiles::mark(const Place &place, Use use) {
    std::fill_n(sectors_.begin() + place.first, sectors_of(place.bytes), use);
}

Bytes FlashFiles::content(const Place &place) const {
    return space_.image().subspan(size_t(place.first) * space_.geometry().sector_bytes, place.bytes);
}

// --- reading

bool FlashFiles::exists(std::string_view path) const {
    return log_.live_size(key_of(path)) != 0;
}

std::optional<std::vector<uint8_t>> FlashFiles::read(std::string_view path) const {
    const auto record = log_.read(key_of(path));
    if (!record || record->empty()) {
        return std::nullopt;
    }
    if ((*record)[0] == k32l::file_type_content) {
        return std::vector<uint8_t>(record->begin() + 1, record->end());
    }
    const auto place = place_of(*record);
    const Bytes found = place ? content(*place) : Bytes();
    return place && crc32(found) == place->crc
               ? std::optional(std::vector<uint8_t>(found.begin(), found.end()))
               : std::nullopt;
}

Bytes FlashFiles::hold(std::string_view path) {
    const auto record = log_.read(key_of(path));
    const auto place = record ? place_of(*record) : std::nullopt;
    if (!place || crc32(content(*place)) != place->crc) {
        return {};
    }
    const auto held = std::find_if(held_.begin(), held_.end(),
                                   [&](const Held &entry) { return entry.place.first == place->first; });
    if (held == held_.end()) {
        held_.push_back({*place, 1, false, is_cached(path)});
        mark(*place, Use::taken);
    } else {
        held->holders++;
    }
    return content(*place);
}

void FlashFiles::release(Bytes content) {
    const auto held = std::find_if(held_.begin(), held_.end(), [&](const Held &entry) {
        return this->content(entry.place).data() == content.data();
    });
    if (held == held_.end() || --held->holders != 0) {
        return;
    }
    const Held last = *held;
    held_.erase(held);
    if (last.is_gone) {
        free_sectors(last.place);
    } else if (last.is_cached) {
        mark(last.place, Use::cached);
    }
}

void FlashFiles::lend(Bytes content, FileBorrower &borrower) {
    for (Held &held : held_) {
        if (this->content(held.place).data() == content.data() && held.is_cached && held.holders == 1) {
            borrower_ = &borrower;
            mark(held.place, Use::lent);
        }
    }
}

bool FlashFiles::is_here(Bytes content) const {
    const Bytes all = space_.image();
    return content.data() >= all.data() && content.data() < all.data() + all.size();
}

std::vector<FlashFiles::Found> FlashFiles::below(std::string_view folder) const {
    std::vector<Found> found;
    const std::string start = key_of(folder) + "/";
    log_.each([&](const k32l::KeyIndex::Entry &entry) {
        const std::string key = log_.key_of(entry);
        if (key.substr(0, start.size()) != start) {
            return;
        }
        const std::string record = log_.read(key).value_or(std::string(1, k32l::file_type_content));
        const auto place = place_of(record);
        found.push_back({key.substr(prefix.size()), place ? place->bytes : record.size() - 1});
    });
    return found;
}

Bytes FlashFiles::open(std::string_view path) {
    const Bytes held = hold(path);
    const auto content = held.empty() ? read(path) : std::nullopt;
    auto *copy =
        static_cast<uint8_t *>(content && !content->empty() ? std::malloc(content->size()) : nullptr);
    if (copy == nullptr) {
        return held;
    }
    std::copy(content->begin(), content->end(), copy);
    return {copy, content->size()};
}

void FlashFiles::close(Bytes content) {
    if (is_here(content)) {
        release(content);
    } else {
        std::free(const_cast<uint8_t *>(content.data()));
    }
}

// --- folders

std::vector<platform::FolderEntry> FlashFiles::entries(std::string_view folder) const {
    std::vector<platform::FolderEntry> found;
    folder = without_trailing_slash(folder);
    for (const Found &file : below(folder)) {
        const std::string_view rest = std::string_view(file.path).substr(folder.size() + 1);
        const std::string name(rest.substr(0, rest.find('/')));
        const auto known =
            std::find_if(found.begin(), found.end(), [&](const auto &e) { return e.name == name; });
        if (known == found.end()) {
            found.push_back({name, file.bytes});
        } else {
            known->bytes += file.bytes;
        }
    }
    return found;
}

void FlashFiles::remove_folder(std::string_view folder) {
    for (const Found &file : below(without_trailing_slash(folder))) {
        static_cast<void>(remove(file.path));
    }
}

bool FlashFiles::move_folder(std::string_view folder, std::string_view to) {
    folder = without_trailing_slash(folder);
    bool is_moved = true;
    for (const Found &file : below(folder)) {
        is_moved = !move(file.path, std::string(to) + file.path.substr(folder.size())) && is_moved;
    }
    return is_moved;
}

// --- writing

// A file's sectors are free, unless somebody still reads them.
void FlashFiles::free_sectors(const Place &place) {
    for (Held &held : held_) {
        if (held.place.first == place.first) {
            held.is_gone = true;
            return;
        }
    }
    mark(place, Use::dirty);
}

// Whether a file that is being written expects to reach this sector.
bool FlashFiles::is_claimed(uint32_t sector) const {
    return std::ranges::any_of(drafts_, [&](const Draft &draft) {
        return draft.is_growing() && sector - draft.place.first < sectors_of(draft.expected_bytes);
    });
}

// The largest run of sectors whose use comes before `obstacle`. Where a file that is still written would grow
// into it: its second half, or all that this file does not need.
FlashFiles::Gap FlashFiles::largest_gap(Use obstacle, Claims claims) const {
    const bool respects_claims = claims == Claims::respected;
    Gap best;
    for (uint32_t at = 0, length = 0; at < sectors_.size(); at++) {
        const bool is_blocked = sectors_[at] >= obstacle || (respects_claims && is_claimed(at));
        length = is_blocked ? 0 : length + 1;
        if (length > best.sectors) {
            best = {at + 1 - length, length};
        }
    }
    const auto growing = std::find_if(drafts_.begin(), drafts_.end(), [&](const Draft &draft) {
        const bool has_its_space = respects_claims && draft.place.bytes <= draft.expected_bytes;
        return draft.is_growing() && !has_its_space &&
               draft.place.first + sectors_of(draft.place.bytes) == best.first;
    });
    if (growing == drafts_.end()) {
        return best;
    }
    uint32_t left_free = best.sectors / 2;
    // A file in the middle of the free space may leave no gap for a large file of native code.
    if (board::has_native_code && growing->expected_bytes >= growing->place.bytes) {
        const uint32_t remaining = sectors_of(growing->expected_bytes) - sectors_of(growing->place.bytes);
        left_free = std::min(left_free, remaining);
    }
    return {best.first + left_free, best.sectors - left_free};
}

// The smallest run of free sectors that has so many. It has none if there is no such run.
FlashFiles::Gap FlashFiles::smallest_gap(uint32_t needed) const {
    Gap best;
    for (uint32_t at = 0, length = 0; at <= sectors_.size(); at++) {
        const bool is_free = at < sectors_.size() && sectors_[at] < Use::cached && !is_claimed(at);
        if (!is_free && length >= needed && (best.sectors == 0 || length < best.sectors)) {
            best = {at - length, length};
        }
        length = is_free ? length + 1 : 0;
    }
    return best;
}

uint64_t FlashFiles::free_bytes() const {
    return uint64_t(largest_gap(Use::taken).sectors) * space_.geometry().sector_bytes;
}

std::vector<uint64_t> FlashFiles::gaps() const {
    std::vector<uint64_t> found;
    for (size_t at = 0; at < sectors_.size(); at++) {
        if (sectors_[at] >= Use::taken) {
            continue;
        }
        if (at == 0 || sectors_[at - 1] >= Use::taken) {
            found.push_back(0);
        }
        found.back() += space_.geometry().sector_bytes;
    }
    return found;
}

// Beyond the last sector if a lent file fits nowhere, or was displaced.
uint32_t FlashFiles::first_sector_for(const Draft &draft) const {
    const uint32_t needed = sectors_of(draft.expected_bytes);
    const Gap unused = largest_gap(Use::cached);
    const bool fits = needed != 0 && needed <= unused.sectors;
    if (board::has_native_code && draft.is_lent) {
        const Gap gap = fits ? unused : largest_gap(Use::lent);
        const bool has_place = needed <= gap.sectors && !draft.is_displaced;
        return has_place ? gap.first + gap.sectors - needed : uint32_t(sectors_.size());
    }
    if (board::has_native_code && draft.is_packed) {
        if (const Gap gap = smallest_gap(needed); gap.sectors != 0) {
            return gap.first + gap.sectors - needed;
        }
    }
    // A driver's module outlasts the programs before it, so it would later split the free space. It goes to
    // the end of that space, unless it is near the start anyway, or cached or lent files lie at the end.
    if (draft.is_small_module) {
        const Gap unclaimed = largest_gap(Use::cached, Claims::respected);
        const Gap reclaimable = largest_gap(Use::taken);
        const uint32_t end = unclaimed.first + unclaimed.sectors;
        const bool is_near_start = unclaimed.first <= sectors_.size() / 8;
        if (!is_near_start && needed <= unclaimed.sectors && end == reclaimable.first + reclaimable.sectors) {
            return end - needed;
        }
    }
    for (const Use obstacle : {Use::cached, Use::taken}) {
        const Gap unclaimed = largest_gap(obstacle, Claims::respected);
        if (needed != 0 && needed <= unclaimed.sectors) {
            return unclaimed.first;
        }
    }
    // A claim may be an overestimate, so it keeps no file out.
    return fits ? unused.first : largest_gap(Use::taken).first;
}

// Takes a lent sector from its draft or its borrower. It stays lent if the borrower refuses.
void FlashFiles::reclaim(uint32_t sector) {
    for (Draft &draft : drafts_) {
        if (sector - draft.place.first < sectors_of(draft.place.bytes)) {
            mark(std::exchange(draft.place, Place()), Use::dirty);
            draft.is_displaced = true;
            return;
        }
    }
    borrower_->give_back(content({sector, 0}).data());
}

// Deletes the cached file in this sector. Its record goes before any of its sectors is erased.
Error FlashFiles::evict(uint32_t sector) {
    for (const Found &file : below(cache_folder)) {
        const auto record = log_.read(key_of(file.path));
        const auto place = record ? place_of(*record) : std::nullopt;
        if (place && sector - place->first < sectors_of(place->bytes)) {
            return remove(file.path);
        }
    }
    return {};
}

size_t FlashFiles::begin(uint64_t expected_bytes) {
    size_t number = 0;
    while (number < drafts_.size() && drafts_[number].is_open) {
        number++;
    }
    drafts_.resize(std::max(drafts_.size(), number + 1));
    drafts_[number] = Draft();
    drafts_[number].is_open = true;
    drafts_[number].expected_bytes = expected_bytes;
    return number;
}

size_t FlashFiles::begin_lent(uint64_t bytes) {
    const size_t number = begin(bytes);
    drafts_[number].is_lent = true;
    return number;
}

size_t FlashFiles::begin_at(std::string_view place, uint64_t expected_bytes) {
    if (board::has_native_code && place.starts_with(native_code_folder)) {
        return begin_lent(expected_bytes);
    }
    const size_t number = begin(expected_bytes);
    drafts_[number].is_packed = expected_bytes != 0 && place.ends_with(retranslated_ending);
    return number;
}

Error FlashFiles::append(size_t number, Bytes piece) {
    Draft &draft = drafts_[number];
    const size_t most = space_.buffer().size(); // a file that is no longer stays in the log
    while (!piece.empty()) {
        if (draft.rest.size() == most) {
            if (Error error = flush(draft)) {
                return error;
            }
        }
        const Bytes part = piece.first(std::min(piece.size(), most - draft.rest.size()));
        draft.rest += as_text(part);
        piece = piece.subspan(part.size());
    }
    return {};
}

// Whether the block of this sector holds nothing, and the file needs enough of it.
bool FlashFiles::is_block_worth_erasing(const Draft &draft, uint32_t sector) const {
    // A file of unknown size is expected to double.
    const uint32_t end = draft.place.first +
                         sectors_of(draft.expected_bytes != 0 ? draft.expected_bytes : 2 * draft.place.bytes);
    const uint32_t first = sector - sector % Flash::block_sectors;
    uint32_t needed = 0;
    for (uint32_t at = first; at < first + Flash::block_sectors; at++) {
        if (at >= sectors_.size() || sectors_[at] >= Use::cached) {
            return false;
        }
        needed += at >= sector && at < end && sectors_[at] == Use::dirty ? 1 : 0;
    }
    return needed >= least_sectors_of_block;
}

Error FlashFiles::erase_for(const Draft &draft, uint32_t sector) {
    if (!is_block_worth_erasing(draft, sector) || !space_.can_erase_block()) {
        return space_.erase(sector);
    }
    const uint32_t first = sector - sector % Flash::block_sectors;
    Error error = space_.erase_block(first);
    std::fill_n(sectors_.begin() + first, Flash::block_sectors, error ? Use::dirty : Use::erased);
    return error;
}

// Programs what has gathered, through the flash's own buffer: the rest may lie where the flash cannot read.
Error FlashFiles::flush(Draft &draft) {
    Place &place = draft.place;
    const uint32_t size = space_.geometry().sector_bytes;
    if (place.bytes == 0) {
        place.first = first_sector_for(draft);
    }
    const uint32_t sector = place.first + place.bytes / size;
    if (place.bytes % size == 0) {
        if (board::has_native_code && sector < sectors_.size() && sectors_[sector] == Use::lent) {
            reclaim(sector);
        }
        if (sector < sectors_.size() && sectors_[sector] == Use::cached) {
            if (Error error = evict(sector)) {
                return error;
            }
        }
        if (sector >= sectors_.size() || sectors_[sector] >= Use::cached) {
            return Error(ErrorKind::full, "not enough contiguous free flash for this file");
        }
        Error error = sectors_[sector] == Use::erased ? Error() : erase_for(draft, sector);
        if (error) {
            return error;
        }
        sectors_[sector] = draft.is_lent ? Use::lent : Use::taken;
        has_stored_ = true;
    }
    const MutableBytes buffer = space_.buffer().first(draft.rest.size());
    std::copy(draft.rest.begin(), draft.rest.end(), buffer.begin());
    place.crc = crc32(buffer, place.crc);
    Error error = space_.program(uint64_t(place.first) * size + place.bytes, buffer);
    place.bytes += uint32_t(buffer.size());
    draft.rest.clear();
    return error;
}

Error FlashFiles::keep(size_t number, std::string_view path) {
    Draft &draft = drafts_[number];
    std::string record;
    if (draft.place.bytes == 0 && !draft.is_displaced) {
        record.push_back(k32l::file_type_content);
        record += draft.rest;
    } else {
        Error error = draft.rest.empty() && !draft.is_displaced ? Error() : flush(draft);
        error = error ? std::move(error) : space_.sync();
        if (error) {
            drop(number);
            return error;
        }
        record.push_back(k32l::file_type_place);
        record.append(reinterpret_cast<const char *>(&draft.place), sizeof draft.place);
    }
    if (Error error = note(path, record)) {
        drop(number);
        return error;
    }
    if (is_cached(path)) {
        mark(draft.place, Use::cached);
    }
    std::exchange(draft, Draft()); // an assignment would keep the buffer
    return {};
}

void FlashFiles::drop(size_t number) {
    const Place place = std::exchange(drafts_[number], Draft()).place;
    if (place.bytes != 0) {
        free_sectors(place);
    }
}

Error FlashFiles::write(std::string_view path, Bytes content) {
    if (path.starts_with(state_folder) && path.substr(state_folder.size()).starts_with('/')) {
        return note(path, std::string(1, k32l::file_type_content).append(as_text(content)));
    }
    const size_t draft = begin(content.size());
    drafts_[draft].is_small_module = path.starts_with(modules_prefix) && content.size() <= small_module_bytes;
    if (Error error = append(draft, content)) {
        drop(draft);
        return error;
    }
    return keep(draft, path);
}

Error FlashFiles::remove(std::string_view path) {
    return exists(path) ? note(path, std::nullopt) : Error();
}

Error FlashFiles::move(std::string_view path, std::string_view to) {
    const auto record = is_cached(path) || is_cached(to) ? std::nullopt : log_.read(key_of(path));
    if (!record) {
        return Error(ErrorKind::io, std::string(path) + ": file is missing or damaged");
    }
    Error error = note(to, *record);
    return error ? std::move(error) : note(path, std::nullopt);
}

// Whether a file lies there. Two do while one gets another path.
bool FlashFiles::is_named(const Place &place) const {
    const std::string start = key_of("") + "/";
    bool is_found = false;
    log_.each([&](const k32l::KeyIndex::Entry &entry) {
        const std::string key = log_.key_of(entry);
        const auto record = !is_found && key.starts_with(start) ? log_.read(key) : std::nullopt;
        const auto other = record ? place_of(*record) : std::nullopt;
        is_found = is_found || (other && other->first == place.first);
    });
    return is_found;
}

// Writes a new record for a path; the sectors of the old one are free then.
Error FlashFiles::note(std::string_view path, std::optional<std::string_view> record) {
    const std::string key = key_of(path);
    const auto before = log_.read(key);
    const LogChange change{key, record, revision_};
    if (Error error =
            own_log_ != nullptr ? own_log_->commit({&change, 1}) : shared_log_->commit_file(key, record)) {
        return error;
    }
    revision_++;
    const auto place = before ? place_of(*before) : std::nullopt;
    if (place && !is_named(*place)) {
        free_sectors(*place);
    }
    return {};
}

Result<bool> FlashFiles::work_ahead() {
    const uint32_t start = largest_gap(Use::cached).first;
    // The next boot cannot trust these erases and repeats them, so a boot that stores no file makes none.
    const size_t end = has_stored_ ? std::min<size_t>(sectors_.size(), start + sectors_ahead) : 0;
    for (size_t sector = start; sector < end; sector++) {
        if (sectors_[sector] == Use::dirty) {
            Error error = space_.erase(uint32_t(sector));
            error = error ? std::move(error) : space_.sync();
            if (error) {
                return error;
            }
            sectors_[sector] = Use::erased;
            return true;
        }
    }
    return own_log_ != nullptr ? own_log_->work_ahead() : shared_log_->work_ahead();
}

} // namespace kube32
