// A file is an entry record with its size and tail, and one record for each full block. Blocks are written
// before the entry that refers to them, and deleted after it.
#include "kube32/hardware/flash_volume.hpp"

#include "flash_records.hpp"

#include "kube32/generated/abi.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

using namespace k32f;

constexpr std::string_view version_key = "V", volume_version = "K32F 1";
// Entries count as blocks.
constexpr uint32_t volume_blocks = limits::flash_storage_bytes / block_bytes;
// For the old version of a file that is rewritten on a full volume. One more would double the log's index.
constexpr uint32_t spare_blocks = 15;
constexpr uint32_t volume_gap_bytes = 1024; // filled by one call
constexpr size_t deletions_per_commit = 32;
// A power cut during the first mount can leave anything in these.
constexpr uint32_t first_mount_sectors = 4;

// The key of a block is the first bytes of this number.
uint64_t block_number(uint32_t id, uint32_t index) {
    return uint64_t(block_tag) | uint64_t(id) << 8 | uint64_t(index) << 40;
}

std::string_view block_key(const uint64_t &number) {
    return {reinterpret_cast<const char *>(&number), block_key_bytes};
}

int32_t abi_error(const Error &error) {
    if (!error) {
        return 0;
    }
    return error.kind() == ErrorKind::full ? abi::K32_ERR_NOSPC : abi::K32_ERR_IO;
}

bool is_blank_after_first_sectors(Bytes image) {
    return as_text(image).find_first_not_of(
               char(k32l::blank), size_t(first_mount_sectors) * k32l::sector_bytes) == std::string_view::npos;
}

bool is_fat_boot_sector(Bytes sector) {
    const bool starts_with_jump = sector[0] == 0xEB || sector[0] == 0xE9;
    return starts_with_jump && sector[510] == 0x55 && sector[511] == 0xAA;
}

Result<FlashLog> open_volume_log(Flash &flash) {
    const FlashLogOptions options{RingRoom(flash.geometry(), largest_record).capacity, largest_record, 1};
    Result<FlashLog> log = FlashLog::open(flash, options);
    const bool is_refused = !log && log.error().kind() == ErrorKind::refused;
    if (!is_refused || !is_blank_after_first_sectors(flash.image())) {
        return log;
    }
    for (uint32_t slot = 0; slot < first_mount_sectors; slot++) {
        if (Error error = flash.erase(slot)) {
            return error;
        }
    }
    return FlashLog::open(flash, options);
}

// Inserts a name into sorted lines, unless they have it.
void insert_line(std::string &lines, const std::string &name) {
    size_t place = 0;
    for (size_t end = lines.find('\n'); end != lines.npos; end = lines.find('\n', place)) {
        const int order = lines.compare(place, end - place, name);
        if (order == 0) {
            return;
        }
        if (order > 0) {
            break;
        }
        place = end + 1;
    }
    lines.insert(place, name + '\n');
}

} // namespace

// FAT takes precedence, because it may contain a journal file, or have been formatted over a volume.
FlashVolume::Content FlashVolume::probe(Bytes image) {
    bool has_log = false;
    for (size_t at = 0; at < image.size(); at += k32l::sector_bytes) {
        if (is_fat_boot_sector(image.subspan(at))) {
            return Content::foreign;
        }
        has_log = has_log || as_text(image.subspan(at)).starts_with("K32L");
    }
    if (has_log) {
        return Content::log;
    }
    return is_blank_after_first_sectors(image) ? Content::blank : Content::foreign;
}

Result<std::unique_ptr<FlashVolume>> FlashVolume::mount(Flash &flash) {
    Result<FlashLog> log = open_volume_log(flash);
    if (!log) {
        return log.take_error();
    }
    bool has_version = false;
    while (const std::optional<LogWrite> record = log->next_recovered()) {
        const bool is_version = record->key == version_key && record->value == volume_version;
        if (!is_version && record->key[0] != entry_tag && record->key[0] != block_tag) {
            return Error(ErrorKind::refused, "it is not a K32F volume of version 1");
        }
        has_version = has_version || is_version;
    }
    auto volume = std::make_unique<FlashVolume>(std::move(*log));
    const int32_t error = has_version ? 0 : volume->commit(version_key, volume_version);
    if (error != 0 || volume->continue_rename() != 0 || volume->sweep() != 0) {
        return Error(ErrorKind::io, "it cannot be written");
    }
    return volume;
}

