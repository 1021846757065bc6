// The chip's microSD driver and the card's operations, on the model of ESP-IDF.
#include "slot.hpp"

#include "kube32/base/words.hpp"
#include "kube32/hardware/card.hpp"
#include "platform/esp32s3/drivers.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace kube32;
using namespace kube32::abi;
using hardware::Card;
namespace slot = tests::slot;

namespace {

hardware::CardSlot &driver() {
    hardware::Layout layout;
    layout.sd = {3, 14, 40, slot::select_pin, slot::miso_pin};
    return board::card_driver(layout);
}

struct InlineCalls final : hardware::SlowCalls {
    using SlowCalls::SlowCalls;
    void start(hardware::SlowJob &job) override {
        job.work();
        finished();
    }
};

async::Task<void> store_result(async::Task<int32_t> task, int32_t &into) {
    into = co_await task;
}

async::Task<void> until_mounted(async::Loop &loop, Card &card, bool is_mounted) {
    while (card.is_mounted() != is_mounted) {
        co_await loop.sleep(10);
    }
}

// A board that has booted with a new card.
struct Booted {
    Booted() {
        slot::insert_new(true);
        card.emplace(loop, calls, driver());
        CHECK(run(card->make_directory("d")) == 0);
    }
    ~Booted() { pull(); }

    void pull() {
        slot::pull();
        CHECK(run(card->create("pulled")) == K32_ERR_IO);
        CHECK(!card->is_mounted());
    }
    void reboot() {
        pull();
        slot::insert();
        card.emplace(loop, calls, driver());
    }
    int32_t run(async::Task<int32_t> task) {
        int32_t result = 0;
        loop.run(store_result(std::move(task), result));
        return result;
    }
    int32_t write(std::string_view path, std::string_view data, uint32_t at = Card::at_end) {
        return run(card->write(path, at, as_bytes(data)));
    }
    void put(std::string_view path, std::string_view data) {
        CHECK(run(card->create(path)) == 0);
        CHECK(write(path, data) == int32_t(data.size()));
    }
    std::string get(std::string_view path) {
        const int32_t size = run(card->size(path));
        std::string all;
        for (std::string piece; run(card->read(path, uint32_t(all.size()), SIZE_MAX, piece)) > 0;) {
            all += piece;
        }
        CHECK(size == int32_t(all.size()));
        return all;
    }
    std::string list(std::string_view path, size_t most = 100, std::string_view after = "") {
        std::string names;
        CHECK(run(card->list(path, after, '/', most, names)) >= 0);
        return names;
    }

    async::Loop loop;
    InlineCalls calls{loop};
    std::optional<hardware::SlotCard> card;
};

} // namespace

TEST_CASE("an empty slot and an exFAT card are told apart") {
    CHECK(driver().mount() == hardware::CardSlot::State::empty);
    slot::insert_new(false);
    CHECK(driver().mount() == hardware::CardSlot::State::unreadable);
    slot::pull();
}

TEST_CASE("a card that rejects CRC once is mounted") {
    slot::insert_new(true);
    slot::reject_crc(1);
    CHECK(driver().mount() == hardware::CardSlot::State::mounted);
    driver().unmount();
    slot::pull();
}

// tests/contract/test_card_driver.py counts the message.
TEST_CASE("a card that always rejects CRC is reported once") {
    slot::insert_new(true);
    slot::reject_crc(6);
    for (int probe = 0; probe < 3; probe++) {
        CHECK(driver().mount() == hardware::CardSlot::State::empty);
    }
    slot::pull();
}

TEST_CASE_FIXTURE(Booted, "a write survives a power cut, and its gap reads as zeros") {
    put("d/A long name.text", "start");
    CHECK(write("d/A long name.text", "end", 40005) == 40008);
    reboot();
    CHECK(get("d/a LONG name.text") == "start" + std::string(40000, '\0') + "end");
}

TEST_CASE_FIXTURE(Booted, "an idle card is noticed when it is pulled and inserted") {
    put("d/a", "kept");
    slot::pull();
    CHECK(!driver().responds());
    if (!driver().responds()) {
        loop.run(until_mounted(loop, *card, false));
        slot::insert();
        loop.run(until_mounted(loop, *card, true));
        CHECK(get("d/a") == "kept");
    }
}

TEST_CASE_FIXTURE(Booted, "directories are listed in order and removed with their contents") {
    CHECK(run(card->make_directory("d/b/deep")) == 0);
    for (const char *path : {"d/c", "d/b/deep/x", "d/a"}) {
        put(path, "1");
    }
    CHECK(list("d", 6) == "a\nb/\n");
    CHECK(list("d", 6, "b/") == "c\n");
    CHECK(write("d/a", "2") == 2);
    CHECK(get("d/a") == "12");
    CHECK(run(card->make_directory("d/a")) == K32_ERR_EXIST);
    CHECK(run(card->create("d/a?")) == K32_ERR_INVAL);
    CHECK(run(card->create("d/none/a")) == K32_ERR_NOENT);
    CHECK(run(card->remove("d")) == K32_ERR_EXIST);
    CHECK(run(card->remove_all("d")) == 0);
    CHECK(run(card->size("d")) == K32_ERR_NOENT);
}

TEST_CASE_FIXTURE(Booted, "a full card is reported as full") {
    put("large", "x");
    int32_t size = 1, result = 0;
    for (const size_t bytes : {4000, 1}) {
        while ((result = write("large", std::string(bytes, 'x'))) > 0) {
            size = result;
        }
        CHECK(result == K32_ERR_NOSPC);
        CHECK(run(card->size("large")) == size);
    }
    CHECK(run(card->make_directory("e")) == K32_ERR_NOSPC);
    for (int number = 0; (result = run(card->create("d/" + decimal(number)))) == 0;) {
        number++;
    }
    CHECK(result == K32_ERR_NOSPC);
    CHECK(run(card->rename("large", "d/large")) == K32_ERR_NOSPC);
    CHECK(run(card->rename("large", "d/0")) == K32_ERR_NOSPC);
}

