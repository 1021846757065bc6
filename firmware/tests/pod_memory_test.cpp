// A pod on a heap that gives no more: its module loads or is refused, its calls answer or fail, and all is
// given back.
#include "testing.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/wasm/pod.hpp"

#include <optional>

using namespace kube32;
using namespace kube32::wasm;

namespace {

// Answers requests with a text of its data segment; a tick logs it and puts it into a channel.
constexpr uint8_t counter_bytes[] = {
    0,   97,  115, 109, 1,   0,   0,   0,   1,   30,  5,   96,  2,   127, 127, 0,   96,  3,   127, 127,
    127, 0,   96,  2,   127, 127, 1,   127, 96,  3,   127, 127, 127, 1,   127, 96,  1,   127, 1,   127,
    2,   109, 5,   3,   101, 110, 118, 7,   107, 51,  50,  95,  108, 111, 103, 0,   0,   3,   101, 110,
    118, 14,  107, 51,  50,  95,  114, 101, 115, 112, 95,  98,  101, 103, 105, 110, 0,   1,   3,   101,
    110, 118, 14,  107, 51,  50,  95,  114, 101, 115, 112, 95,  119, 114, 105, 116, 101, 0,   2,   3,
    101, 110, 118, 19,  107, 117, 98,  101, 51,  50,  95,  99,  104, 97,  110, 110, 101, 108, 95,  111,
    112, 101, 110, 0,   2,   3,   101, 110, 118, 19,  107, 117, 98,  101, 51,  50,  95,  99,  104, 97,
    110, 110, 101, 108, 95,  115, 101, 110, 100, 0,   3,   3,   4,   3,   4,   2,   4,   4,   4,   1,
    112, 0,   3,   5,   3,   1,   0,   1,   6,   6,   1,   127, 1,   65,  5,   11,  7,   37,  3,   9,
    107, 51,  50,  95,  97,  108, 108, 111, 99,  0,   5,   10,  107, 51,  50,  95,  104, 97,  110, 100,
    108, 101, 0,   6,   8,   107, 51,  50,  95,  116, 105, 99,  107, 0,   7,   9,   8,   1,   0,   65,
    1,   11,  2,   7,   7,   10,  56,  3,   5,   0,   65,  128, 8,   11,  17,  0,   65,  200, 1,   65,
    0,   65,  25,  16,  1,   65,  0,   65,  25,  16,  2,   11,  30,  0,   65,  0,   65,  25,  16,  0,
    65,  0,   65,  0,   16,  3,   65,  0,   65,  25,  16,  4,   26,  35,  0,   65,  1,   106, 36,  0,
    65,  0,   11,  11,  32,  1,   0,   65,  0,   11,  26,  116, 101, 120, 116, 47,  112, 108, 97,  105,
    110, 59,  32,  99,  104, 97,  114, 115, 101, 116, 61,  117, 116, 102, 45,  56,  0};

class QuietNode final : public PodServices, public Client {
  public:
    void log(std::string_view line) override { logged_ += line.size(); }
    uint64_t time_us() override { return 0; }
    uint64_t unix_ms() override { return 0; }
    uint32_t random() override { return 4; }
    std::optional<std::string_view> env(std::string_view) override { return std::nullopt; }
    bool has(abi::Grant) override { return true; }
    int32_t publish(std::string_view, Bytes) override { return 0; }
    ChannelTable &channels() override { return channels_; }
    FileTable &files() override { return files_; }
    Trap poll() override { return Trap::none; }

    void head(uint32_t status, const ResponseHeaders &) override { status_ = status; }
    int32_t body(Bytes piece) override { return int32_t(piece.size()); }
    void end() override {}
    void answer(uint32_t status, std::string_view) override { status_ = status; }

    size_t logged() const { return logged_; }
    uint32_t status() const { return status_; }

  private:
    size_t logged_ = 0;
    uint32_t status_ = 0;
    ChannelHub hub_;
    ChannelTable channels_{hub_, ""};
    FileTable files_;
};

// Whether the pod ran from its module to its second call. What does not is refused for want of memory.
bool lives(bool mapped) {
    QuietNode node;
    PodHost host(node);
    Module module;
    Instance instance;
    const AbiImports imports;
    LoadOptions options;
    options.imports = &imports;
    MemorySource source(counter_bytes, mapped);
    Error error = Module::load(source, options, module);
    if (!error) {
        Instance::Options start;
        start.memory_limit = 4096;
        start.stack_bytes = 1024;
        error = instance.start(module, host, start);
    }
    if (error) {
        REQUIRE(error.kind() == ErrorKind::memory);
        return false;
    }
    Pod pod(instance, host, false);
    REQUIRE(pod.tick() == Pod::Progress::done);
    REQUIRE(pod.handle({"GET", "/", {}, {}}, node) == Pod::Progress::done);
    REQUIRE(node.logged() != 0);
    REQUIRE(node.status() == 200);
    return true;
}

} // namespace

TEST_CASE("whichever allocation fails, a pod runs or is refused, and nothing is left" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    for (const bool mapped : {false, true}) {
        memory::set_reserve(limits::memory_reserve_bytes);
        const size_t before = heap::use().live;
        int refused = 0;
        for (uint64_t number = 1;; number++) {
            const uint64_t allocated = heap::use().allocated;
            heap::fail_at(number);
            refused += !lives(mapped);
            heap::fail_at(0);
            CHECK(heap::use().live == before);
            if (heap::use().allocated - allocated < number) {
                break;
            }
        }
        CHECK(refused > 10);
        memory::set_reserve(0);
    }
}
