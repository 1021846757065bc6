// The verb that works a board hard: random writes, pods that come, serve and go, power that fails in any
// operation of the flash, memory that runs out. What was acknowledged must be there, and at the end the heap
// must be what it was. In a board's build it all happens within the board's heap.
#include "verb.hpp"

#include "wasm_session.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/storage/flash_memory.hpp"
#include "kube32/storage/store.hpp"

#include <array>
#include <memory>

namespace kube32::core {

namespace {

constexpr size_t objects = 24;
constexpr size_t pods = 3;
constexpr uint64_t longest_object = 2500;
constexpr size_t node_bytes = 24 * 1024; // what the node keeps free of pods

class WorkClock final : public Clock {
  public:
    uint64_t now_ms() override { return now; }
    uint64_t now = 1000;
};

class Workday {
  public:
    Workday(uint64_t seed, Arguments modules)
        : modules_(modules),
          flash_({uint32_t(limits::journal_bytes / k32l::sector_bytes)}, MemoryFlash::Mode::flash, seed) {}

    bool boot();
    bool round();
    const std::string &wrong() const { return wrong_; }
    std::string summary() const;

  private:
    bool fail(std::string_view what, std::string_view detail = {});
    bool write();
    bool cut_power();
    bool work_pod();
    bool start_pod(std::unique_ptr<Session> &pod);
    bool look(size_t object, uint64_t expected, uint64_t also);
    static std::string key(size_t object);
    static std::string text(uint64_t version);

    Arguments modules_;
    MemoryFlash flash_;
    WorkClock clock_;
    std::unique_ptr<Journal> journal_;
    std::unique_ptr<Store> store_;
    std::array<std::unique_ptr<Session>, pods> pods_;
    std::array<uint64_t, objects> stored_{}; // the version that was acknowledged; 0: none
    uint64_t version_ = 0;
    uint64_t writes_ = 0;
    uint64_t refused_ = 0;
    uint64_t cuts_ = 0;
    uint64_t started_ = 0;
    uint64_t calls_ = 0;
    std::string wrong_;
};

bool Workday::fail(std::string_view what, std::string_view detail) {
    wrong_ = what;
    wrong_ += detail.empty() ? "" : ": ";
    wrong_ += detail;
    return false;
}

std::string Workday::summary() const {
    return "writes" + spaced(writes_) + " refused" + spaced(refused_) + " power-cuts" + spaced(cuts_) +
           " pods" + spaced(started_) + " calls" + spaced(calls_);
}

std::string Workday::key(size_t object) {
    return "/registry/configmaps/default/c" + std::to_string(object);
}

// Its length follows from the version, so that a part of another one would show.
std::string Workday::text(uint64_t version) {
    return R"({"kind":"ConfigMap","metadata":{"name":"c"},"data":{"version":")" + std::to_string(version) +
           R"(","filler":")" + std::string(version * 7919 % longest_object, 'x') + R"("}})";
}

bool Workday::boot() {
    store_.reset();
    journal_.reset();
    auto log = FlashLog::open(flash_, Journal::options(flash_.geometry()));
    if (!log) {
        return fail("the journal does not open", log.error().text());
    }
    journal_ = std::make_unique<Journal>(std::move(*log), clock_);
    store_ = std::make_unique<Store>(journal_.get());
    return true;
}

// Whether the store has one of two versions of an object, and all of it. It is what counts from now on.
bool Workday::look(size_t object, uint64_t expected, uint64_t also) {
    const EntryPtr found = store_->get(key(object));
    uint64_t version = 0;
    if (found != nullptr) {
        constexpr std::string_view before = "\"version\":\"";
        const std::string_view value(found->value);
        const size_t at = value.find(before) + before.size();
        version = decimal(value.substr(at, value.find('"', at) - at));
        const size_t stamp = value.find(",\"resourceVersion\":");
        const size_t filler = value.size() - value.find("\"filler\":\"");
        if (stamp == std::string_view::npos || filler != version * 7919 % longest_object + 13) {
            return fail("an object is damaged", value.substr(0, 200));
        }
    }
    if (version != expected && version != also) {
        return fail("an object is not what was acknowledged",
                    key(object) + " has" + spaced(version) + ", not" + spaced(expected));
    }
    stored_[object] = version;
    return true;
}

