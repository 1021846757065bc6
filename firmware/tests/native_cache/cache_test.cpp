// When a node compiles, which stored files it executes, and when they give way. This machine cannot run the
// code, so the test replaces the chip's functions, and looks at the bytes that would have been executed.
#include "../../fuzz/turned_clock.hpp"
#include "../../src/kubelet/native_code.hpp"
#include "../node/generated_module.hpp"

#include "platform/posix/board.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/native_code.hpp"
#include "kube32/storage/flash_memory.hpp"
#include "kube32/storage/worker_log.hpp"

#include "../testing.hpp"

#include <algorithm>
#include <cstdlib>

using namespace kube32;
namespace native_code = kubelet::native_code;

namespace {

using State = native_code::Engine::State;
using Permit = platform::NativeCodePermit;
using ModulePtr = std::shared_ptr<const wasm::Module>;

constexpr uint32_t quiet_ms = 2000;
constexpr uint32_t sector_bytes = 4096;
const std::string native_folder = "flash:/code/native";

struct Chip {
    Permit permit = Permit::granted;
    bool can_execute = true;
    std::vector<std::string> executed;      // the content of each file that was made executable
    std::vector<const uint8_t *> addresses; // of the same files
    uint32_t entries = 0;
} chip;

// It can interrupt the node in the middle of a file.
class ObservedFlash final : public Flash {
  public:
    explicit ObservedFlash(uint32_t sectors) : memory({sectors}, MemoryFlash::Mode::flash, 2) {}
    const k32l::Geometry &geometry() const override { return memory.geometry(); }
    Bytes image() const override { return memory.image(); }
    Error erase(uint32_t slot) override {
        fuzz::turned_ns += erase_ns;
        return memory.erase(slot);
    }
    Error program(uint64_t offset, Bytes data) override { return memory.program(offset, data); }
    Error sync() override { return memory.sync(); }

    MemoryFlash memory;

  private:
    static constexpr uint64_t erase_ns = 40'000'000; // longer than a slice of the compiler
};

struct Board {
    explicit Board(uint32_t sectors = 128) : space(sectors) {
        chip = {};
        boot();
    }
    ~Board() {
        native_code::stop();
        platform::mount(nullptr);
    }

