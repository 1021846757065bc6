// Translated code on flash: a load gives the module's own code or a refusal, whatever the flash holds.
#include "generated_module.hpp"
#include "lone_node.hpp"

#include "platform/posix/board.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/storage/flash_memory.hpp"
#include "kube32/storage/worker_log.hpp"

#include "../testing.hpp"

#include <numeric>
#include <thread>

using namespace kube32;
using namespace kube32::kubelet;
using tests::Generated;

namespace {

class CountingFlash final : public Flash {
  public:
    explicit CountingFlash(uint32_t sectors)
        : chip({sectors}, MemoryFlash::Mode::flash, 2), erases(sectors) {}
    const k32l::Geometry &geometry() const override { return chip.geometry(); }
    Bytes image() const override { return chip.image(); }
    Error erase(uint32_t slot) override {
        erases[slot]++;
        std::this_thread::sleep_for(std::chrono::milliseconds(erase_ms));
        return chip.erase(slot);
    }
    Error program(uint64_t offset, Bytes data) override {
        return drops_writes ? Error() : chip.program(offset, data);
    }
    Error sync() override { return chip.sync(); }
    unsigned most_erases() const { return *std::max_element(erases.begin(), erases.end()); }
    unsigned all_erases() const { return std::accumulate(erases.begin(), erases.end(), 0u); }

    MemoryFlash chip;
    std::vector<unsigned> erases;
    unsigned erase_ms = 0;
    bool drops_writes = false;
};

// A worker's two partitions, and an API server that has every module.
struct FlashNode {
    explicit FlashNode(uint32_t sectors = 512) : space(sectors) { boot(); }
    ~FlashNode() {
        modules.reset();
        platform::mount(nullptr);
    }

    void boot(std::string firmware = "first") {
        modules.reset();
        files.reset();
        for (MemoryFlash *flash : {&journal, &space.chip}) {
            flash->cut_after(0);
            flash->reboot();
        }
        auto opened = FlashLog::open(journal, worker_log_options(journal.geometry()));
        REQUIRE(bool(opened));
        log.emplace(std::move(*opened));
        platform::mount(&files.emplace(*log, space));
        modules.emplace(loop, api, "flash:/modules", false,
                        CodeCache::Options{"flash:/code", firmware, seal_key});
    }
    async::Task<void> load_into(const Generated &program, ModulePtr &into) {
        server.says = [&program](auto, auto) {
            return kubelet::testing::ApiServer::Answer{200, program.wasm};
        };
        const client::ObjectPtr pod =
            client::Object::read(R"({"metadata":{"annotations":{")" + std::string(names::ann_wasm_sha256) +
                                 R"(":")" + program.digest + R"("}},"spec":{"containers":[{"image":"m"}]}})");
        obstacle = Obstacle();
        into = co_await modules->load(pod, *(*pod)["spec"]["containers"].begin(), obstacle);
    }
    ModulePtr load(const Generated &program) {
        ModulePtr module;
        loop.run(load_into(program, module));
        return module;
    }
    bool runs_from_flash(const Generated &program) {
        const ModulePtr module = load(program);
        return program.is(module) && files->is_here(as_bytes(Generated::code_of(*module)));
    }
    void idle() {
        while (*files->work_ahead()) {
        }
    }

    MemoryFlash journal{{32}, MemoryFlash::Mode::flash, 1};
    CountingFlash space;
    std::optional<FlashLog> log;
    std::optional<FlashFiles> files;
    async::Loop loop;
    kubelet::testing::ApiServer server{loop};
    client::Api api{loop, server.place(), "", "test"};
    std::optional<Modules> modules;
    std::string_view seal_key; // from the next boot on
    Obstacle obstacle;
};

} // namespace