// False if the record is missing or damaged.
bool FlashVolume::load(std::string_view key, Entry &into) const {
    std::optional<std::string> value = log_.read(key);
    if (!value || value->size() < entry_header_bytes) {
        return false;
    }
    into.id = load_le<uint32_t>(as_bytes(*value).data());
    into.size = load_le<uint32_t>(as_bytes(*value).data() + sizeof into.id);
    into.tail = std::move(value->erase(0, entry_header_bytes));
    return into.size <= limits::flash_storage_bytes && into.tail.size() == into.size % block_bytes;
}

// Returns the file's size.
int32_t FlashVolume::find(std::string_view path, Entry &into) const {
    const std::string key = entry_key(path);
    for (const Draft &draft : drafts_) {
        if (draft.key == key) {
            into = draft.entry;
            return int32_t(into.size);
        }
    }
    if (!path.empty() && !load(key, into)) {
        return log_.live_size(key) == 0 ? abi::K32_ERR_NOENT : abi::K32_ERR_IO;
    }
    return into.id == 0 ? int32_t(abi::K32_ERR_ISDIR) : int32_t(into.size);
}

int32_t FlashVolume::size(std::string_view path) const {
    Entry entry;
    return find(path, entry);
}

// Appends the file's bytes from `at` up to `end`, or up to its own end.
int32_t FlashVolume::copy(const Entry &entry, uint32_t at, uint32_t end, std::string &into) const {
    for (; at < std::min(end, entry.size); at += block_bytes - at % block_bytes) {
        const uint64_t number = block_number(entry.id, at / block_bytes);
        const bool is_tail = at >= entry.size - entry.tail.size();
        const std::string block = is_tail ? entry.tail : log_.read(block_key(number)).value_or("");
        if (!is_tail && block.size() != block_bytes) {
            return abi::K32_ERR_IO;
        }
        into.append(block, at % block_bytes, end - at);
    }
    return 0;
}

int32_t FlashVolume::read(std::string_view path, uint32_t at, size_t most, std::string &into) const {
    Entry entry;
    into.clear();
    into.reserve(most);
    const int32_t found = find(path, entry);
    const int32_t error = found < 0 ? found : copy(entry, at, at + uint32_t(most), into);
    if (error != 0) {
        into.clear();
    }
    return error != 0 ? error : int32_t(into.size());
}

FlashVolume::Draft *FlashVolume::find_draft(std::string_view key) {
    for (Draft &draft : drafts_) {
        if (draft.key == key) {
            return &draft;
        }
    }
    return nullptr;
}

FlashVolume::Draft &FlashVolume::draft_of(std::string_view path) {
    std::string key = entry_key(path);
    if (Draft *draft = find_draft(key)) {
        return *draft;
    }
    drafts_.emplace_back().key = std::move(key);
    return drafts_.back();
}

void FlashVolume::drop_draft(std::string_view key) {
    for (auto draft = drafts_.begin(); draft != drafts_.end(); ++draft) {
        if (draft->key == key) {
            drafts_.erase(draft);
            return;
        }
    }
}

// Checks that `blocks` more fit, and that every draft can still be published. A file's old version is given
// up early only if its own new version needs the space.
int32_t FlashVolume::reserve(std::string_view path, uint32_t blocks) {
    const std::string key = entry_key(path);
    size_t needed = log_.live_keys() - 1 + blocks;
    uint32_t replaced = 0, own_replaced = 0;
    for (const Draft &draft : drafts_) {
        needed += log_.live_size(draft.key) == 0 ? 1 : 0;
        replaced += draft.replaced_blocks;
        own_replaced += draft.key == key ? draft.replaced_blocks : 0;
    }
    const bool exceeds_blocks = needed > volume_blocks + std::min(replaced, spare_blocks + own_replaced);
    const uint64_t pending_bytes =
        uint64_t(drafts_.size() + 2) * largest_record + uint64_t(blocks) * block_bytes;
    if ((blocks > 0 && exceeds_blocks) || log_.live_bytes() + pending_bytes > log_.capacity()) {
        return abi::K32_ERR_NOSPC;
    }
    const Draft *own = find_draft(key);
    return needed > volume_blocks + spare_blocks && own != nullptr ? publish(*own) : 0;
}

// The versions that drafts will replace count as free.
uint32_t FlashVolume::free_bytes() const {
    size_t used = log_.live_keys() - 1;
    for (const Draft &draft : drafts_) {
        used += log_.live_size(draft.key) == 0 ? 1 : 0;
        used -= std::min<size_t>(draft.replaced_blocks, used);
    }
    return uint32_t(volume_blocks - std::min<size_t>(used, volume_blocks)) * block_bytes;
}

