// Node storage in flash: a power cut in every flash operation, a full volume, foreign content, and wear.
#include "../testing.hpp"

#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/hardware/flash_card.hpp"
#include "kube32/storage/flash_memory.hpp"

#include <cstdlib>
#include <map>

namespace kube32::tests::flash_volume {

using hardware::FlashVolume;
using Contents = std::map<std::string, std::string>;

constexpr size_t capacity = limits::flash_storage_bytes;

k32l::Geometry partition() {
    k32l::Geometry geometry;
    geometry.sectors = limits::flash_storage_partition_bytes / k32l::sector_bytes;
    return geometry;
}

// Mostly bytes that mean something to the log.
std::string noise(Random &random, size_t bytes) {
    std::string made(bytes, '\0');
    for (char &c : made) {
        c = "\xF9\xFF\x01\0ab"[random.below(6)];
    }
    return made;
}

struct Disk {
    bool boot(uint64_t cut_at = 0) {
        volume.reset();
        flash.reboot();
        flash.cut_after(cut_at);
        REQUIRE(FlashVolume::probe(flash.image()) != FlashVolume::Content::foreign);
        auto mounted = FlashVolume::mount(flash);
        REQUIRE_MESSAGE((bool(mounted) || flash.is_off()), std::string(mounted.error().text()));
        volume = mounted ? std::move(*mounted) : nullptr;
        return volume != nullptr;
    }

    // As FlashCard does, it erases ahead. Returns 0 or an error.
    int32_t append(const std::string &path, std::string_view data, size_t piece = 700) const {
        for (size_t at = 0; at < data.size(); at += piece) {
            for (bool has_more = true; has_more;) {
                const Result<bool> step = volume->log().work_ahead();
                has_more = step && *step;
            }
            const int32_t end = volume->write(path, FlashVolume::at_end, as_bytes(data.substr(at, piece)));
            if (end < 0) {
                return end;
            }
        }
        return volume->sync(path);
    }

    int32_t put(const std::string &path, std::string_view data) const {
        const int32_t error = volume->create(path);
        return error != 0 ? error : append(path, data);
    }

    // The path of a directory ends with a slash.
    Contents contents(const std::string &directory = "") const {
        Contents found;
        std::string name, piece;
        const std::string listed = directory.substr(0, directory.size() - 1);
        for (std::string last; volume->list(listed, last, '/', 16, name) > 0;) {
            last = name.substr(0, name.find('\n'));
            std::string &content = found[directory + last];
            while (volume->read(directory + last, uint32_t(content.size()), 4096, piece) > 0) {
                content += piece;
            }
            if (last.ends_with('/')) {
                found.merge(contents(directory + last));
            }
        }
        return found;
    }