TEST_CASE("a replaced file is old or new after a power cut in any write") {
    for (int32_t writes = 0, result = K32_ERR_IO; result == K32_ERR_IO; writes++) {
        CAPTURE(writes);
        Booted board;
        board.put("d/module.wasm", "old");
        board.put("upload", "new");
        slot::pull_after_writes(writes);
        result = board.run(board.card->rename("upload", "d/module.wasm"));
        board.reboot();
        const std::string found = board.get("d/module.wasm");
        CHECK((found == "new" || (found == "old" && result == K32_ERR_IO)));
        board.put("upload", "next");
        CHECK(board.run(board.card->rename("upload", "d/module.wasm")) == 0);
        CHECK(board.get("d/module.wasm") == "next");
        CHECK(board.list("d") == "module.wasm\n");
    }
}

TEST_CASE("a rename keeps both files or is complete after a power cut in any write") {
    for (int32_t writes = 0, result = K32_ERR_IO; result == K32_ERR_IO; writes++) {
        CAPTURE(writes);
        Booted board;
        board.put("d/log", "new");
        board.put("d/old", "old");
        slot::pull_after_writes(writes);
        result = board.run(board.card->rename("d/log", "d/old"));
        board.reboot();
        const bool is_done = board.list("d") == "old\n";
        CHECK(board.get("d/old") == (is_done ? "new" : "old"));
        CHECK((is_done || (board.list("d") == "log\nold\n" && board.get("d/log") == "new")));
    }
}

TEST_CASE("a power cut in a rename leaves one name, in whichever sectors the entries are") {
    for (const int other_files : {0, 1}) {
        for (const bool is_directory : {false, true}) {
            for (int32_t writes = 0, result = K32_ERR_IO; result == K32_ERR_IO; writes++) {
                CAPTURE(other_files);
                CAPTURE(is_directory);
                CAPTURE(writes);
                Booted board;
                if (other_files != 0) {
                    board.put("other", "other");
                }
                const std::string inner = is_directory ? "/file" : "";
                if (is_directory) {
                    CHECK(board.run(board.card->make_directory("d/a")) == 0);
                }
                board.put("d/a" + inner, "kept");
                slot::pull_after_writes(writes);
                result = board.run(board.card->rename("d/a", "d/b"));
                board.reboot();
                const std::string names = board.list("d");
                CHECK(std::count(names.begin(), names.end(), '\n') == 1);
                const std::string path = "d/" + names.substr(0, 1);
                CHECK(board.run(board.card->size(path)) != K32_ERR_NOENT);
                CHECK(board.get(path + inner) == "kept");
                CHECK(board.run(board.card->remove_all("d")) == 0);
            }
        }
    }
}

TEST_CASE_FIXTURE(Booted, "a card without a count of its free clusters says so until it is measured") {
    put("d/a", "1");
    CHECK(card->knows_space());
    slot::forget_free_count();
    put("d/a", "2");
    CHECK(!card->knows_space());
    wasm::VolumeSpace space;
    CHECK(run(card->space(space)) == 0);
    CHECK(card->knows_space());
}

TEST_CASE_FIXTURE(Booted, "the longest path is found behind other directories") {
    for (const char *path : {"d/a/empty", "d/a b", "d/b/c"}) {
        CHECK(run(card->make_directory(path)) == 0);
    }
    put("d/a/file", "1");
    put("d/b/longest", "1");
    CHECK(run(card->check_paths("d", 11)) == 0);
    CHECK(run(card->check_paths("d", 10)) == K32_ERR_NAMETOOLONG);
}

TEST_CASE_FIXTURE(Booted, "another spelling of a name loses no file") {
    put("d/log", "kept");
    CHECK(run(card->rename("d/log", "d/LOG")) == 0);
    CHECK(list("d") == "LOG\n");
    CHECK(run(card->rename("d", "D/inner")) == K32_ERR_NOENT);
    CHECK(run(card->rename("d\\LOG", "outside")) == K32_ERR_INVAL);
    CHECK(run(card->rename("d", "e")) == 0);
    CHECK(get("e/log") == "kept");
    put("e/log~new", "next");
    CHECK(run(card->rename("e/log~new", "e/log")) == 0);
    CHECK(get("e/log") == "next");
}

TEST_CASE_FIXTURE(Booted, "a full card rewrites a small file, or keeps it if the new one does not fit") {
    put("d/settings", "old");
    CHECK(run(card->create("d/empty")) == 0);
    put("d/spare", "1");
    put("large", "x");
    while (write("large", std::string(512, 'x')) > 0) {
    }
    wasm::VolumeSpace space;
    CHECK(run(card->space(space)) == 0);
    CHECK((space.total == slot::card_bytes && space.free == 0));
    put("d/settings", "new");
    CHECK(card->close("d/settings") == 0);
    put("d/settings", "start");
    CHECK(write("d/settings", std::string(600, 'x')) == K32_ERR_NOSPC);
    CHECK(card->close("d/settings") == 0);
    CHECK(get("d/settings") == "new");
    CHECK(run(card->remove("d/spare")) == 0);
    put("d/empty", "start");
    CHECK(write("d/empty", std::string(600, 'x')) == K32_ERR_NOSPC);
    CHECK(card->close("d/empty") == 0);
    CHECK(get("d/empty").empty());
}