int32_t FlashVolume::write(std::string_view path, uint32_t at, Bytes data) {
    const int32_t result = write_draft(path, at, data);
    if (Draft *draft = find_draft(entry_key(path))) {
        draft->has_failed = draft->is_rewrite && result == abi::K32_ERR_NOSPC;
    }
    return result;
}

int32_t FlashVolume::write_draft(std::string_view path, uint32_t at, Bytes data) {
    Entry entry;
    if (const int32_t found = find(path, entry); found < 0) {
        return found;
    }
    at = at == at_end ? entry.size : at;
    const uint64_t final_size = std::max<uint64_t>(entry.size, uint64_t(at) + data.size());
    if (const int32_t error = reserve(path, uint32_t(final_size / block_bytes) - entry.size / block_bytes)) {
        return error;
    }
    const bool only_fills_gap = at > entry.size + volume_gap_bytes;
    if (only_fills_gap) {
        at = entry.size + volume_gap_bytes;
        data = {};
    }
    const auto after = uint32_t(at + data.size());
    const uint32_t new_size = std::max(entry.size, after);
    const uint32_t begin = std::min(at, entry.size) / block_bytes * block_bytes;
    const uint32_t end = std::min(new_size, (after + block_bytes - 1) / block_bytes * block_bytes);
    std::string content;
    content.reserve(end - begin);
    if (const int32_t error = copy(entry, begin, end, content)) {
        return error;
    }
    content.resize(end - begin);
    std::copy(data.begin(), data.end(), content.begin() + (at - begin));
    if (const int32_t error = store_blocks(entry.id, begin / block_bytes, content)) {
        return error;
    }
    if (end == new_size) {
        entry.size = new_size;
        entry.tail = content.substr(content.size() - new_size % block_bytes);
        draft_of(path).entry = std::move(entry);
    }
    return only_fills_gap ? int32_t(abi::K32_ERR_AGAIN) : int32_t(after);
}

// Stores the full blocks of `content`.
int32_t FlashVolume::store_blocks(uint32_t id, uint32_t first, std::string_view content) {
    std::vector<uint64_t> numbers(content.size() / block_bytes);
    std::vector<LogChange> changes(numbers.size());
    for (size_t i = 0; i < numbers.size(); i++) {
        numbers[i] = block_number(id, first + uint32_t(i));
        changes[i] = {block_key(numbers[i]), content.substr(i * block_bytes, block_bytes)};
    }
    return abi_error(log_.commit(changes));
}

int32_t FlashVolume::commit(std::string_view key, std::optional<std::string_view> value) {
    const LogChange change{key, value};
    const bool changes_nothing = !value && log_.live_size(key) == 0;
    return changes_nothing ? 0 : abi_error(log_.commit(std::span(&change, 1)));
}

// Replaces the key's draft, too.
int32_t FlashVolume::store(std::string_view key, const Entry &entry) {
    uint8_t header[entry_header_bytes];
    store_le<uint32_t>(header, entry.id);
    store_le<uint32_t>(header + sizeof entry.id, entry.size);
    const int32_t error = commit(key, std::string(as_text(header)).append(entry.tail));
    if (error == 0) {
        drop_draft(key);
    }
    return error;
}

int32_t FlashVolume::publish(const Draft &draft) {
    const bool frees_blocks = draft.replaced_blocks > 0;
    const int32_t error = store(std::string(draft.key), draft.entry);
    return error == 0 && frees_blocks ? sweep() : error;
}

int32_t FlashVolume::sync(std::string_view path) {
    const Draft *draft = find_draft(entry_key(path));
    return draft == nullptr || draft->has_failed ? 0 : publish(*draft);
}

int32_t FlashVolume::close(std::string_view path) {
    const std::string key = entry_key(path);
    const Draft *draft = find_draft(key);
    if (draft == nullptr || !draft->has_failed) {
        return sync(path);
    }
    drop_draft(key);
    return sweep();
}

void FlashVolume::age_drafts(uint32_t step, uint32_t limit) {
    for (auto next = drafts_.begin(); next != drafts_.end();) {
        Draft &draft = *next++;
        draft.age += step;
        if (draft.age >= limit) {
            sync(std::string_view(draft.key).substr(1)); // after a failure, the file's close reports it
        }
    }
}

int32_t FlashVolume::check_new(std::string_view path) {
    if (path.size() > longest_path) {
        return abi::K32_ERR_NAMETOOLONG;
    }
    const size_t slash = path.rfind('/');
    const bool has_parent = slash == path.npos || size(path.substr(0, slash)) == abi::K32_ERR_ISDIR;
    return has_parent ? 0 : int32_t(abi::K32_ERR_NOENT);
}