    MemoryFlash flash{partition(), MemoryFlash::Mode::flash, 1};
    std::unique_ptr<FlashVolume> volume;
};

// One use of a file, from open to close. `expected` gets its outcome.
int32_t change(Disk &disk, uint64_t step, Contents &expected) {
    Random random(step);
    const std::string data = noise(random, 1 + random.below(1600));
    switch (step % 5) {
    case 0:
        return disk.put("settings", expected["settings"] = data);
    case 1:
        return disk.put("log", expected["log"] = data);
    case 2:
        expected["log"] += data;
        return disk.append("log", data);
    case 3: {
        const int32_t error = disk.put("upload", expected["settings"] = data);
        return error != 0 ? error : disk.volume->rename("upload", "settings");
    }
    default:
        expected.erase("log");
        return disk.volume->remove("log");
    }
}

// The first boot may be cut, too. What a boot has shown must stay, and no block may leak.
void check_recovery(Disk &disk, const Contents &before, const Contents &after) {
    disk.boot(1 + disk.flash.random(16));
    REQUIRE(disk.boot());
    const Contents shown = disk.contents();
    size_t records = 1;
    for (const auto &[name, content] : shown) {
        records += content.size() / limits::flash_storage_block_bytes + 1;
    }
    REQUIRE(disk.volume->log().live_keys() == records);
    Contents found = shown;
    found.erase("upload");
    REQUIRE((found == before || found == after));
    REQUIRE(disk.boot());
    REQUIRE((disk.contents() == shown));
    REQUIRE(disk.flash.misuse().empty());
}

// Returns the number of cuts.
uint64_t cut_every_operation(Disk &disk, uint64_t steps) {
    uint64_t cuts = 0;
    for (uint64_t step = 0; step < steps; step++) {
        const Contents before = disk.contents();
        const MemoryFlash::Saved saved = disk.flash.save();
        const FlashVolume mounted = *disk.volume;
        for (uint64_t cut_at = 1;; cut_at++) {
            CAPTURE(step);
            CAPTURE(cut_at);
            disk.flash.load(saved, cuts);
            disk.flash.cut_after(cut_at);
            disk.volume = std::make_unique<FlashVolume>(mounted);
            Contents after = before;
            const int32_t error = change(disk, step, after);
            if (!disk.flash.is_off()) {
                REQUIRE(error == 0);
                REQUIRE((disk.contents() == after));
                break;
            }
            check_recovery(disk, error == 0 ? after : before, after);
            cuts++;
        }
    }
    return cuts;
}

TEST_CASE("flash volume: a power cut in any operation leaves each file old or new") {
    const char *told = std::getenv("KUBE32_VOLUME_STEPS");
    const uint64_t steps = told != nullptr ? std::strtoull(told, nullptr, 10) : 10;
    Disk disk;
    Random random(1);
    REQUIRE(disk.boot());
    SUBCASE("on a new volume") {}
    SUBCASE("while a nearly full volume is compacted") {
        REQUIRE(disk.put("large", "") == 0);
        for (int i = 0; i < 170; i++) {
            REQUIRE(disk.append("large", noise(random, 1024)) == 0);
        }
        REQUIRE(disk.volume->log().opened() > disk.volume->log().sectors_used());
    }
    const uint64_t cuts = cut_every_operation(disk, steps);
    CHECK(cuts > 4 * steps);
    if (told != nullptr) {
        MESSAGE(cuts, " cuts");
    }
}

// Fills the volume with files of which "log" takes over half, and a directory.
void fill_for_renames(Disk &disk) {
    Random random(3);
    REQUIRE(disk.boot());
    REQUIRE(disk.volume->make_directory("days/empty") == 0);
    for (const char *path : {"log.old", "days/1", "days/2"}) {
        REQUIRE(disk.put(path, noise(random, 700)) == 0);
    }
    REQUIRE(disk.put("log", noise(random, 100 * 1024)) == 0);
    REQUIRE(disk.put("rest", std::string(disk.volume->free_bytes() - 1, 'r')) == 0);
    REQUIRE(disk.volume->free_bytes() == 0);
}

TEST_CASE("flash volume: a power cut in any operation of a rename leaves the old state or the new one") {
    Disk disk;
    fill_for_renames(disk);
    for (const auto &paths : {std::pair("days", "weeks"), {"log", "weeks/log"}, {"weeks/log", "log.old"}}) {
        CAPTURE(paths.first);
        const auto [from, to] = paths;
        const Contents before = disk.contents();
        Contents after;
        for (auto [path, content] : before) {
            const bool is_replaced = path == to;
            std::string moved = path;
            wasm::follow_rename(moved, from, to);
            if (!is_replaced) {
                after[moved] = content;
            }
        }
        const MemoryFlash::Saved saved = disk.flash.save();
        const FlashVolume mounted = *disk.volume;
        uint64_t cut_at = 1;
        for (;; cut_at++) {
            CAPTURE(cut_at);
            disk.flash.load(saved, cut_at);
            disk.flash.cut_after(cut_at);
            disk.volume = std::make_unique<FlashVolume>(mounted);
            const int32_t error = disk.volume->rename(from, to);
            if (!disk.flash.is_off()) {
                REQUIRE(error == 0);
                break;
            }
            check_recovery(disk, before, after);
        }
        disk.flash.cut_after(0);
        CHECK(cut_at > 4);
        CHECK((disk.contents() == after));
    }
}

TEST_CASE("flash volume: the intent of a rename does not touch files that have changed since") {
    Disk disk;
    REQUIRE(disk.boot());
    REQUIRE(disk.put("log", "newer") == 0);
    REQUIRE(disk.put("old", "older") == 0);
    const LogChange intent{"BR", std::string_view("Elog\0Eold", 9)};
    REQUIRE(!disk.volume->log().commit(std::span(&intent, 1)));
    REQUIRE(disk.volume->is_renaming());
    REQUIRE(disk.boot());
    CHECK(!disk.volume->is_renaming());
    CHECK((disk.contents() == Contents{{"log", "newer"}, {"old", "older"}}));
}

TEST_CASE("flash volume: a rewrite that finds no space leaves the old file, unless a later write fits") {
    Disk disk;
    fill_for_renames(disk);
    const Contents before = disk.contents();
    const std::string piece(1000, 'n');
    for (const bool retries : {false, true}) {
        REQUIRE(disk.volume->create("days/1") == 0);
        REQUIRE(disk.volume->write("days/1", 0, as_bytes(piece)) == 1000);
        REQUIRE(disk.volume->write("days/1", 1000, as_bytes(piece)) == abi::K32_ERR_NOSPC);
        disk.volume->age_drafts(1, 1);
        REQUIRE(disk.volume->sync("days/1") == 0);
        if (retries) {
            REQUIRE(disk.volume->remove("log") == 0);
            REQUIRE(disk.volume->write("days/1", 1000, as_bytes(piece)) == 2000);
        }
        REQUIRE(disk.volume->close("days/1") == 0);
        REQUIRE(disk.boot());
        CHECK((disk.contents().at("days/1") == (retries ? piece + piece : before.at("days/1"))));
    }
}

TEST_CASE("flash volume: power cuts during the first mount leave it usable") {
    for (uint64_t seed = 0; seed < 24; seed++) {
        Disk disk;
        disk.flash.load(disk.flash.save(), seed);
        disk.boot(1 + seed % 8);
        check_recovery(disk, {}, {});
    }
}

TEST_CASE("flash volume: writes at any position match a string") {
    Disk disk;
    Random random(2);
    REQUIRE(disk.boot());
    std::string expected;
    for (int i = 0; i < 200; i++) {
        if (i % 20 == 0) {
            REQUIRE(disk.volume->create("a") == 0);
            expected.clear();
        }
        const size_t unit = i % 3 == 0 ? 512 : 1;
        const size_t at = random.below(expected.size() + 3000) / unit * unit;
        const std::string data = noise(random, (random.below(4096) / unit + 1) * unit);
        int32_t end = abi::K32_ERR_AGAIN;
        while (end == abi::K32_ERR_AGAIN) {
            end = disk.volume->write("a", uint32_t(at), as_bytes(data));
        }
        REQUIRE(end == at + data.size());
        expected.resize(std::max(expected.size(), size_t(end)));
        expected.replace(at, data.size(), data);
        if (i % 30 == 0) {
            disk.volume->age_drafts(1, 1);
            REQUIRE(disk.boot());
        }
        REQUIRE((disk.contents()["a"] == expected));
    }
    CHECK(disk.volume->write("a", INT32_MAX, as_bytes("x")) == abi::K32_ERR_NOSPC);
}

TEST_CASE("flash volume: a full one gives ENOSPC, and still rewrites and removes files") {
    Disk disk;
    REQUIRE(disk.boot());
    const std::string settings(2047, 's'), large(capacity - 2048 - 1, 'l');
    REQUIRE(disk.put("settings", settings) == 0);
    REQUIRE(disk.put("large", large) == 0);
    CHECK(disk.append("large", "x") == abi::K32_ERR_NOSPC);
    CHECK(disk.volume->create("more") == abi::K32_ERR_NOSPC);
    CHECK(disk.volume->make_directory("more") == abi::K32_ERR_NOSPC);
    REQUIRE(disk.volume->create("settings") == 0);
    CHECK(disk.volume->write("settings", 0, as_bytes(large).first(2047)) == 2047);
    for (int i = 0; i < 40; i++) { // each boot takes sectors
        REQUIRE(disk.boot());
    }
    CHECK((disk.contents() == Contents{{"large", large}, {"settings", settings}}));
    CHECK(disk.put("large", std::string(large.size(), 'n')) == 0);
    CHECK(disk.volume->remove("large") == 0);
    CHECK(disk.put("more", large) == 0);
}

TEST_CASE("flash volume: a damaged block fails only its own reads") {
    Disk disk;
    REQUIRE(disk.boot());
    REQUIRE(disk.put("a", std::string(512, 'x') + std::string(600, 'y')) == 0);
    disk.flash.content()[as_text(disk.flash.image()).find("xxxxxxxx")] = 0;
    REQUIRE(disk.boot());
    std::string piece;
    CHECK(disk.volume->read("a", 0, 100, piece) == abi::K32_ERR_IO);
    CHECK(disk.volume->read("a", 512, 4096, piece) == 600);
}

TEST_CASE("flash volume: FAT, unknown data and later versions are foreign") {
    Disk disk;
    const MutableBytes image = disk.flash.content();
    CHECK(FlashVolume::probe(image) == FlashVolume::Content::blank);
    image.back() = 0;
    CHECK(FlashVolume::probe(image) == FlashVolume::Content::foreign);
    image.back() = 0xFF;
    REQUIRE(disk.boot());
    const LogChange later{"V", "K32F 2"};
    REQUIRE(!disk.volume->log().commit(std::span(&later, 1)));
    CHECK(FlashVolume::mount(disk.flash).error().kind() == ErrorKind::refused);
    image[0] = 0xEB;
    store_le<uint16_t>(&image[510], 0xAA55);
    CHECK(FlashVolume::probe(image) == FlashVolume::Content::foreign);
}

// docs/guide/storage.md#wear states these bounds.
TEST_CASE("flash volume: the wear of appended lines is bounded") {
    for (const auto &[stored, most_erases] : {std::pair(size_t(0), 140), {capacity - 17408, 500}}) {
        Disk disk;
        REQUIRE(disk.boot());
        const std::string path(80, 'p'); // as long as one in a PVC
        REQUIRE(disk.put("large", std::string(stored, 'l')) == 0);
        REQUIRE(disk.put(path, "") == 0);
        const uint64_t before = disk.volume->log().opened();
        for (int i = 0; i < 1000; i++) {
            REQUIRE(disk.append(path, "1798884000,22.0\n") == 0);
        }
        CHECK(disk.volume->log().opened() - before <= most_erases);
    }
}

TEST_CASE("flash volume: only sustained writing is delayed") {
    using hardware::WearLimit;
    constexpr uint64_t day_ms = 86400000;
    WearLimit limit;
    uint64_t erases = WearLimit::burst_erases, now_ms = 0;
    CHECK(limit.delay_ms(erases, now_ms) == 0);
    while (now_ms < day_ms) {
        now_ms += 1 + limit.delay_ms(++erases, now_ms);
    }
    CHECK(erases == WearLimit::burst_erases + day_ms / WearLimit::erase_interval_ms);
    CHECK(limit.delay_ms(erases + 1000, now_ms + day_ms) == 0);
}

} // namespace kube32::tests::flash_volume