bool Workday::write() {
    const auto object = size_t(flash_.random(objects));
    const bool removes = stored_[object] != 0 && flash_.random(8) == 0;
    const uint64_t next = removes ? 0 : ++version_;
    // As a node does for a request's body. Building the text takes up to three times its length.
    if (!memory::has_room(memory::Work::keeps, 4 * longest_object)) {
        refused_++;
        return true;
    }
    const std::string name = key(object);
    const std::string value = text(next);
    writes_++;
    if (flash_.random(4) == 0) {
        heap::fail_at(1 + flash_.random(40));
    }
    const auto done = removes ? store_->remove(name, std::nullopt, false) : store_->put(name, value);
    heap::fail_at(0);
    if (done) {
        stored_[object] = next;
        return true;
    }
    refused_++;
    const ErrorKind kind = done.error().kind();
    if (kind == ErrorKind::io && flash_.is_off()) {
        // It may be there or not.
        flash_.reboot();
        return boot() && look(object, stored_[object], next);
    }
    if (kind != ErrorKind::full && kind != ErrorKind::memory) {
        return fail("a write failed", done.error().text());
    }
    return look(object, stored_[object], stored_[object]);
}

// In the middle of some writes; then everything that was acknowledged is there.
bool Workday::cut_power() {
    cuts_++;
    flash_.cut_after(1 + flash_.random(60));
    for (int turn = 0; turn < 40 && !flash_.is_off(); turn++) {
        const uint64_t before = refused_;
        if (!write()) {
            return false;
        }
        if (refused_ != before && !flash_.is_off()) {
            break; // it has booted again
        }
    }
    flash_.cut_after(0);
    if (!boot()) {
        return false;
    }
    for (size_t object = 0; object < objects; object++) {
        if (!look(object, stored_[object], stored_[object])) {
            return false;
        }
    }
    return true;
}

// A pod that finds no memory is refused, and leaves nothing behind.
bool Workday::start_pod(std::unique_ptr<Session> &pod) {
    if (!memory::has_room(memory::Work::grows, node_bytes)) {
        refused_++;
        return true;
    }
    const std::string line =
        "module " + percent(modules_[size_t(flash_.random(modules_.size()))]) + " pod grants=all";
    if (flash_.random(3) == 0) {
        heap::fail_at(1 + flash_.random(60));
    }
    pod = std::make_unique<Session>();
    std::string answer = pod->command(line);
    heap::fail_at(0);
    answer = answer == "ok" ? pod->command("begin") : answer;
    if (answer == "ok") {
        started_++;
        return true;
    }
    pod.reset();
    refused_++;
    if (answer.find("memory") == std::string::npos) {
        return fail("a pod does not start", answer);
    }
    return true;
}

bool Workday::work_pod() {
    std::unique_ptr<Session> &pod = pods_[size_t(flash_.random(pods))];
    if (pod == nullptr) {
        return start_pod(pod);
    }
    if (flash_.random(10) == 0) {
        pod.reset();
        return true;
    }
    calls_++;
    const std::string answer = pod->command("request GET / %");
    return answer.substr(0, 9) == "response " || fail("a pod does not answer", answer);
}

bool Workday::round() {
    clock_.now += 100;
    const uint64_t what = flash_.random(100);
    return what < 60 ? write() : what < 98 || modules_.empty() ? work_pod() : cut_power();
}

int work(Arguments arguments) {
    if (arguments.size() < 3) {
        return fail("usage: k32core workday ROUNDS SEED MODULE ...", 2);
    }
    const uint64_t rounds = decimal(arguments[0]);
    const heap::Use before = heap::use();
    heap::begin_peak();
    std::string wrong;
    std::string summary;
    {
        Workday day(decimal(arguments[1]), arguments.subspan(2));
        bool good = day.boot();
        for (uint64_t round = 0; good && round < rounds; round++) {
            good = day.round();
            if (!good) {
                wrong = "round" + spaced(round) + ": " + day.wrong();
            }
        }
        wrong += good || !wrong.empty() ? "" : day.wrong();
        summary = day.summary();
    }
    if (!wrong.empty()) {
        return fail(wrong);
    }
    const heap::Use after = heap::use();
    platform::print(summary + " heap-peak" + spaced(after.peak) + "\n");
    std::string().swap(summary);
    const size_t live = heap::use().live;
    if (live != before.live) {
        return fail("the heap has not got everything back:" + spaced(live) + " bytes live," +
                    spaced(before.live) + " before");
    }
    return 0;
}

} // namespace

std::span<const Verb> workday_verbs() {
    static constexpr Verb verbs[] = {
        {"workday", "ROUNDS SEED MODULE ...",
         "random writes, pods, power cuts and allocations that fail; then the heap must be as before", work},
    };
    return verbs;
}

} // namespace kube32::core
