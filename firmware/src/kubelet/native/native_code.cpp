// Decides when modules are compiled, and which files stay. A file is `native/MODULE.FIRMWARE` in the code
// cache.
#include "../native_code.hpp"

#include "../speed.hpp"
#include "stored_code.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/speed.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/native_code.hpp"

#include <algorithm>
#include <list>

namespace kube32::kubelet::native_code {

namespace {

using Phase = StoredCode::Phase;

// Compiling waits so long after a pod's start, a load or a migration.
constexpr uint32_t quiet_ms = 2000;
constexpr uint64_t compile_slice_ns = 4000000;
// Each attempt may erase flash.
constexpr unsigned most_attempts = 3;
constexpr size_t firmware_name_digits = 16;

class Cache final : FileBorrower {
  public:
    Cache(async::Loop &loop, const std::string &folder, const std::string &firmware)
        : loop_(loop), bytecode_folder_(folder), folder_(folder + "/native"),
          ending_("." + firmware.substr(0, firmware_name_digits)), tasks_(loop) {}

    Probe probe();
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
        unsigned attempts = 1;
    };
    Entry &add(const std::shared_ptr<const wasm::Module> &module, const std::string &name);
    std::shared_ptr<const wasm::Module> load_natively(Bytes content, const std::string &name);
    bool give_back(const uint8_t *address) override;
    void step(Entry &entry);
    Entry *next_entry();
    async::Task<void> compile();
    void prune() const;

    async::Loop &loop_;
    const std::string bytecode_folder_;
    const std::string folder_;
    const std::string ending_;
    std::list<Entry> entries_;
    uint64_t quiet_until_ms_ = 0;
    async::Tasks tasks_;
};

std::unique_ptr<Cache> cache;

Cache::Entry &Cache::add(const std::shared_ptr<const wasm::Module> &module, const std::string &name) {
    return entries_.emplace_back(module, folder_ + "/" + name + ending_, static_cast<FileBorrower &>(*this));
}

// Null if it has no native code.
std::shared_ptr<const wasm::Module> Cache::load_natively(Bytes content, const std::string &name) {
    const auto module = std::make_shared<wasm::Module>();
    wasm::MemorySource source(content);
    if (wasm::Module::load(source, {.pod_rules = false}, *module)) {
        return nullptr;
    }
    Entry &entry = add(module, name);
    while (entry.code.has_work()) {
        step(entry);
    }
    return entry.code.phase() == Phase::running ? module : nullptr;
}

// The modules with which a node checks and measures its interpreter.
Probe Cache::probe() {
    Probe found;
    const auto check = load_natively(speed::check_module, "probe-check");
    const uint32_t entries = wasm::native::entries();
    if (check != nullptr && check_results(*check)) {
        found.error = Error(ErrorKind::refused, "native code failed its probe, so pods run as bytecode");
    } else if (wasm::native::entries() != entries) {
        const auto kernel = load_natively(speed::module, "probe-speed");
        found.mops = kernel != nullptr ? measured_mops(*kernel) : 0;
    }
    entries_.clear();
    return found;
}

void Cache::request(const std::shared_ptr<const wasm::Module> &module) {
    pause();
    entries_.remove_if([](const Entry &entry) { return entry.module.expired(); });
    if (std::ranges::none_of(entries_, [&](const Entry &entry) { return entry.module.lock() == module; })) {
        add(module, hex(module->digest));
    }
    if (tasks_.size() == 0) {
        tasks_.spawn(compile());
    }
}

void Cache::postpone() {
    pause();
    for (Entry &entry : entries_) {
        entry.code.interrupt_writing();
    }
}

// A module that was loaded twice has two entries with one file.
bool Cache::give_back(const uint8_t *address) {
    for (Entry &entry : entries_) {
        const Bytes file = entry.code.file();
        if (address >= file.data() && address < file.data() + file.size()) {
            entry.attempts = most_attempts; // the flash is needed
            if (!entry.code.give_way()) {
                return false;
            }
        }
    }
    return true;
}

// A new file does not displace native code that is in use.
void Cache::step(Entry &entry) {
    uint64_t used_bytes = 0;
    for (const Entry &other : entries_) {
        used_bytes += other.code.file().size();
    }
    entry.code.step(used_bytes);
}

// One module is compiled at a time.
Cache::Entry *Cache::next_entry() {
    entries_.remove_if([](const Entry &entry) { return entry.module.expired(); });
    for (Entry &entry : entries_) {
        if (entry.code.phase() == Phase::interrupted && entry.attempts < most_attempts) {
            entry.attempts++;
            entry.code.retry();
        }
        if (entry.code.has_work()) {
            return &entry;
        }
    }
    return nullptr;
}

// It takes at most half of the time, so that requests are served at their usual speed between its slices.
async::Task<void> Cache::compile() {
    while (Entry *entry = next_entry()) {
        if (loop_.now_ms() < quiet_until_ms_) {
            co_await loop_.sleep(uint32_t(quiet_until_ms_ - loop_.now_ms()));
            continue;
        }
        const uint64_t begun_ns = platform::monotonic_ns();
        do {
            step(*entry);
        } while (entry->code.has_work() && platform::monotonic_ns() - begun_ns < compile_slice_ns);
        if (!entry->code.has_work()) {
            const bool runs = entry->code.phase() == Phase::running;
            const std::string name = hex(entry->module.lock()->digest).substr(0, 12);
            node_log::print("module " + name + (runs ? " runs as native code" : " runs as bytecode"));
            prune();
        }
        co_await loop_.sleep(uint32_t((platform::monotonic_ns() - begun_ns) / 1000000));
    }
}

// Deletes the files of other firmware, and those of modules that are neither loaded nor in the code cache.
void Cache::prune() const {
    for (const platform::FolderEntry &file : platform::folder_entries(folder_)) {
        const auto is_its_module = [&](const Entry &entry) {
            const auto module = entry.module.lock();
            return module != nullptr && file.name.starts_with(hex(module->digest));
        };
        const bool has_module = file.name.starts_with("probe-") ||
                                std::ranges::any_of(entries_, is_its_module) ||
                                platform::exists(bytecode_folder_ + "/" + file.name);
        if (!file.name.ends_with(ending_) || !has_module) {
            platform::remove_file(folder_ + "/" + file.name);
        }
    }
}

} // namespace

Probe start(async::Loop &loop, const std::string &folder, const std::string &firmware) {
    if (!platform::allows_native_code()) {
        return {};
    }
    cache = std::make_unique<Cache>(loop, folder, firmware);
    Probe probe = cache->probe();
    if (probe.mops == 0) {
        stop();
    }
    return probe;
}

void stop() {
    cache.reset();
}

std::string_view engine() {
    return cache != nullptr ? "native" : "bytecode";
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
