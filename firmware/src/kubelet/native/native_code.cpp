// Decides when modules are compiled, and which files stay. A file is `native/MODULE.FIRMWARE` in the code
// cache.
#include "../native_code.hpp"

#include "probe.hpp"
#include "stored_code.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/native_code.hpp"

#include <algorithm>
#include <list>

namespace kube32::kubelet::native_code {

namespace {

using Phase = StoredCode::Phase;
using State = Engine::State;

// Compiling waits so long after a pod's start, a load or a migration.
constexpr uint32_t quiet_ms = 2000;
constexpr uint64_t compile_slice_ns = 4000000;
constexpr size_t firmware_name_digits = 16;
// How often the node checks whether an interrupted compilation can start again.
constexpr uint32_t look_ms = 5000;

// Each attempt may erase flash, so after the first few the pause between them doubles.
class BackOff {
  public:
    bool is_over(uint64_t now_ms) const { return now_ms >= next_ms_; }
    void count_attempt(uint64_t now_ms) {
        attempts_++;
        const bool is_free = attempts_ < free_attempts;
        const unsigned doublings = std::min(attempts_ - free_attempts, most_doublings);
        next_ms_ = is_free ? 0 : now_ms + (first_pause_ms << doublings);
    }

  private:
    static constexpr unsigned free_attempts = 3;
    static constexpr uint64_t first_pause_ms = 120000;
    static constexpr unsigned most_doublings = 5;
    unsigned attempts_ = 1;
    uint64_t next_ms_ = 0;
};

bool is_shortage(const Engine &engine) {
    return engine.state == State::no_flash || engine.state == State::no_memory;
}

class Cache final : FileBorrower {
  public:
    Cache(async::Loop &loop, Options options)
        : loop_(loop), options_(std::move(options)), folder_(options_.folder + "/native"),
          ending_("." + options_.firmware.substr(0, firmware_name_digits)), has_news_(loop), tasks_(loop) {}

    void start(platform::NativeCodePermit permit);
    void end_trial();
    void probe_if_due();
    bool is_on() const { return node_.engine.state == State::native; }
    double mops() const;
    Engine engine_of(const wasm::Module &module, uint64_t memory_bytes) const;
    void request(const std::shared_ptr<const wasm::Module> &module);
    void postpone();
    void pause() { quiet_until_ms_ = loop_.now_ms() + quiet_ms; }

  private:
    // An expired pointer still keeps the module's address from being reused.
    struct Entry {
        Entry(const std::shared_ptr<const wasm::Module> &of_module, std::string path, FileBorrower &borrower)
            : module(of_module), code(*of_module, std::move(path), borrower) {}
        std::weak_ptr<const wasm::Module> module;
        StoredCode code;
        Engine logged;
        BackOff back_off;
    };
    const Entry *find(const wasm::Module &module) const;
    bool give_back(const uint8_t *address) override;
    uint64_t used_bytes() const;
    bool is_probe_due() const;
    Entry *next_entry();
    bool is_waiting() const;
    void announce();
    async::Task<void> work();
    async::Task<void> compile_slice(Entry &entry);
    void prune() const;

