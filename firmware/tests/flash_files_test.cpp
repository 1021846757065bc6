// FlashFiles: what is kept is there, whole, also after the power was cut at any moment.
#include "kube32/storage/flash_files.hpp"
#include "kube32/storage/flash_memory.hpp"
#include "kube32/storage/store.hpp"

#include "testing.hpp"

#include <map>

using namespace kube32;
using namespace kube32::tests;

namespace {

using Content = std::vector<uint8_t>;

Content content(size_t size, uint8_t first) {
    Content made(size);
    for (size_t i = 0; i < size; i++) {
        made[i] = uint8_t(first + i / 7);
    }
    return made;
}

// Counts the erases of a flash, and offers those of blocks.
struct BlockFlash final : Flash {
    explicit BlockFlash(MemoryFlash &of) : inner(of) {}
    const k32l::Geometry &geometry() const override { return inner.geometry(); }
    Bytes image() const override { return inner.image(); }
    Error erase(uint32_t slot) override {
        erased_sectors++;
        return inner.erase(slot);
    }
    bool can_erase_block() const override { return allows_blocks; }
    Error erase_block(uint32_t first_slot) override {
        blocks.push_back(first_slot);
        return inner.erase_block(first_slot);
    }
    Error program(uint64_t offset, Bytes data) override { return inner.program(offset, data); }
    Error sync() override { return inner.sync(); }

    MemoryFlash &inner;
    bool allows_blocks = false;
    uint32_t erased_sectors = 0;
    std::vector<uint32_t> blocks;
};

// A board with its two partitions. `start` is a boot.
struct Board {
    explicit Board(uint32_t sectors = 32) : space({sectors}, MemoryFlash::Mode::flash, 2) { start(); }

    void start() {
        journal.reboot();
        space.reboot();
        files.reset();
        auto opened = FlashLog::open(journal, Journal::options(journal.geometry()));
        REQUIRE(bool(opened));
        log.emplace(std::move(*opened));
        files.emplace(*log, chip);
    }

    MemoryFlash journal{{256}, MemoryFlash::Mode::flash, 1};
    MemoryFlash space;
    BlockFlash chip{space};
    std::optional<FlashLog> log;
    std::optional<FlashFiles> files;
};

} // namespace

TEST_CASE("files of all sizes are there after a restart, with their folders") {
    Board board;
    const std::map<std::string, size_t> sizes{{"/credentials.json", 300}, {"/modules/a.wasm", 9000},
                                              {"/modules/b.wasm", 1024},  {"/pods/7/x.k32s", 4096},
                                              {"/pods/7/x.run", 0},       {"/pods/8/x.k32s", 1025}};
    for (const auto &[path, size] : sizes) {
        REQUIRE(!board.files->write(path, content(size, uint8_t(size))));
    }
    board.start();
    for (const auto &[path, size] : sizes) {
        const auto &name = path; // clang 14 takes no part of a pair into what doctest makes of this
        CHECK_MESSAGE(board.files->read(path) == content(size, uint8_t(size)), name);
    }
    CHECK(board.files->below("/pods").size() == 3);
    CHECK(board.files->below("/pods/7").size() == 2);
    CHECK(!board.files->exists("/pods/7"));
    REQUIRE(!board.files->remove("/pods/7/x.k32s"));
    board.start();
    CHECK(!board.files->exists("/pods/7/x.k32s"));
    CHECK(board.space.misuse() == "");
}

