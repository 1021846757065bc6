#include "card_renames.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>

namespace kube32::board::card_renames {

namespace {

constexpr char record_folder[] = "/sd/kube32";
constexpr char record_file[] = "/sd/kube32/~rename";

// A directory entry of FAT, with the fields that matter here.
struct Entry {
    uint8_t name[11];
    uint8_t attributes;
    uint8_t letter_case;
    uint8_t created[5];
    uint16_t accessed;
    uint16_t cluster_high;
    uint8_t modified[4];
    uint16_t cluster_low;
    uint32_t size;
};
constexpr size_t sector_bytes = 512;
constexpr size_t entries_per_sector = 16;
static_assert(sizeof(Entry) * entries_per_sector == sector_bytes);
constexpr uint8_t deleted_mark = 0xE5;
constexpr uint8_t long_name_attributes = 0x0F;

// It fills one sector, which a card writes whole.
struct Record {
    uint32_t sector = 0; // of the old entry
    uint32_t slots = 0;  // a bit for each entry there that had data
    char target[sector_bytes - 2 * sizeof(uint32_t)] = {};
};

Entry entry_at(const uint8_t *sector, size_t slot) {
    Entry entry{};
    std::memcpy(&entry, sector + slot * sizeof entry, sizeof entry);
    return entry;
}

bool has_data(const Entry &entry) {
    const bool is_used = entry.name[0] != 0 && entry.name[0] != deleted_mark;
    const bool is_link = entry.name[0] == '.';
    const bool has_cluster = entry.cluster_high != 0 || entry.cluster_low != 0;
    return is_used && !is_link && entry.attributes != long_name_attributes && has_cluster;
}

bool is_copy(const Entry &one, const Entry &other) {
    const bool shares_cluster =
        one.cluster_high == other.cluster_high && one.cluster_low == other.cluster_low;
    const bool is_same_age = std::memcmp(one.created, other.created, sizeof one.created) == 0;
    return has_data(one) && has_data(other) && shares_cluster && is_same_age;
}

// Whether the path exists. The volume's window then holds the sector with its entry.
bool look_up(const char *path) {
    const size_t root_bytes = std::strlen(root);
    return std::strncmp(path, root, root_bytes) == 0 && f_stat(path + root_bytes, nullptr) == FR_OK;
}

void store(const Record &record) {
    const int file = open(record_file, O_WRONLY | O_CREAT, 0600);
    if (file >= 0) {
        [[maybe_unused]] const ssize_t written = write(file, &record, sizeof record);
        close(file);
    }
}

bool load(Record &record) {
    const int file = open(record_file, O_RDONLY, 0);
    if (file < 0) {
        return false;
    }
    const bool is_whole = read(file, &record, sizeof record) == ssize_t(sizeof record);
    close(file);
    record.target[sizeof record.target - 1] = '\0';
    return is_whole;
}

// Whether the volume's window has an entry that the recorded rename has copied from `old`.
bool has_copy(const FATFS &volume, const Record &record, const Entry &old) {
    const uint32_t earlier_slots = volume.winsect == record.sector ? record.slots : 0;
    for (size_t slot = 0; slot < entries_per_sector; slot++) {
        const bool is_new = (earlier_slots >> slot & 1) == 0;
        if (is_new && is_copy(old, entry_at(volume.win, slot))) {
            return true;
        }
    }
    return false;
}

// With the parts of its long name in this sector. FAT ignores others that remain.
void delete_entry(uint8_t *sector, size_t slot) {
    sector[slot * sizeof(Entry)] = deleted_mark;
    while (slot > 0 && entry_at(sector, slot - 1).attributes == long_name_attributes) {
        slot--;
        sector[slot * sizeof(Entry)] = deleted_mark;
    }
}

} // namespace

void record(const FATFS &volume, const char *from, const char *to) {
    Record record;
    const size_t target_bytes = std::strlen(to) + 1;
    if (!look_up(from) || target_bytes > sizeof record.target) {
        return;
    }
    record.sector = volume.winsect;
    for (size_t slot = 0; slot < entries_per_sector; slot++) {
        record.slots |= uint32_t(has_data(entry_at(volume.win, slot))) << slot;
    }
    std::memcpy(record.target, to, target_bytes);
    store(record);
}

bool repair(const FATFS &volume, sdmmc_card_t *card) {
    Record record;
    if (!load(record)) { // created now, because a full card must still rename
        mkdir(record_folder, 0700);
        store({});
        return false;
    }
    alignas(uint32_t) uint8_t sector[sector_bytes];
    if (!look_up(record.target) || sdmmc_read_sectors(card, sector, record.sector, 1) != ESP_OK) {
        return false;
    }
    for (size_t slot = 0; slot < entries_per_sector; slot++) {
        const bool is_old = (record.slots >> slot & 1) != 0;
        if (is_old && has_copy(volume, record, entry_at(sector, slot))) {
            delete_entry(sector, slot);
            return sdmmc_write_sectors(card, sector, record.sector, 1) == ESP_OK;
        }
    }
    return false;
}

} // namespace kube32::board::card_renames
