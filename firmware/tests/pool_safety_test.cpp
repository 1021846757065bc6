// What keeps pods safe in a pool whose memories move, are reused, and can be taken away.
#include "testing.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/json/packed.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/wasm/pod.hpp"

#include <algorithm>
#include <functional>
#include <thread>

namespace kube32::wasm {

namespace {

// (memory 1 2) begins with "GEThttp://a/". The exports call, read and sleep pause in k32_http_call,
// esp32_gpio_read and esp32_delay_ms. log calls k32_log, and grow adds a page; both then store 'P' at 0.
constexpr uint8_t mover_bytes[] = {
    0,   97,  115, 109, 1,   0,   0,   0,   1,   34,  5,   96,  12,  127, 127, 127, 127, 127, 127, 127,
    127, 127, 127, 127, 127, 1,   127, 96,  1,   127, 1,   127, 96,  1,   127, 0,   96,  2,   127, 127,
    0,   96,  0,   0,   2,   78,  4,   3,   101, 110, 118, 13,  107, 51,  50,  95,  104, 116, 116, 112,
    95,  99,  97,  108, 108, 0,   0,   3,   101, 110, 118, 15,  101, 115, 112, 51,  50,  95,  103, 112,
    105, 111, 95,  114, 101, 97,  100, 0,   1,   3,   101, 110, 118, 14,  101, 115, 112, 51,  50,  95,
    100, 101, 108, 97,  121, 95,  109, 115, 0,   2,   3,   101, 110, 118, 7,   107, 51,  50,  95,  108,
    111, 103, 0,   3,   3,   6,   5,   4,   4,   4,   4,   4,   5,   4,   1,   1,   1,   2,   7,   36,
    5,   4,   99,  97,  108, 108, 0,   4,   4,   114, 101, 97,  100, 0,   5,   5,   115, 108, 101, 101,
    112, 0,   6,   3,   108, 111, 103, 0,   7,   4,   103, 114, 111, 119, 0,   8,   10,  79,  5,   29,
    0,   65,  0,   65,  3,   65,  3,   65,  9,   65,  0,   65,  0,   65,  0,   65,  0,   65,  0,   65,
    0,   65,  16,  65,  0,   16,  0,   26,  11,  7,   0,   65,  1,   16,  1,   26,  11,  6,   0,   65,
    9,   16,  2,   11,  16,  0,   65,  0,   65,  3,   16,  3,   65,  0,   65,  208, 0,   58,  0,   0,
    11,  15,  0,   65,  1,   64,  0,   26,  65,  0,   65,  208, 0,   58,  0,   0,   11,  11,  18,  1,
    0,   65,  0,   11,  12,  71,  69,  84,  104, 116, 116, 112, 58,  47,  47,  97,  47};

class SlowNode final : public PodServices {
  public:
    std::function<void()> on_log = [] {};

    void log(std::string_view /*line*/) override { on_log(); }
    uint64_t time_us() override { return 0; }
    uint64_t unix_ms() override { return 0; }
    uint32_t random() override { return 4; }
    std::optional<std::string_view> env(std::string_view /*name*/) override { return std::nullopt; }
    bool has(abi::Grant /*grant*/) override { return true; }
    bool has_device(abi::Grant /*grant*/) override { return true; }
    std::optional<int32_t> call_device(const DeviceCall & /*call*/) override { return std::nullopt; }
    int32_t publish(std::string_view /*topic*/, Bytes /*payload*/) override { return 0; }
    ChannelTable &channels() override { return channels_; }
    FileTable &files() override { return files_; }
    Trap poll() override { return Trap::none; }