TEST_CASE("a file that does not fit is refused, and what was there stays") {
    Board board(8);
    REQUIRE(!board.files->write("/a", content(20'000, 1)));
    CHECK(board.files->write("/a", content(20'000, 2)).kind() == ErrorKind::full);
    CHECK(board.files->read("/a") == content(20'000, 1));
    REQUIRE(!board.files->remove("/a"));
    CHECK(!board.files->write("/a", content(32'768, 3)));
}

TEST_CASE("two files that come at the same time do not meet") {
    Board board;
    const size_t one = board.files->begin();
    const size_t other = board.files->begin();
    for (int i = 0; i < 10; i++) {
        REQUIRE(!board.files->append(one, content(3000, 1)));
        REQUIRE(!board.files->append(other, content(3000, 2)));
    }
    REQUIRE(!board.files->keep(one, "/one"));
    board.files->drop(other);
    const auto found = board.files->read("/one");
    REQUIRE(found);
    CHECK(found->size() == 30'000);
    CHECK(Bytes(*found).subspan(27'000, 1)[0] == 1);
    CHECK(!board.files->write("/large", content(90'000, 3))); // the room of the other is free again
}

TEST_CASE("a file of known size keeps its space while another is written") {
    Board board(16);
    SUBCASE("in unused flash") {}
    SUBCASE("over the code of an older firmware") {
        REQUIRE(!board.files->write("/code/old", content(16 * 4096, 3)));
    }
    const Content code = content(12 * 4096, 1);
    const Content routes = content(2000, 2);
    const size_t draft = board.files->begin(code.size());
    REQUIRE(!board.files->append(draft, Bytes(code).first(4096)));
    REQUIRE(!board.files->write("/routes.json", routes));
    REQUIRE(!board.files->append(draft, Bytes(code).subspan(4096)));
    REQUIRE(!board.files->keep(draft, "/code/new"));
    CHECK(board.files->read("/code/new") == code);
    CHECK(board.files->read("/routes.json") == routes);
}

TEST_CASE("a file that is written during one of known size does not split the free space") {
    for (const size_t written : {4096u, 2 * 4096u}) {
        Board board(16);
        const Content module = content(2 * 4096, 1);
        const size_t draft = board.files->begin(module.size());
        REQUIRE(!board.files->append(draft, Bytes(module).first(written)));
        REQUIRE(!board.files->write("/routes.json", content(2000, 2)));
        REQUIRE(!board.files->append(draft, Bytes(module).subspan(written)));
        REQUIRE(!board.files->keep(draft, "/modules/a.wasm"));
        CHECK(board.files->free_bytes() == 13 * 4096);
    }
}

TEST_CASE("a small module that outlasts a large one does not split the free space") {
    Board board(64);
    REQUIRE(!board.files->write("/modules/program.wasm", content(30 * 4096, 1)));
    REQUIRE(!board.files->write("/modules/driver.wasm", content(2 * 4096, 2)));
    REQUIRE(!board.files->remove("/modules/program.wasm"));
    CHECK(board.files->free_bytes() == 62 * 4096);
    CHECK(board.files->read("/modules/driver.wasm") == content(2 * 4096, 2));
}

TEST_CASE("a file that expects all the free space does not keep another out") {
    Board board(16);
    const size_t draft = board.files->begin(16 * 4096);
    REQUIRE(!board.files->append(draft, content(4096, 1)));
    CHECK(!board.files->write("/routes.json", content(2000, 2)));
    CHECK(!board.files->append(draft, content(5 * 4096, 1)));
}

TEST_CASE("who reads a file in place keeps it, though it was removed") {
    Board board(8);
    REQUIRE(!board.files->write("/a", content(16'384, 1)));
    const Bytes held = board.files->hold("/a");
    CHECK(board.files->is_here(held));
    REQUIRE(!board.files->remove("/a"));
    CHECK(board.files->write("/b", content(20'000, 2)).kind() == ErrorKind::full);
    CHECK(Content(held.begin(), held.end()) == content(16'384, 1));
    board.files->release(held);
    CHECK(!board.files->write("/b", content(20'000, 2)));
}

TEST_CASE("a file that gets another path is whole there, also after a power cut") {
    for (const size_t size : {size_t(300), size_t(20'000)}) {
        for (uint64_t cut = 0; cut < 12; cut++) {
            Board board;
            REQUIRE(!board.files->write("/pods/1/a.k32s", content(size, 1)));
            board.journal.cut_after(cut);
            const bool is_moved = !board.files->move("/pods/1/a.k32s", "/pods/2/a.k32s");
            board.journal.cut_after(0);
            board.start();
            const char *path = board.files->exists("/pods/2/a.k32s") ? "/pods/2/a.k32s" : "/pods/1/a.k32s";
            CHECK((cut != 0 || is_moved));
            CHECK((!is_moved || !board.files->exists("/pods/1/a.k32s")));
            if (path[6] == '2') { // what else is there belongs to nobody
                REQUIRE(!board.files->remove("/pods/1/a.k32s"));
            }
            REQUIRE(!board.files->write("/other", content(60'000, 2)));
            CHECK_MESSAGE(board.files->read(path) == content(size, 1), cut);
            CHECK(board.space.misuse() == "");
        }
    }
}

TEST_CASE("saved state stays in the log, and a power cut leaves its old value or the new one") {
    for (uint64_t cut = 0; cut < 12; cut++) {
        Board board;
        const uint64_t free_bytes = board.files->free_bytes();
        REQUIRE(!board.files->write("/state/a", content(1400, 1)));
        CHECK(board.files->free_bytes() == free_bytes);
        board.journal.cut_after(cut);
        const bool is_written = !board.files->write("/state/a", content(1400, 2));
        board.journal.cut_after(0);
        board.start();
        const auto found = board.files->read("/state/a");
        CHECK((cut != 0 || is_written));
        CHECK_MESSAGE((found == content(1400, 2) || (!is_written && found == content(1400, 1))), cut);
    }
}

TEST_CASE("a power cut leaves the old file or the new one") {
    for (const bool in_space : {true, false}) {
        for (uint64_t cut = 1; cut < 60; cut++) {
            Board board;
            REQUIRE(!board.files->write("/kept", content(5000, 1)));
            REQUIRE(!board.files->write("/changed", content(5000, 2)));
            (in_space ? board.space : board.journal).cut_after(cut);
            const bool is_done = !board.files->write("/changed", content(9000, 3));
            (in_space ? board.space : board.journal).cut_after(0);
            for (int boot = 0; boot < 3; boot++) {
                board.start();
                CHECK(board.files->read("/kept") == content(5000, 1));
                const auto changed = board.files->read("/changed");
                const bool is_new = changed == content(9000, 3);
                CHECK_MESSAGE((is_new || (!is_done && changed == content(5000, 2))), cut);
            }
            REQUIRE(!board.files->write("/changed", content(7000, 4)));
            CHECK(board.files->read("/changed") == content(7000, 4));
            CHECK(board.space.misuse() == "");
        }
    }
}

TEST_CASE("files fit beside a full store, and are not taken for objects") {
    struct Stopped final : Clock {
        uint64_t now_ms() override { return 1; }
    } clock;
    Board board;
    const std::string object = R"({"metadata":{},"data":")" + std::string(900, 'x') + R"("})";
    size_t objects = 0;
    size_t written = 0;
    for (int boot = 0; boot < 2; boot++) {
        board.start();
        Journal journal(std::move(*board.log), clock);
        Store store(&journal);
        FlashFiles files(journal, board.space);
        CHECK(journal.faults().empty());
        CHECK(store.count("") == objects);
        CHECK(files.entries("/pods").size() == written);
        // A controller's writes, which wait for their commit while the files take what is left.
        while (store.put_extended("/registry/configmaps/a/" + std::to_string(objects), object, 0, true)) {
            objects++;
        }
        while (!files.write("/pods/" + std::to_string(written), content(1000, 1))) {
            written++;
        }
        CHECK(!journal.flush());
    }
    CHECK(objects > 400);
    CHECK(written > 25);
}

TEST_CASE("the sectors for files are erased ahead only in a boot that has stored a file") {
    Board board;
    const auto steps_ahead = [&board] {
        while (*board.log->work_ahead()) {
        }
        int steps = 0;
        while (*board.files->work_ahead()) {
            steps++;
        }
        return steps;
    };
    CHECK(steps_ahead() == 0);
    REQUIRE(!board.files->write("/modules/a.wasm", content(9000, 1)));
    CHECK(steps_ahead() == 16);
    board.start();
    CHECK(steps_ahead() == 0);
}

TEST_CASE("a lent file counts as free, and is erased only after its borrower has given it back") {
    struct Borrower final : FileBorrower {
        bool give_back(const uint8_t *address) override {
            CHECK((address >= held.data() && address < held.data() + held.size()));
            if (is_willing) {
                files->release(std::exchange(held, Bytes()));
            }
            return is_willing;
        }
        FlashFiles *files = nullptr;
        Bytes held;
        bool is_willing = false;
    };
    Board board(8);
    const Content code = content(5 * 4096, 1);
    const Content large = content(7 * 4096, 2);
    REQUIRE(!board.files->write("/code/native/a", code));
    Borrower borrower;
    borrower.files = &*board.files;
    borrower.held = board.files->hold("/code/native/a");
    CHECK(board.files->free_bytes() == 3 * 4096);
    board.files->lend(borrower.held, borrower);
    CHECK(board.files->free_bytes() == 8 * 4096);
    SUBCASE("with its name") {}
    SUBCASE("after it was deleted") {
        REQUIRE(!board.files->remove("/code/native/a"));
    }

    CHECK(board.files->write("/modules/b.wasm", large).kind() == ErrorKind::full);
    CHECK(Content(borrower.held.begin(), borrower.held.end()) == code);

    borrower.is_willing = true;
    REQUIRE(!board.files->write("/modules/b.wasm", large));
    CHECK(borrower.held.empty());
    board.start();
    CHECK(board.files->read("/modules/b.wasm") == large);
    CHECK(!board.files->exists("/code/native/a"));
}

TEST_CASE("a file for lending does not split the free space, and outlasts a file of unknown size") {
    Board board(16);
    const Content code = content(5 * 4096, 1);
    const size_t lent = board.files->begin_lent(code.size());
    REQUIRE(!board.files->append(lent, code));
    REQUIRE(!board.files->keep(lent, "/code/native/a"));

    REQUIRE(!board.files->write("/modules/b.wasm", content(4096, 2)));
    CHECK(board.files->free_bytes() == 15 * 4096);
    const size_t saved = board.files->begin();
    REQUIRE(!board.files->append(saved, content(10 * 4096, 3)));
    REQUIRE(!board.files->keep(saved, "/pods/7/x.k32s"));
    CHECK(board.files->read("/code/native/a") == code);
}

TEST_CASE("a file for lending gives way while it is written") {
    Board board(8);
    const Content part = content(2 * 4096, 1);
    const Content large = content(6 * 4096, 2);
    const size_t lent = board.files->begin_lent(2 * part.size());
    REQUIRE(!board.files->append(lent, part));
    CHECK(board.files->free_bytes() == 8 * 4096);
    REQUIRE(!board.files->write("/modules/b.wasm", large));
    SUBCASE("before its next piece") {
        CHECK(board.files->append(lent, part).kind() == ErrorKind::full);
    }
    SUBCASE("after its last piece") {}

    CHECK(board.files->keep(lent, "/code/native/a").kind() == ErrorKind::full);
    CHECK(!board.files->exists("/code/native/a"));
    CHECK(board.files->free_bytes() == 2 * 4096);
    CHECK(board.files->read("/modules/b.wasm") == large);
}

TEST_CASE("a file that begins during one of known size does not split the free space") {
    Board board(32);
    const Content code = content(4 * 4096, 1);
    const size_t draft = board.files->begin(code.size());
    REQUIRE(!board.files->append(draft, Bytes(code).first(4096)));
    REQUIRE(!board.files->write("/modules/b.wasm", content(4096, 2)));
    REQUIRE(!board.files->append(draft, Bytes(code).subspan(4096)));
    REQUIRE(!board.files->keep(draft, "/code/a"));
    CHECK(board.files->read("/code/a") == code);
    CHECK(board.files->free_bytes() == 27 * 4096);
}

TEST_CASE("a large file erases whole blocks, but none that holds another file or that it hardly needs") {
    Board board(80);
    board.chip.allows_blocks = true;
    REQUIRE(!board.files->write("/small", content(2 * 4096, 1)));
    CHECK(board.chip.blocks.empty());
    REQUIRE(!board.files->write("/large", content(49 * 4096, 2)));
    CHECK(board.chip.blocks == std::vector<uint32_t>{16, 32});
    CHECK(board.chip.erased_sectors == 16 + 3);
    board.start();
    CHECK(board.files->read("/small") == content(2 * 4096, 1));
    CHECK(board.files->read("/large") == content(49 * 4096, 2));
    CHECK(board.space.misuse() == "");
}

TEST_CASE("a file erases sectors while the flash refuses blocks, and no block beyond the flash's end") {
    Board board(40);
    const size_t draft = board.files->begin(40 * 4096);
    REQUIRE(!board.files->append(draft, content(16 * 4096, 1)));
    CHECK(board.chip.blocks.empty());
    board.chip.allows_blocks = true;
    REQUIRE(!board.files->append(draft, content(24 * 4096, 1)));
    REQUIRE(!board.files->keep(draft, "/large"));
    CHECK(board.chip.blocks == std::vector<uint32_t>{16});
    CHECK(board.space.misuse() == "");
}

TEST_CASE("a power cut in the erase of a block loses no file, also none that is only held") {
    for (uint64_t cut = 1; cut <= Flash::block_sectors; cut++) {
        Board board(64);
        REQUIRE(!board.files->write("/kept", content(14 * 4096, 1)));
        REQUIRE(!board.files->write("/held", content(18 * 4096, 2)));
        const Bytes held = board.files->hold("/held");
        REQUIRE(!board.files->remove("/held"));
        board.chip.allows_blocks = true;
        board.space.cut_after(cut);
        CHECK(bool(board.files->write("/kept", content(20 * 4096, 3))));
        CHECK(board.chip.blocks == std::vector<uint32_t>{32});
        CHECK(Content(held.begin(), held.end()) == content(18 * 4096, 2));
        board.start();
        CHECK(board.files->read("/kept") == content(14 * 4096, 1));
        REQUIRE(!board.files->write("/kept", content(40 * 4096, 4)));
        CHECK(board.files->read("/kept") == content(40 * 4096, 4));
        CHECK(board.space.misuse() == "");
    }
}