TEST_CASE("code cache: 200 deploys of one module erase its sectors once") {
    FlashNode node;
    const Generated program(20'000, 1);
    for (int deploy = 1; deploy <= 200; deploy++) {
        CHECK(node.runs_from_flash(program));
        node.idle();
        if (deploy % 50 == 0) {
            node.boot();
        }
    }
    CHECK(node.space.most_erases() == 1);
}

TEST_CASE("code cache: 200 edits of an app spread over the partition") {
    for (const bool overlaps : {false, true}) { // whether the old pod runs until the new one does
        FlashNode node;
        ModulePtr running;
        for (uint8_t edit = 0; edit < 200; edit++) {
            const Generated program(6'000, edit);
            running = overlaps ? running : nullptr;
            running = node.load(program);
            CHECK(program.is(running));
            node.idle();
        }
        CHECK(node.space.all_erases() >= 800);
        CHECK(node.space.most_erases() <= 5);
    }
}

TEST_CASE("code cache: a power cut in any flash operation of a load leaves a node that loads the module") {
    const Generated old(16'000, 1), program(9'000, 2);
    const std::vector<uint8_t> state(5'000, 7);
    for (const bool in_journal : {false, true}) {
        uint64_t cut = 1;
        for (bool was_cut = true; was_cut; cut++) {
            FlashNode node(12); // so small that the load also evicts the old module and its code
            REQUIRE(!node.files->write("/pods/state", state));
            REQUIRE(node.runs_from_flash(old));
            MemoryFlash &flash = in_journal ? node.journal : node.space.chip;
            flash.cut_after(cut);
            const bool is_right = program.is(node.load(program));
            CHECK((is_right || node.obstacle));
            was_cut = flash.is_off();
            for (int boot = 0; boot < 2; boot++) { // torn pages read differently each time
                node.boot();
                CHECK_MESSAGE(node.runs_from_flash(program), cut);
                CHECK(node.files->read("/pods/state") == state);
            }
            CHECK(node.space.chip.misuse() == "");
        }
        CHECK(cut > (in_journal ? 4 : 60));
    }
}

TEST_CASE("code cache: a planted or damaged file is replaced, though its checksum is right") {
    FlashNode node;
    const Generated program(9'000, 1), other(9'000, 2);
    std::string flipped = program.code;
    flipped.back() ^= 1;
    const std::string path = "/code/" + program.digest + ".first";
    for (const std::string &planted : {other.code, flipped, program.code.substr(0, program.code.size() - 2),
                                       program.code + "xx", std::string("x"), std::string()}) {
        REQUIRE(!node.files->write(path, as_bytes(planted)));
        CHECK(node.runs_from_flash(program));
        CHECK(as_text(node.files->read(path).value()) == program.code);
    }
    const auto offset = Generated::code_of(*node.load(program)).data() - as_text(node.space.image()).data();
    node.space.chip.content()[size_t(offset) + 5'000] ^= 4;
    CHECK(node.runs_from_flash(program));
}

TEST_CASE("code cache: sealed code is used without a translation") {
    FlashNode node;
    node.seal_key = "secret";
    node.boot();
    const Generated program(9'000, 1);
    REQUIRE(node.runs_from_flash(program));
    const unsigned erases = node.space.all_erases();
    node.boot();
    CHECK(node.runs_from_flash(program));
    CHECK(node.space.all_erases() == erases);

    // Only the holder of the key can show this: a translation would find that the code differs.
    const std::string path = "/code/" + program.digest + ".first";
    std::vector<uint8_t> file = node.files->read(path).value();
    file[program.code.size() - 1] ^= 1;
    Sha256 hash;
    hash.update(Bytes(file).first(file.size() - sizeof(Digest)));
    const Digest tag = CodeSeal("secret", "first", program.digest).tag_of(hash).value();
    std::ranges::copy(tag, file.end() - sizeof(Digest));
    REQUIRE(!node.files->write(path, file));
    const ModulePtr module = node.load(program);
    REQUIRE(module != nullptr);
    CHECK(Generated::code_of(*module) == as_text(file).substr(0, program.code.size()));
}

TEST_CASE("code cache: a seal holds only for its bytes, its module, its firmware and its key") {
    const Generated program(9'000, 1), other(9'000, 2);
    // Two names of firmware that a file's name does not tell apart.
    const std::string firmware = "0123456789abcdef-1", twin = "0123456789abcdef-2";
    const auto sealed = [](const Generated &of, std::string_view key, const std::string &by) {
        FlashNode maker;
        maker.seal_key = key;
        maker.boot(by);
        REQUIRE(maker.runs_from_flash(of));
        return maker.files->read("/code/" + of.digest + ".0123456789abcdef").value();
    };
    const std::vector<uint8_t> genuine = sealed(program, "secret", firmware);
    std::vector<std::vector<uint8_t>> planted{sealed(other, "secret", firmware),
                                              sealed(program, "secret", twin),
                                              sealed(program, "another", firmware)};
    const size_t count_at = genuine.size() - sizeof(Digest) - 4;
    for (const size_t at : {size_t(5'000), program.code.size(), count_at, genuine.size() - 1}) {
        planted.push_back(genuine);
        planted.back()[at] ^= 2;
    }
    planted.emplace_back(genuine.begin(), genuine.end() - 1);
    planted.emplace_back(3, 0);

    FlashNode node;
    node.seal_key = "secret";
    node.boot(firmware);
    const std::string path = "/code/" + program.digest + ".0123456789abcdef";
    for (const std::vector<uint8_t> &file : planted) {
        REQUIRE(!node.files->write(path, file));
        CHECK(node.runs_from_flash(program));
        CHECK(node.files->read(path) == genuine);
    }
}

TEST_CASE("code cache: sealed code does not stand in for a damaged module") {
    FlashNode node;
    node.seal_key = "secret";
    node.boot();
    const Generated program(9'000, 1), other(9'000, 2);
    REQUIRE(node.runs_from_flash(program));
    REQUIRE(!node.files->write("/modules/" + program.digest + ".wasm", as_bytes(other.wasm)));
    CHECK(node.load(program) == nullptr);
    CHECK(node.runs_from_flash(program));
}

TEST_CASE("code cache: a seal has the offsets of more functions than one sector holds") {
    FlashNode node;
    node.seal_key = "secret";
    node.boot();
    const Generated program(60'000, 1, 1'500);
    std::vector<const wasm::Unit *> translated;
    {
        const ModulePtr module = node.load(program);
        REQUIRE(program.is(module));
        translated.assign(module->functions.begin(), module->functions.end());
    }
    node.boot();
    const ModulePtr module = node.load(program);
    REQUIRE(program.is(module));
    CHECK(std::ranges::equal(module->functions, translated));
}

TEST_CASE("code cache: code is stored without a seal if only the seal does not fit") {
    FlashNode node(64);
    node.seal_key = "secret";
    node.boot();
    const Generated program(60'000, 1, 1'500);
    REQUIRE(!node.files->write("/modules/" + program.digest + ".wasm", as_bytes(program.wasm)));
    const size_t code_sectors = (program.code.size() + 4095) / 4096;
    const std::vector<uint8_t> filler(node.files->free_bytes() - code_sectors * 4096, 7);
    REQUIRE(!node.files->write("/pods/state", filler));
    for (int load = 0; load < 2; load++) {
        CHECK(node.runs_from_flash(program));
        CHECK(as_text(node.files->read("/code/" + program.digest + ".first").value()) == program.code);
    }
}

TEST_CASE("code cache: other firmware translates again, and deletes the old code") {
    FlashNode node;
    const Generated program(9'000, 1);
    REQUIRE(node.runs_from_flash(program));
    node.boot("second");
    CHECK(node.runs_from_flash(program));
    const auto entries = node.files->entries("/code");
    REQUIRE(entries.size() == 1);
    CHECK(entries[0].name == program.digest + ".second");
}

TEST_CASE("code cache: updates with saved pods do not split the free space" *
          doctest::skip(!board::has_native_code)) {
    FlashNode node(64);
    const Generated program(24'000, 1);
    REQUIRE(node.runs_from_flash(program));
    const uint64_t free = node.files->free_bytes();
    const uint64_t code_bytes = program.code.size() + 4096;
    for (const char *firmware : {"second", "third", "fourth", "fifth"}) {
        REQUIRE(!node.files->write("/pods/state", std::vector<uint8_t>(40'000, 7)));
        node.boot(firmware);
        const ModulePtr running = node.load(program);
        REQUIRE(program.is(running));
        REQUIRE(!node.files->remove("/pods/state"));
        CHECK(node.files->free_bytes() + code_bytes >= free);
    }
}

TEST_CASE("code cache: unused code gives way to any file, and running code never does") {
    FlashNode node(32);
    const Generated running(16'000, 1), unused(16'000, 2);
    const ModulePtr module = node.load(running);
    const uint64_t free = node.files->free_bytes();
    REQUIRE(node.runs_from_flash(unused));
    REQUIRE(!node.files->remove("/modules/" + unused.digest + ".wasm"));
    CHECK(node.files->free_bytes() == free);
    CHECK(!node.files->write("/pods/state", std::vector<uint8_t>(free, 7)));
    CHECK(node.files->entries("/code").size() == 1);
    node.files->remove_folder("/code");
    CHECK(node.files->write("/pods/more", std::vector<uint8_t>(2'000, 7)).kind() == ErrorKind::full);
    node.idle();
    CHECK(running.is(module));
}

TEST_CASE("code cache: the module of a pod that starts without the control plane is not deleted for space") {
    FlashNode node(16);
    const Generated stored(12'000, 1), unused(12'000, 2);
    node.modules->is_needed = [](auto digest) { return PodWorker::resumes_with("flash:", digest); };
    REQUIRE(!node.files->write("/pods/u/spec.json", as_bytes(R"({"pin":")" + stored.digest + R"("})")));
    REQUIRE(node.runs_from_flash(stored));
    REQUIRE(node.runs_from_flash(unused));
    CHECK(node.runs_from_flash(Generated(20'000, 3)));
    CHECK(node.files->exists("/modules/" + stored.digest + ".wasm"));
    CHECK(!node.files->exists("/modules/" + unused.digest + ".wasm"));
}

TEST_CASE("code cache: modules of mixed sizes take turns on the partition of a 4 MB board") {
    FlashNode node(160);
    tests::Random random(1);
    const Generated resident(8'000, 255);
    const ModulePtr module = node.load(resident);
    for (uint8_t deploy = 0; deploy < 30; deploy++) {
        CHECK(node.runs_from_flash(
            Generated(deploy % 3 == 2 ? 200'000 : 3'000 + random.below(90'000), deploy)));
    }
    CHECK(resident.is(module));
}

TEST_CASE("code cache: with a full flash, code is in RAM or is refused without an erase") {
    FlashNode node(16);
    const Generated program(50'000, 1);
    CHECK(program.is(node.load(program)));
    if (heap::use().allocated == 0) { // under a sanitizer the heap has no limit
        return;
    }
    const unsigned erases = node.space.all_erases();
    heap::limit(heap::use().live + 25'000);
    const ModulePtr refused = node.load(program);
    heap::limit(heap::unlimited);
    CHECK(refused == nullptr);
    CHECK(node.obstacle.kind == Obstacle::Kind::memory);
    CHECK(node.obstacle.message.ends_with(
        "fits neither in memory nor in flash: the largest free block of flash "
        "has 12288 bytes; delete another pod"));
    CHECK(node.space.all_erases() == erases);
}

TEST_CASE("code cache: flash that loses writes is not run from, nor erased at every retry") {
    FlashNode node;
    const Generated program(9'000, 1);
    REQUIRE(!node.files->write("/modules/" + program.digest + ".wasm", as_bytes(program.wasm)));
    node.space.drops_writes = true;
    for (int retry = 0; retry < 20; retry++) {
        CHECK(program.is(node.load(program)));
    }
    CHECK(node.space.all_erases() < 20);
}

TEST_CASE("code cache: other tasks run between the erases, also within one large function") {
    FlashNode node;
    const Generated program(60'000, 1, 1);
    REQUIRE(!node.files->write("/modules/" + program.digest + ".wasm", as_bytes(program.wasm)));
    node.space.erase_ms = 3; // longer than a slice
    unsigned most_in_a_turn = 0;
    const auto lease = [&]() -> async::Task<void> {
        for (unsigned seen = node.space.all_erases();;) {
            co_await node.loop.turn_of_others();
            const unsigned erases = node.space.all_erases();
            most_in_a_turn = std::max(most_in_a_turn, erases - std::exchange(seen, erases));
        }
    };
    async::Tasks tasks(node.loop);
    tasks.spawn(lease());
    CHECK(node.runs_from_flash(program));
    CHECK(most_in_a_turn == 1);
}

TEST_CASE("code cache: a preloaded module is not translated again for its pod") {
    FlashNode node;
    const Generated program(9'000, 1);
    node.server.says = [&](auto, auto) { return kubelet::testing::ApiServer::Answer{200, program.wasm}; };
    const auto preload = [&]() -> async::Task<void> {
        node.obstacle = co_await node.modules->preload("wasm://m", program.digest, nullptr);
    };
    node.loop.run(preload());
    CHECK(!node.obstacle);
    const unsigned erases = node.space.all_erases();
    node.files->remove_folder("/code"); // so that another load would write it again
    CHECK(node.runs_from_flash(program));
    CHECK(node.space.all_erases() == erases);
}

TEST_CASE("code cache: a lack of memory does not pause the writes of other modules") {
    FlashNode node;
    const Generated program(9'000, 1, 1);
    REQUIRE(!node.files->write("/modules/" + program.digest + ".wasm", as_bytes(program.wasm)));
    const uint64_t before = heap::use().allocated;
    REQUIRE(node.runs_from_flash(program));
    const uint64_t allocations = heap::use().allocated - before;
    // The first ones make the test's pod. Some of the others fail in the second translation.
    for (uint64_t number = 20; number < allocations; number++) {
        node.files->remove_folder("/code");
        heap::fail_at(number);
        node.load(program);
        heap::fail_at(0);
    }
    node.files->remove_folder("/code");
    CHECK(node.runs_from_flash(program));
}