    async::Loop &loop_;
    const Options options_;
    const std::string folder_;
    const std::string ending_;
    Probe node_;      // its engine is `compiling` until the probe has run
    Probe announced_; // with the result of `mops`
    BackOff probe_back_off_;
    std::list<Entry> entries_;
    uint64_t quiet_until_ms_ = 0;
    async::Signal has_news_;
    async::Tasks tasks_;
};

std::unique_ptr<Cache> cache;

void Cache::start(platform::NativeCodePermit permit) {
    if (permit != platform::NativeCodePermit::granted) {
        node_.engine = {permit == platform::NativeCodePermit::crashed ? State::crashed : State::disabled};
        return;
    }
    node_.engine = {options_.is_on_trial ? State::update_pending : State::compiling};
    announced_ = node_;
    pause();
    tasks_.spawn(work());
}

void Cache::end_trial() {
    if (node_.engine.state == State::update_pending) {
        node_.engine = {State::compiling};
        pause(); // the Node first shows that the update is confirmed
        has_news_.set();
    }
}

void Cache::probe_if_due() {
    if (!is_probe_due()) {
        return;
    }
    node_ = probe(folder_, ending_, *this);
    has_news_.set();
    pause();
    probe_back_off_.count_attempt(loop_.now_ms());
    if (node_.engine.state == State::probe_failed) {
        options_.on_failed_probe();
    }
}

bool Cache::is_probe_due() const {
    const bool has_space = node_.engine.state != State::no_flash || has_flash_for(node_.engine.number, 0);
    const bool can_repeat = is_shortage(node_.engine) && has_space && probe_back_off_.is_over(loop_.now_ms());
    return node_.engine.state == State::compiling || can_repeat;
}

double Cache::mops() const {
    const auto is_short = [](const Entry &entry) {
        return !entry.module.expired() && is_shortage(entry.code.engine());
    };
    return is_on() && std::ranges::none_of(entries_, is_short) ? node_.mops : 0;
}

const Cache::Entry *Cache::find(const wasm::Module &module) const {
    const auto found = std::ranges::find_if(
        entries_, [&](const Entry &entry) { return entry.module.lock().get() == &module; });
    return found == entries_.end() ? nullptr : &*found;
}

Engine Cache::engine_of(const wasm::Module &module, uint64_t memory_bytes) const {
    if (!is_on()) {
        return node_.engine;
    }
    const Entry *entry = find(module);
    if (entry == nullptr) {
        return {State::compiling};
    }
    const uint32_t assumed_bytes = entry->code.assumed_memory_bytes();
    return memory_bytes < assumed_bytes ? Engine{State::small_memory, assumed_bytes} : entry->code.engine();
}

void Cache::request(const std::shared_ptr<const wasm::Module> &module) {
    pause();
    entries_.remove_if([](const Entry &entry) { return entry.module.expired(); });
    if (find(*module) == nullptr) {
        const std::string path = folder_ + "/" + hex(module->digest) + ending_;
        entries_.emplace_back(module, path, static_cast<FileBorrower &>(*this));
    }
    has_news_.set();
}

void Cache::postpone() {
    pause();
    for (Entry &entry : entries_) {
        entry.code.interrupt_writing();
    }
}

// A module that was loaded twice has two entries with one file.
bool Cache::give_back(const uint8_t *address) {
    pause(); // the other file is still growing
    has_news_.set();
    for (Entry &entry : entries_) {
        const Bytes file = entry.code.file();
        const bool has_address = address >= file.data() && address < file.data() + file.size();
        if (has_address && !entry.code.give_way()) {
            return false;
        }
    }
    return true;
}

// A new file does not displace these.
uint64_t Cache::used_bytes() const {
    uint64_t bytes = 0;
    for (const Entry &entry : entries_) {
        bytes += entry.code.file().size();
    }
    return bytes;
}

// One module is compiled at a time.
Cache::Entry *Cache::next_entry() {
    for (Entry &entry : entries_) {
        if (entry.code.has_work()) {
            return &entry;
        }
    }
    for (Entry &entry : entries_) {
        if (entry.back_off.is_over(loop_.now_ms()) && entry.code.retry(used_bytes())) {
            entry.back_off.count_attempt(loop_.now_ms());
            return &entry;
        }
    }
    return nullptr;
}

bool Cache::is_waiting() const {
    const auto is_interrupted = [](const Entry &entry) { return entry.code.phase() == Phase::interrupted; };
    return is_shortage(node_.engine) || std::ranges::any_of(entries_, is_interrupted);
}

// Logs and reports what has changed. `give_back` cannot do that, because it is called during a flash write.
void Cache::announce() {
    const Probe now{node_.engine, mops()};
    bool has_changed = now.engine != announced_.engine || now.mops != announced_.mops;
    announced_ = now;
    for (Entry &entry : entries_) {
        const Engine engine = entry.code.engine();
        if (std::exchange(entry.logged, engine) == engine) {
            continue;
        }
        has_changed = true;
        const std::string name = hex(entry.module.lock()->digest).substr(0, 12);
        const bool is_native = engine.state == State::native;
        node_log::print("module " + name +
                        (is_native ? " runs as native code" : " runs as bytecode: " + engine.cause()));
    }
    if (has_changed) {
        options_.on_change();
    }
}

async::Task<void> Cache::work() {
    while (true) {
        has_news_.clear();
        entries_.remove_if([](const Entry &entry) { return entry.module.expired(); });
        announce();
        if (loop_.now_ms() < quiet_until_ms_) {
            co_await loop_.sleep(uint32_t(quiet_until_ms_ - loop_.now_ms()));
        } else if (is_probe_due()) {
            probe_if_due();
        } else if (Entry *entry = is_on() ? next_entry() : nullptr) {
            co_await compile_slice(*entry);
        } else if (is_waiting()) {
            co_await async::wait_for(loop_, has_news_, look_ms);
        } else {
            co_await has_news_.wait();
        }
    }
}

// It takes at most half of the time, so that requests are served at their usual speed between its slices.
async::Task<void> Cache::compile_slice(Entry &entry) {
    const uint64_t begun_ns = platform::monotonic_ns();
    do {
        entry.code.step(used_bytes());
    } while (entry.code.has_work() && platform::monotonic_ns() - begun_ns < compile_slice_ns);
    if (!entry.code.has_work()) {
        prune();
    }
    if (entry.code.phase() == Phase::interrupted) {
        pause();
    }
    co_await loop_.sleep(uint32_t((platform::monotonic_ns() - begun_ns) / 1000000));
}

// Deletes the files of other firmware, and those of modules that are neither loaded nor in the code cache.
void Cache::prune() const {
    for (const platform::FolderEntry &file : platform::folder_entries(folder_)) {
        const auto is_its_module = [&](const Entry &entry) {
            const auto module = entry.module.lock();
            return module != nullptr && file.name.starts_with(hex(module->digest));
        };
        const bool has_module = file.name.starts_with(probe_prefix) ||
                                std::ranges::any_of(entries_, is_its_module) ||
                                platform::exists(options_.folder + "/" + file.name);
        if (!file.name.ends_with(ending_) || !has_module) {
            platform::remove_file(folder_ + "/" + file.name);
        }
    }
}

} // namespace

bool start(async::Loop &loop, Options options) {
    const platform::NativeCodePermit permit = platform::native_code_permit();
    if (permit != platform::NativeCodePermit::no_psram) {
        cache = std::make_unique<Cache>(loop, std::move(options));
        cache->start(permit);
    }
    return cache != nullptr;
}

void probe_now() {
    if (cache != nullptr) {
        cache->probe_if_due();
    }
}

void end_trial() {
    if (cache != nullptr) {
        cache->end_trial();
    }
}

void stop() {
    cache.reset();
}

std::string_view engine() {
    return cache != nullptr && cache->is_on() ? "native" : "bytecode";
}

double mops() {
    return cache != nullptr ? cache->mops() : 0;
}

std::optional<Engine> engine_of(const wasm::Module &module, uint64_t memory_bytes) {
    return cache != nullptr ? std::optional(cache->engine_of(module, memory_bytes)) : std::nullopt;
}

void request(const std::shared_ptr<const wasm::Module> &module) {
    if (cache != nullptr) {
        cache->request(module);
    }
}

void postpone() {
    if (cache != nullptr) {
        cache->postpone();
    }
}

void pause() {
    if (cache != nullptr) {
        cache->pause();
    }
}

} // namespace kube32::kubelet::native_code
