// A strict model of ESP-IDF 5.5's SD-over-SPI and FAT drivers. The linker sends the C library's file calls
// here. It differs from Linux where they do, and fails the test on misuse.
#include "slot.hpp"

#include "kube32/formats/strings.hpp"
#include "platform/esp32s3/idf/idf.h"

#include <doctest/doctest.h>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <optional>
#include <utility>
#include <vector>

struct sdmmc_card_t {};

namespace kube32::tests::slot {

namespace {

constexpr size_t cluster_bytes = 512, entries_per_cluster = 16;
constexpr int first_descriptor = 10000;
// Few, so that a rename's two entries are sometimes in one sector and sometimes in two.
constexpr size_t entries_per_sector = 2;
constexpr size_t entry_bytes = 32, cluster_offset = 26;
constexpr uint8_t deleted_mark = 0xE5;
constexpr uint32_t unknown_count = UINT32_MAX;

struct Entry {
    std::string name;
    bool is_directory = false;
    std::string data{};
    uint16_t cluster = 0; // a rename keeps it
    size_t slot = 0;      // of its directory entry, counted over the whole card
};
// Its data reach the card when it is synced.
struct File {
    std::string key, data;
    bool is_dirty = false;
    size_t position = 0;
};
struct Listing {
    std::vector<std::string> keys;
    dirent current{};
};

bool has_bus, has_pull_up, is_inserted, is_readable, is_initialized, is_mounted;
int writes_left = -1, crc_rejections;
size_t max_files;
uint16_t last_cluster;
FATFS volume{FS_FAT32, 0, card_bytes / cluster_bytes + 2, 0, {}};
std::map<std::string, Entry> entries; // by path in lower case
std::map<int, File> files;
std::optional<std::pair<std::string, Entry>> last_listed; // stat() answers from it once

int fail(int number) {
    errno = number;
    return -1;
}

bool write_succeeds() {
    if (writes_left >= 0 && writes_left-- == 0) {
        pull();
    }
    return is_initialized;
}

std::string parent_of(const std::string &key) {
    return key.substr(0, key.rfind('/'));
}

std::vector<std::string> children_of(const std::string &directory) {
    std::vector<std::string> found;
    for (const auto &[key, entry] : entries) {
        if (parent_of(key) == directory) {
            found.push_back(key);
        }
    }
    return found;
}

size_t free_bytes(std::string_view ignored = {}) {
    size_t clusters = 0;
    for (const auto &[key, entry] : entries) {
        clusters +=
            key == ignored ? 0 : entry.is_directory + (entry.data.size() + cluster_bytes - 1) / cluster_bytes;
    }
    return card_bytes - clusters * cluster_bytes;
}

// An errno value; 0 if the path exists.
int look_up(const std::string &key) {
    CHECK(is_mounted);
    for (const auto &[descriptor, file] : files) {
        CHECK(file.key != key); // FatFs does not lock open files
    }
    return !is_initialized                             ? EIO
           : key.find_first_of("\"*:<>?|") != key.npos ? EINVAL
           : entries.contains(key)                     ? 0
                                                       : ENOENT;
}

size_t free_slot() {
    size_t slot = 0;
    while (std::any_of(entries.begin(), entries.end(),
                       [&](const auto &each) { return each.second.slot == slot; })) {
        slot++;
    }
    return slot;
}

void read_sector(size_t sector, uint8_t *into) {
    std::memset(into, 0, sizeof volume.win);
    for (const auto &[key, entry] : entries) {
        if (entry.slot / entries_per_sector == sector) {
            uint8_t *stored = into + entry.slot % entries_per_sector * entry_bytes;
            stored[0] = 'N';
            std::memcpy(stored + cluster_offset, &entry.cluster, sizeof entry.cluster);
        }
    }
}

// FatFs frees the clusters of an entry, whoever else has them.
void check_sole_owner(const std::string &key) {
    const auto shares = [&](const auto &each) { return each.second.cluster == entries.at(key).cluster; };
    CHECK(std::count_if(entries.begin(), entries.end(), shares) == 1);
}

int add(std::string_view path, Entry entry) {
    const std::string key = ascii_lower(path);
    if (const int error = look_up(key); error != ENOENT) {
        return fail(error == 0 ? EEXIST : error);
    }
    if (!entries.contains(parent_of(key)) || !entries[parent_of(key)].is_directory) {
        return fail(ENOENT);
    }
    if (free_bytes() == 0 &&
        (entry.is_directory || children_of(parent_of(key)).size() >= entries_per_cluster)) {
        return fail(EACCES);
    }
    if (!write_succeeds()) {
        return fail(EIO);
    }
    entry.name = after_last(path, '/');
    entry.cluster = entry.cluster != 0 ? entry.cluster : ++last_cluster;
    entry.slot = free_slot();
    entries[key] = std::move(entry);
    return 0;
}

} // namespace

void insert_new(bool is_fat) {
    entries = {{"/sd", {"", true}}};
    is_readable = is_fat;
    volume.free_clst = 0;
    insert();
}

void forget_free_count() {
    volume.free_clst = unknown_count;
}

void reject_crc(int count) {
    crc_rejections = count;
}

void pull() {
    is_inserted = is_initialized = false;
    writes_left = -1;
}

void insert() {
    is_inserted = true;
}

void pull_after_writes(int count) {
    writes_left = count;
}

extern "C" {

void esp_log_level_set(const char *, esp_log_level_t) {}

esp_err_t gpio_pullup_en(gpio_num_t pin) {
    has_pull_up |= pin == miso_pin;
    return ESP_OK;
}

esp_err_t spi_bus_initialize(spi_host_device_t host, const spi_bus_config_t *bus, int) {
    CHECK((!has_bus && host == SPI3_HOST && bus->miso_io_num == miso_pin));
    CHECK((bus->quadwp_io_num == -1 && bus->quadhd_io_num == -1)); // 0 would take GPIO 0
    has_bus = true;
    return ESP_OK;
}

const char *esp_err_to_name(esp_err_t code) {
    return code == ESP_ERR_NOT_SUPPORTED ? "ESP_ERR_NOT_SUPPORTED" : "another error";
}

void vTaskDelay(TickType_t) {}

esp_err_t __real_sdmmc_init_spi_crc(sdmmc_card_t *) {
    return crc_rejections > 0 && crc_rejections-- > 0 ? ESP_ERR_NOT_SUPPORTED : ESP_OK;
}

esp_err_t __wrap_sdmmc_init_spi_crc(sdmmc_card_t *card);

esp_err_t esp_vfs_fat_sdspi_mount(const char *, const sdmmc_host_t *, const sdspi_device_config_t *device,
                                  const esp_vfs_fat_mount_config_t *options, sdmmc_card_t **card) {
    static sdmmc_card_t the_card;
    CHECK((has_bus && !is_mounted && device->host_id == SPI3_HOST && device->gpio_cs == select_pin));
    if (!is_inserted || !is_readable) {
        return is_inserted ? ESP_FAIL : ESP_ERR_TIMEOUT;
    }
    if (const esp_err_t error = __wrap_sdmmc_init_spi_crc(&the_card); error != ESP_OK) {
        return error;
    }
    is_mounted = is_initialized = true;
    max_files = size_t(options->max_files);
    last_listed.reset();
    *card = &the_card;
    return ESP_OK;
}

esp_err_t esp_vfs_fat_info(const char *, uint64_t *total, uint64_t *free) {
    *total = card_bytes;
    *free = free_bytes();
    volume.free_clst = uint32_t(*free / cluster_bytes);
    return is_initialized ? ESP_OK : ESP_FAIL;
}

esp_err_t esp_vfs_fat_sdcard_unmount(const char *, sdmmc_card_t *card) {
    CHECK((is_mounted && card != nullptr && files.empty()));
    is_mounted = false;
    return ESP_OK;
}

// A floating MISO can read as zeros, which is the status of a healthy card.
esp_err_t sdmmc_get_status(sdmmc_card_t *card) {
    CHECK((is_mounted && card != nullptr));
    return is_initialized || !has_pull_up ? ESP_OK : ESP_ERR_TIMEOUT;
}

esp_err_t sdmmc_read_sectors(sdmmc_card_t *, void *into, size_t first, size_t) {
    read_sector(first, static_cast<uint8_t *>(into));
    return is_initialized ? ESP_OK : ESP_ERR_TIMEOUT;
}

esp_err_t sdmmc_write_sectors(sdmmc_card_t *, const void *data, size_t first, size_t) {
    if (!write_succeeds()) {
        return ESP_ERR_TIMEOUT;
    }
    std::erase_if(entries, [&](const auto &each) {
        const size_t slot = each.second.slot;
        const uint8_t start = static_cast<const uint8_t *>(data)[slot % entries_per_sector * entry_bytes];
        return slot / entries_per_sector == first && start == deleted_mark;
    });
    return ESP_OK;
}

FRESULT f_opendir(FF_DIR *directory, const char *) {
    directory->obj.fs = &volume;
    return is_initialized ? FR_OK : FR_DISK_ERR;
}

FRESULT f_closedir(FF_DIR *) {
    return FR_OK;
}

// It leaves the sector of the entry in the volume's window.
FRESULT f_stat(const char *path, FILINFO *) {
    const std::string key = "/sd" + ascii_lower(path);
    if (const int error = look_up(key)) {
        return error == EIO ? FR_DISK_ERR : FR_NO_FILE;
    }
    volume.winsect = uint32_t(entries[key].slot / entries_per_sector);
    read_sector(volume.winsect, volume.win);
    return FR_OK;
}

ssize_t __real_read(int, void *, size_t);
ssize_t __real_write(int, const void *, size_t);
int __real_close(int);

int __wrap_open(const char *path, int flags, int) {
    const std::string key = ascii_lower(path);
    const int error = files.size() == max_files ? ENFILE : look_up(key);
    if (error == ENOENT && (flags & O_CREAT) != 0) {
        if (add(path, {}) != 0) {
            return -1;
        }
    } else if (error != 0 || entries[key].is_directory) {
        return fail(error != 0 ? error : (flags & O_CREAT) != 0 ? EACCES : ENOENT);
    }
    const bool truncates = (flags & O_CREAT) != 0 && (flags & O_TRUNC) != 0;
    if (truncates) {
        check_sole_owner(key);
    }
    const int descriptor = files.empty() ? first_descriptor : files.rbegin()->first + 1;
    files[descriptor] = {key, truncates ? "" : entries[key].data, truncates};
    return descriptor;
}

ssize_t __wrap_read(int descriptor, char *into, size_t size) {
    if (descriptor < first_descriptor) {
        return __real_read(descriptor, into, size);
    }
    File &file = files.at(descriptor);
    size = file.data.copy(into, size, std::min(file.position, file.data.size()));
    file.position += size;
    return is_initialized ? ssize_t(size) : fail(EIO);
}

ssize_t __wrap_write(int descriptor, const char *data, size_t size) {
    if (descriptor < first_descriptor) {
        return __real_write(descriptor, data, size);
    }
    File &file = files.at(descriptor);
    const size_t most = free_bytes(file.key), taken = std::min(size, most - std::min(most, file.position));
    if (taken == 0 && size != 0) {
        return fail(ENOSPC);
    }
    file.data.resize(std::max(file.data.size(), file.position + taken), '?'); // a gap keeps old contents
    file.data.replace(file.position, taken, data, taken);
    file.position += taken;
    file.is_dirty = true;
    return ssize_t(taken);
}

off_t __wrap_lseek(int descriptor, off_t offset, int origin) {
    File &file = files.at(descriptor);
    file.position = size_t(offset) + (origin == SEEK_SET   ? 0
                                      : origin == SEEK_END ? file.data.size()
                                                           : file.position);
    return off_t(file.position);
}

int __wrap_ftruncate(int descriptor, off_t size) {
    files.at(descriptor).data.resize(size_t(size));
    files.at(descriptor).is_dirty = true;
    return 0;
}

int __wrap_fsync(int descriptor) {
    if (File &file = files.at(descriptor); std::exchange(file.is_dirty, false)) {
        if (!write_succeeds()) {
            return fail(EIO);
        }
        entries.at(file.key).data = file.data;
    }
    return 0;
}

int __wrap_close(int descriptor) {
    if (descriptor < first_descriptor) {
        return __real_close(descriptor);
    }
    const int result = __wrap_fsync(descriptor);
    files.erase(descriptor);
    return result;
}

int __wrap_stat(const char *path, struct stat *status) {
    const std::string key = ascii_lower(path);
    const auto cached = std::exchange(last_listed, std::nullopt);
    const bool is_cached = cached && cached->first == key;
    if (const int error = is_cached ? 0 : look_up(key)) {
        return fail(error);
    }
    const Entry &entry = is_cached ? cached->second : entries[key];
    status->st_mode = entry.is_directory ? S_IFDIR : S_IFREG;
    status->st_size = off_t(entry.data.size());
    return 0;
}

int __wrap_mkdir(const char *path, mode_t) {
    return add(path, {"", true});
}

int __wrap_unlink(const char *path) {
    const std::string key = ascii_lower(path);
    int error = look_up(key);
    error = error != 0 ? error : !children_of(key).empty() ? EACCES : write_succeeds() ? 0 : EIO;
    if (error != 0) {
        return fail(error);
    }
    check_sole_owner(key);
    entries.erase(key);
    return 0;
}

int __wrap_rmdir(const char *path) {
    return __wrap_unlink(path);
}

// It never replaces anything. It writes the new entry, and then deletes the old one.
int __wrap_rename(const char *from, const char *to) {
    const std::string key = ascii_lower(from);
    if (const int error = look_up(key)) {
        return fail(error);
    }
    const int result = add(to, entries[key]);
    if (result == 0) {
        CHECK(!ascii_lower(to).starts_with(key + "/")); // FatFs would lose the directory
        for (auto inside = entries.lower_bound(key + "/");
             inside != entries.end() && inside->first.starts_with(key + "/");) {
            auto moved = entries.extract(inside++);
            moved.key().replace(0, key.size(), ascii_lower(to));
            entries.insert(std::move(moved));
        }
        if (!write_succeeds()) {
            return fail(EIO);
        }
        entries.erase(key);
    }
    return result;
}

void *__wrap_opendir(const char *path) {
    const std::string key = ascii_lower(path);
    const int error = look_up(key);
    errno = error != 0 ? error : ENOENT;
    return error == 0 && entries[key].is_directory ? new Listing{children_of(key)} : nullptr;
}

// Names are not sorted.
dirent *__wrap_readdir(void *directory) {
    auto &[keys, current] = *static_cast<Listing *>(directory);
    if (keys.empty()) {
        return nullptr;
    }
    const Entry &entry = last_listed.emplace(keys.back(), entries.at(keys.back())).second;
    keys.pop_back();
    current = {};
    current.d_type = entry.is_directory ? DT_DIR : DT_REG;
    entry.name.copy(current.d_name, sizeof current.d_name - 1);
    return &current;
}

int __wrap_closedir(void *directory) {
    delete static_cast<Listing *>(directory);
    return 0;
}

} // extern "C"

} // namespace kube32::tests::slot