    void boot(const std::string &firmware = "first", bool is_on_trial = false) {
        native_code::stop();
        files.reset();
        for (MemoryFlash *flash : {&journal, &space.memory}) {
            flash->cut_after(0);
            flash->reboot();
        }
        auto opened = FlashLog::open(journal, worker_log_options(journal.geometry()));
        REQUIRE(bool(opened));
        log.emplace(std::move(*opened));
        platform::mount(&files.emplace(*log, space));
        chip.addresses.clear();
        native_code::start(loop, {"flash:/code", firmware, is_on_trial, [this] { changes++; },
                                  [] { FAIL("the probe has failed"); }});
        CHECK(chip.addresses.empty());
        native_code::probe_now();
        chip.executed.clear();
    }
    async::Task<void> sleep(uint32_t ms) { co_await loop.sleep(ms); }
    void wait(uint32_t ms = 60'000) { loop.run(sleep(ms)); }
    // The code that the module gets; empty if it stays bytecode.
    std::string run(const ModulePtr &module) {
        chip.executed.clear();
        native_code::request(module);
        wait();
        return chip.executed.empty() ? "" : chip.executed.back();
    }
    // False if no compilation writes to the flash within a minute.
    bool wait_for_write() {
        const uint64_t before = operations();
        const uint64_t end_ms = loop.now_ms() + 60'000;
        while (operations() == before && loop.now_ms() < end_ms) {
            wait(10);
        }
        return operations() != before;
    }
    uint64_t operations() const { return space.memory.operations(); }

    MemoryFlash journal{{32}, MemoryFlash::Mode::flash, 1};
    ObservedFlash space;
    std::optional<FlashLog> log;
    std::optional<FlashFiles> files;
    async::Loop loop;
    unsigned changes = 0;
};

ModulePtr load(uint8_t seed, size_t code_bytes = 20'000, size_t functions = 8) {
    const tests::Generated program(code_bytes, seed, functions);
    wasm::MemorySource source(as_bytes(program.wasm));
    const auto module = std::make_shared<wasm::Module>();
    REQUIRE(!wasm::Module::load(source, {}, *module));
    return module;
}

std::string path_of(const ModulePtr &module, const std::string &firmware = "first") {
    return native_folder + "/" + hex(module->digest) + "." + firmware;
}

void restore(MemoryFlash &flash, const std::string &path) {
    const auto image = platform::read_file(path);
    REQUIRE(bool(image));
    REQUIRE(image->size() == flash.content().size());
    std::ranges::copy(*image, flash.content().begin());
}

native_code::Engine engine_of(const ModulePtr &module) {
    return native_code::engine_of(*module, 65536).value();
}

} // namespace

Permit platform::native_code_permit() {
    return chip.permit;
}

uintptr_t platform::make_executable(Bytes content) {
    if (!chip.can_execute || !mounted()->is_here(content)) {
        return 0;
    }
    const heap::OffBoard machine;
    chip.executed.emplace_back(as_text(content));
    chip.addresses.push_back(content.data());
    chip.entries++;
    return reinterpret_cast<uintptr_t>(content.data());
}

void platform::lend_file(Bytes content, FileBorrower &borrower) {
    mounted()->lend(content, borrower);
}

// The probe's call counts as native if its code was made executable. It reads the count before and after.
extern "C" uint32_t __wrap__ZN6kube324wasm6native7entriesEv() {
    return chip.entries == 0 ? 0 : chip.entries++;
}

TEST_CASE("a board that may not or cannot execute its flash keeps to bytecode, and says why") {
    Board board;
    CHECK(native_code::mops() > 0);
    CHECK(native_code::engine() == "native");
    const ModulePtr module = load(1);
    for (const auto &[permit, state] : {std::pair(Permit::disabled, State::disabled),
                                        {Permit::crashed, State::crashed},
                                        {Permit::granted, State::write_failed}}) {
        chip = {};
        chip.permit = permit;
        chip.can_execute = permit != Permit::granted;
        board.boot();
        CHECK(native_code::mops() == 0);
        CHECK(native_code::engine() == "bytecode");
        CHECK(board.run(module).empty());
        CHECK(engine_of(module).state == state);
    }
    chip.permit = Permit::no_psram;
    board.boot();
    CHECK(!native_code::engine_of(*module, 65536));
}

TEST_CASE("firmware on trial executes nothing, and compiles the running modules once it is confirmed") {
    Board board;
    const ModulePtr module = load(1);
    board.boot("second", true);
    board.run(module);
    CHECK(chip.addresses.empty());
    CHECK(native_code::mops() == 0);
    CHECK(engine_of(module).state == State::update_pending);

    native_code::end_trial();
    board.wait();
    CHECK(engine_of(module).state == State::native);
    CHECK(native_code::mops() > 0);
    CHECK(board.changes > 0);
}

TEST_CASE("a probe without flash is repeated when there is some") {
    Board board;
    REQUIRE(!platform::keep_file("flash:/filler", as_bytes(std::string(board.files->free_bytes(), 'x'))));
    board.boot();
    const ModulePtr module = load(1);
    CHECK(board.run(module).empty());
    CHECK(engine_of(module).state == State::no_flash);
    CHECK(platform::remove_file("flash:/filler"));
    board.wait();
    CHECK(engine_of(module).state == State::native);
}

TEST_CASE("a file ends with padding for the processor's prefetch") {
    Board board;
    CHECK(board.run(load(1)).ends_with(std::string(16, '\0')));
}

TEST_CASE("a module beyond a limit of the compiler names its function") {
    Board board;
    const ModulePtr module = load(1, 400'000, 1);
    CHECK(board.run(module).empty());
    CHECK(engine_of(module).cause() == "function 0 exceeds a limit of the compiler");
    CHECK(native_code::mops() > 0);
}

TEST_CASE("compiling waits for a quiet time, which a migration starts again") {
    Board board;
    const ModulePtr module = load(1);
    const uint64_t before = board.operations();
    native_code::request(module);
    for (int migration = 0; migration < 5; migration++) {
        board.wait(quiet_ms / 4);
        native_code::pause();
    }
    CHECK(board.operations() == before);
    board.wait();
    CHECK(chip.executed.size() == 1);
}

TEST_CASE("a stored file is used again without a write") {
    Board board;
    const ModulePtr module = load(1);
    const std::string code = board.run(module);
    REQUIRE(code.size() > 2 * sector_bytes);
    const uint64_t before = board.operations();
    board.boot();
    CHECK(board.run(module) == code);
    CHECK(board.operations() == before);
}

TEST_CASE("a forged file with a valid checksum is replaced, and never executed") {
    Board board;
    const ModulePtr module = load(1);
    const std::string code = board.run(module);
    REQUIRE(!code.empty());
    std::vector<std::string> forgeries{board.run(load(2)), code.substr(0, code.size() - 1)};
    for (const size_t offset : {size_t(0), code.size() / 2, code.size() - 1}) {
        forgeries.push_back(code);
        forgeries.back()[offset] ^= 4;
    }
    for (const std::string &forgery : forgeries) {
        board.boot();
        REQUIRE(!platform::keep_file(path_of(module), as_bytes(forgery)));
        board.run(module);
        CHECK(chip.executed == std::vector{code});
    }
}

TEST_CASE("after a power cut in any write, the next boot runs the right code") {
    const ModulePtr module = load(1);
    std::string code;
    uint64_t operations = 0;
    {
        Board board;
        const uint64_t before = board.operations();
        code = board.run(module);
        operations = board.operations() - before;
    }
    REQUIRE(operations > 0);
    for (uint64_t cut = 1; cut <= operations; cut++) {
        CAPTURE(cut);
        Board board;
        board.space.memory.cut_after(cut);
        CHECK(board.run(module).empty());
        board.boot();
        CHECK(board.run(module) == code);
        CHECK(board.space.memory.misuse().empty());
    }
}

TEST_CASE("a load interrupts the writing of a file, and the fourth attempt waits") {
    for (const int loads : {2, 3}) {
        Board board;
        const ModulePtr module = load(1);
        const uint64_t free_bytes = board.files->free_bytes();
        native_code::request(module);
        for (int count = 0; count < loads; count++) {
            REQUIRE(board.wait_for_write());
            native_code::postpone();
            CHECK(board.files->free_bytes() == free_bytes);
        }
        board.wait();
        CHECK(chip.executed.size() == (loads < 3 ? 1 : 0));
        board.wait(120'000);
        CHECK(chip.executed.size() == 1);
    }
}

TEST_CASE("a module that is unloaded during its compilation leaves no file") {
    Board board;
    ModulePtr module = load(1);
    const std::string path = path_of(module);
    const uint64_t free_bytes = board.files->free_bytes();
    native_code::request(module);
    REQUIRE(board.wait_for_write());
    module.reset();
    board.wait();
    CHECK(chip.executed.empty());
    CHECK(!platform::exists(path));
    CHECK(board.files->free_bytes() == free_bytes);
}

TEST_CASE("native code gives its flash to another file, and returns when that is deleted") {
    Board board;
    const ModulePtr module = load(1);
    const std::string saved_pod(board.files->free_bytes(), 'x');
    REQUIRE(!board.run(module).empty());
    const unsigned changes = board.changes;
    CHECK(!platform::keep_file("flash:/saved", as_bytes(saved_pod)));
    CHECK(!platform::exists(path_of(module)));
    const uint64_t before = board.operations();
    board.wait();
    CHECK(board.operations() == before);
    CHECK(engine_of(module).state == State::no_flash);
    CHECK(native_code::mops() == 0);
    CHECK(board.changes == changes + 1);

    CHECK(platform::remove_file("flash:/saved"));
    board.wait();
    CHECK(engine_of(module).state == State::native);
    CHECK(native_code::mops() > 0);
    CHECK(board.changes == changes + 2);
}

TEST_CASE("a file that is displaced every minute is written only a few times in an hour") {
    Board board;
    const ModulePtr module = load(1);
    const std::string saved_pod(board.files->free_bytes(), 'x');
    board.run(module);
    for (int minute = 0; minute < 60; minute++) {
        if (engine_of(module).state == State::native) {
            REQUIRE(!platform::keep_file("flash:/saved", as_bytes(saved_pod)));
            REQUIRE(platform::remove_file("flash:/saved"));
        }
        board.wait();
    }
    CHECK(chip.executed.size() >= 5);
    CHECK(chip.executed.size() <= 8);
}

TEST_CASE("a new file leaves as much flash again, and displaces no running code") {
    Board board;
    const ModulePtr first = load(1);
    const ModulePtr second = load(2);
    const uint64_t bytes = board.run(first).size();
    const std::string filler(board.files->free_bytes() - 5 * bytes / 2, 'x');
    REQUIRE(!platform::keep_file("flash:/filler", as_bytes(filler)));
    board.boot();
    REQUIRE(!board.run(first).empty());
    const uint64_t before = board.operations();
    CHECK(board.run(second).empty());
    CHECK(board.operations() == before);
    board.boot();
    CHECK(!board.run(second).empty());
}

TEST_CASE("the files of other firmware and of deleted modules are removed") {
    Board board;
    const ModulePtr kept = load(1);
    const ModulePtr cached = load(2);
    const ModulePtr deleted = load(3);
    REQUIRE(!platform::keep_file("flash:/code/" + hex(cached->digest) + ".first", as_bytes("bytecode")));
    for (const ModulePtr &module : {kept, cached, deleted}) {
        REQUIRE(!board.run(module).empty());
    }
    board.boot();
    board.run(kept);
    CHECK(platform::exists(path_of(kept)));
    CHECK(platform::exists(path_of(cached)));
    CHECK(!platform::exists(path_of(deleted)));

    board.boot("second");
    board.run(kept);
    CHECK(platform::exists(path_of(kept, "second")));
    const auto is_current = [](const platform::FolderEntry &file) { return file.name.ends_with(".second"); };
    CHECK(std::ranges::all_of(platform::folder_entries(native_folder), is_current));
}

TEST_CASE("the flash of 0.7.0 keeps its files, and its native code is replaced") {
    const char *folder = std::getenv("KUBE32_RELEASED_FLASH");
    REQUIRE(folder != nullptr);
    const ModulePtr module = load(1);
    const std::string expected = Board().run(module);
    Board board;
    restore(board.journal, std::string(folder) + "/journal");
    restore(board.space.memory, std::string(folder) + "/files");
    board.boot("0.8.0", true);
    REQUIRE(platform::exists(path_of(module, "0.7.0")));
    CHECK(board.run(module).empty());
    board.boot("0.8.0");
    CHECK(board.run(module) == expected);
    CHECK(chip.executed.size() == 1);
    CHECK(!platform::exists(path_of(module, "0.7.0")));
    const platform::KeptFile log("flash:/volumes/logs/day");
    CHECK(as_text(log.content()) == std::string(9000, 'x'));
}

TEST_CASE("nothing is compiled while the heap is short" * doctest::test_suite(tests::needs_counted_heap)) {
    constexpr size_t reserve_bytes = 1 << 20;
    Board board;
    const ModulePtr module = load(1);
    const uint64_t before = board.operations();
    memory::set_reserve(reserve_bytes);
    heap::limit(heap::use().live + 2 * reserve_bytes);
    CHECK(board.run(module).empty());
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    CHECK(board.operations() == before);
    CHECK(engine_of(module).state == State::no_memory);
    board.wait();
    CHECK(engine_of(module).state == State::native);
}