int32_t FlashVolume::create(std::string_view path) {
    const int32_t found = size(path);
    int32_t error = found == abi::K32_ERR_ISDIR ? found : check_new(path);
    if (error == 0 && found == abi::K32_ERR_NOENT) {
        error = reserve(path, 1);
    }
    if (error != 0) {
        return error;
    }
    Draft &draft = draft_of(path);
    const bool frees_blocks = draft.entry.size >= block_bytes;
    Entry stored;
    draft.is_rewrite = load(draft.key, stored);
    draft.has_failed = false;
    draft.replaced_blocks = draft.is_rewrite ? stored.size / block_bytes : 0;
    draft.entry = {++last_id_, 0, {}};
    return frees_blocks ? sweep() : 0;
}

int32_t FlashVolume::make_directory(std::string_view path) {
    int32_t error = 0;
    for (size_t end = 0; end < path.size() && error == 0;) {
        end = std::min(path.find('/', end + 1), path.size());
        const std::string_view directory = path.substr(0, end);
        const int32_t found = size(directory);
        if (found != abi::K32_ERR_ISDIR) {
            error = found >= 0 ? int32_t(abi::K32_ERR_EXIST) : check_new(directory);
            error = error != 0 ? error : reserve(directory, 1);
            error = error != 0 ? error : store(entry_key(directory), {});
        }
    }
    return error;
}

int32_t FlashVolume::remove(std::string_view path) {
    if (size(path) == abi::K32_ERR_NOENT) {
        return abi::K32_ERR_NOENT;
    }
    if (std::string first; list(path, "", '/', longest_path + 2, first) > 0) {
        return abi::K32_ERR_EXIST;
    }
    const std::string key = entry_key(path);
    drop_draft(key);
    const int32_t error = commit(key, std::nullopt);
    return error != 0 ? error : sweep();
}

int32_t FlashVolume::list(std::string_view path, std::string_view after, char mark, size_t most,
                          std::string &into) const {
    into.clear();
    if (size(path) != abi::K32_ERR_ISDIR) {
        return abi::K32_ERR_NOENT;
    }
    const std::string prefix = entry_key(path).append(path.empty() ? "" : "/");
    const auto add = [&](std::string_view key) {
        if (!key.starts_with(prefix) || key.find('/', prefix.size()) != key.npos) {
            return;
        }
        std::string name(key.substr(prefix.size()));
        std::replace(name.begin(), name.end(), '\n', '\0');
        name.append(size(key.substr(1)) == abi::K32_ERR_ISDIR ? 1 : 0, mark);
        if (name > after) {
            insert_line(into, name);
            into.resize(
                std::min(into.size(), most + longest_path + 2)); // keeps the first line that is too much
        }
    };
    log_.each([&](const k32l::KeyIndex::Entry &record) { add(log_.key_of(record)); });
    for (const Draft &draft : drafts_) {
        add(draft.key);
    }
    into.resize(std::string_view(into).substr(0, most).rfind('\n') + 1);
    return int32_t(into.size());
}

// The numbers of the blocks that no entry or draft refers to. It also finds the highest id.
std::vector<uint64_t> FlashVolume::unused_blocks() {
    std::vector<uint64_t> blocks;
    blocks.reserve(log_.live_keys());
    log_.each([&](const k32l::KeyIndex::Entry &record) {
        const std::string key = log_.key_of(record);
        if (key[0] == block_tag && key.size() == block_key_bytes) {
            blocks.push_back(load_le<uint64_t>(as_bytes(key).data())); // with the terminating zero
        }
    });
    const auto keep = [&](const Entry &entry) {
        last_id_ = std::max(last_id_, entry.id);
        const uint64_t end = block_number(entry.id, entry.size / block_bytes);
        std::erase_if(blocks,
                      [&](uint64_t number) { return uint32_t(number >> 8) == entry.id && number < end; });
    };
    log_.each([&](const k32l::KeyIndex::Entry &record) {
        const std::string key = log_.key_of(record);
        if (Entry entry; key[0] == entry_tag && load(key, entry)) {
            keep(entry);
        }
    });
    for (const Draft &draft : drafts_) {
        keep(draft.entry);
    }
    return blocks;
}

// Deletes the unused blocks.
int32_t FlashVolume::sweep() {
    const std::vector<uint64_t> unused = unused_blocks();
    int32_t error = 0;
    for (size_t done = 0; done < unused.size() && error == 0;) {
        std::vector<LogChange> changes(std::min(deletions_per_commit, unused.size() - done));
        for (LogChange &change : changes) {
            change.key = block_key(unused[done++]);
        }
        error = abi_error(log_.commit(changes));
    }
    return error;
}

} // namespace kube32::hardware