  private:
    ChannelHub hub_;
    ChannelTable channels_{hub_, ""};
    FileTable files_;
};

class TestPool {
  public:
    explicit TestPool(size_t bytes) { memory::open_pod_pool(bytes); }
    TestPool(const TestPool &) = delete;
    TestPool &operator=(const TestPool &) = delete;
    ~TestPool() {
        memory::set_last_resort(nullptr, nullptr);
        memory::open_pod_pool(0);
    }
};

// A pod above the gap that a deleted one has left, full of its bytes.
struct PodAboveGap {
    PodAboveGap() {
        memory::LinearMemory deleted;
        REQUIRE(deleted.reserve(page_bytes + 8));
        std::memset(deleted.data(), 0xAA, deleted.size());
        const AbiImports imports;
        LoadOptions options;
        options.imports = &imports;
        options.pod_rules = false;
        MemorySource source(mover_bytes, true);
        REQUIRE(!Module::load(source, options, module));
        REQUIRE(!instance.start(module, host, {}));
        first_place = instance.memory().bytes;
    }
    Trap call(std::string_view name) {
        Trap trap = Trap::none;
        CHECK(!instance.call(*module.find(name), {}, {}, trap));
        return trap;
    }
    bool has_moved() { return instance.memory().bytes != first_place; }
    // It fits only if the pod moves down.
    static bool starts_large_pod() { return memory::LinearMemory().reserve(100'000); }

    TestPool pool{180'000};
    SlowNode node;
    PodHost host{node};
    Module module;
    Instance instance;
    const uint8_t *first_place = nullptr;
};

bool is_pod_taken = false;
bool take_pod(void *linear) {
    static_cast<memory::LinearMemory *>(linear)->release();
    return !std::exchange(is_pod_taken, true);
}

} // namespace

TEST_CASE("a pod that grows into the place of a deleted pod finds only zeros") {
    PodAboveGap pod;
    REQUIRE(pod.call("grow") == Trap::none);
    const PodMemory grown = pod.instance.memory();
    REQUIRE(grown.size == 2 * page_bytes);
    CHECK(pod.has_moved());
    CHECK(as_text({grown.bytes, 3}) == "PET");
    CHECK(std::all_of(grown.bytes + 12, grown.bytes + grown.size, [](uint8_t byte) { return byte == 0; }));
}

TEST_CASE("a running pod's memory does not move under a host function") {
    PodAboveGap pod;
    pod.node.on_log = [&pod] {
        CHECK(!PodAboveGap::starts_large_pod());
        CHECK(!pod.has_moved());
    };
    REQUIRE(pod.call("log") == Trap::none);
    CHECK(pod.has_moved());
    CHECK(pod.instance.memory().bytes[0] == 'P');
}

TEST_CASE("a paused call is pinned exactly if a Service call or a driver points into its memory") {
    for (const std::string_view name : {"call", "read", "sleep"}) {
        CAPTURE(name);
        PodAboveGap pod;
        REQUIRE(pod.call(name) == Trap::paused);
        CHECK(PodAboveGap::starts_large_pod() == (name == "sleep"));
        CHECK(pod.has_moved() == (name == "sleep"));
        CHECK(bool(pod.instance.stop(Trap::interrupted)));
        CHECK(PodAboveGap::starts_large_pod());
    }
}

TEST_CASE("memory.grow leaves the memory that is promised to a restarting container") {
    PodAboveGap pod;
    uint64_t promised = memory::pod_pool_free_bytes() - page_bytes + 1;
    memory::set_last_resort([](void * /*bytes*/) { return false; }, &promised,
                            [](void *bytes) { return *static_cast<uint64_t *>(bytes); });
    pod.call("grow");
    CHECK(pod.instance.memory_pages() == 1);
    promised--;
    pod.call("grow");
    CHECK(pod.instance.memory_pages() == 2);
}

TEST_CASE("only the node's thread takes a pod's memory as the last resort" *
          doctest::test_suite(tests::needs_counted_heap)) {
    const TestPool pool(100'000);
    memory::LinearMemory pod;
    REQUIRE(pod.reserve(90'000));
    memory::set_last_resort(take_pod, &pod);
    const auto take = [] {
        heap::limit(heap::use().live);
        void *block = memory::take_in_need(50'000);
        heap::limit(heap::unlimited);
        memory::give_back(block);
        return block != nullptr;
    };
    bool is_served = true;
    std::thread([&] { is_served = take(); }).join();
    CHECK(!is_served);
    CHECK(!is_pod_taken);
    CHECK(take());
    CHECK(is_pod_taken);
}

TEST_CASE("a text that has been checked grows without taking a pod's memory, whatever is free" *
          doctest::test_suite(tests::needs_counted_heap)) {
    for (size_t free_bytes = 1100; free_bytes < 12'000; free_bytes += 300) {
        const TestPool pool(20'000);
        memory::LinearMemory pod;
        REQUIRE(pod.reserve(10'000));
        const size_t gap_bytes = memory::largest_for_pod();
        heap::limit(heap::use().live);
        void *const gap = memory::take_anywhere(gap_bytes);
        is_pod_taken = false;
        memory::set_last_resort(take_pod, &pod);
        heap::limit(heap::use().live + free_bytes + 1000);
        size_t size = 0;
        for (std::string text; memory::has_room_for(text, 256); size += 256) {
            text.append(256, '.');
        }
        heap::limit(heap::unlimited);
        memory::give_back(gap);
        CHECK(gap != nullptr);
        CHECK(size > free_bytes / 4);
        REQUIRE(!is_pod_taken);
    }
}

TEST_CASE("brief buffers use the pool's slack before the heap's reserve, and leave the budget free" *
          doctest::test_suite(tests::needs_counted_heap)) {
    const TestPool pool(20'000);
    memory::expect_containers(1);
    void *const with_plenty = memory::take_briefly(2400);
    const size_t occupied_with_plenty = memory::pod_pool_occupied_bytes();
    memory::set_reserve(64'000);
    heap::limit(heap::use().live + 40'000);
    std::array<void *, 10> blocks{};
    std::ranges::generate(blocks, [] { return memory::take_briefly(2400); });
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    CHECK(occupied_with_plenty == 0);
    CHECK(memory::pod_pool_occupied_bytes() > 3 * 2400);
    CHECK(std::ranges::count(blocks, nullptr) == 0);
    memory::LinearMemory pod;
    CHECK(pod.reserve(memory::pod_pool_bytes() - limits::pod_pool_overhead_bytes));
    std::ranges::for_each(blocks, memory::give_back);
    memory::give_back(with_plenty);
    memory::expect_containers(0);
}

TEST_CASE("a JSON text that does not fit is empty, and a value is compared without a copy" *
          doctest::test_suite(tests::needs_counted_heap)) {
    const std::string text = R"({"a":[1,")" + std::string(9000, 'x') + R"("],"b":[1,"y"]})";
    PackedJson packed;
    REQUIRE(!PackedJson::parse(text, packed));
    const JsonView value = packed.root();
    const auto copy = [value] {
        JsonText made(JsonText::checked);
        made.put_value(value);
        return made.take();
    };
    CHECK(copy() == text);
    CHECK(checked_json(value) == text);
    heap::limit(heap::use().live + 8000);
    const bool is_refused = copy().empty() && !checked_json(value);
    const bool is_compared = starts_with_json(text, value) && !starts_with_json(text, value["b"]) &&
                             !starts_with_json(R"([1,"y")", value["b"]) &&
                             json_hash(value["a"]) != json_hash(value["b"]);
    heap::limit(heap::unlimited);
    CHECK(is_refused);
    CHECK(is_compared);
}

} // namespace kube32::wasm
