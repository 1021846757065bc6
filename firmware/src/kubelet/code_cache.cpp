// A look-up translates a module once, which also gives the size of its code. Storing it translates it again.
#include "code_cache.hpp"

#include "native_code.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/k32l_layout.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_code.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/storage/flash_files.hpp"
#include "kube32/wasm/pod_abi.hpp"

#include <algorithm>
#include <array>
#include <memory>

namespace kube32::kubelet {

namespace {

constexpr uint64_t slice_ns = 2000000;
constexpr size_t most_steps_before_code = 12; // one for each section
constexpr size_t firmware_digits = 16;
constexpr uint32_t first_write_pause_ms = 5000;
constexpr uint32_t most_write_pause_ms = 3600000;

class ComparingSink final : public wasm::CodeSink {
  public:
    explicit ComparingSink(Bytes stored) : rest_(as_text(stored)) {}
    Error take(Bytes piece) override {
        is_equal_ = is_equal_ && rest_.starts_with(as_text(piece));
        rest_.remove_prefix(is_equal_ ? piece.size() : 0);
        return {};
    }
    bool is_equal() const { return is_equal_ && rest_.empty(); }

  private:
    std::string_view rest_;
    bool is_equal_ = true;
};

class RamSink final : public wasm::CodeSink {
  public:
    Error take(Bytes piece) override {
        const auto *units = reinterpret_cast<const wasm::Unit *>(piece.data());
        return code.append(units, piece.size() / sizeof *units) ? Error() : Error(ErrorKind::memory, "");
    }

    Array<wasm::Unit> code;
};

void run_from(MappedModule &into, const void *code) {
    into.module.place_code(static_cast<const wasm::Unit *>(code));
    into.has_code = true;
}

} // namespace

class CodeCache::FileSink final : public wasm::CodeSink {
  public:
    FileSink(std::string place, size_t bytes, bool is_sealed)
        : file(std::move(place), bytes), hash(is_sealed ? std::make_unique<Sha256>() : nullptr) {}
    Error take(Bytes piece) override {
        if (hash != nullptr) {
            hash->update(piece);
        }
        return file.write(piece);
    }
    Error take_number(size_t number) {
        std::array<uint8_t, sizeof(uint32_t)> bytes{};
        store_le<uint32_t>(bytes.data(), uint32_t(number));
        return take(bytes);
    }

    platform::NewFile file;
    // Of what the translator has produced, not of what the flash holds.
    const std::unique_ptr<Sha256> hash;
};

std::string CodeCache::name_of(const std::string &digest) const {
    return digest + "." + options_.firmware.substr(0, firmware_digits);
}

// In slices, so that pods, the Lease and requests continue. The module's tables must leave the heap usable.
async::Task<Error> CodeCache::translate(MappedModule &into, wasm::CodeSink *sink) {
    into.module = wasm::Module();
    const wasm::AbiImports imports;
    wasm::LoadOptions options;
    options.imports = &imports;
    options.sink = sink;
    options.translates = sink != nullptr;
    wasm::MemorySource source(into.file.content(), true);
    wasm::ModuleReader reader(source, options, into.module);
    uint64_t begun_ns = platform::monotonic_ns();
    size_t steps = 0;
    for (bool has_more = true; has_more;) {
        has_more = reader.step();
        steps++;
        if (!memory::has_free(memory::Work::keeps, 0)) {
            co_return Error(ErrorKind::memory, words(text::statuses::no_memory_now));
        }
        // Until the tables are allocated, other work would split the gap that was reserved for them.
        const bool is_allocating = into.module.functions.empty() && steps < most_steps_before_code;
        if (has_more && !is_allocating && platform::monotonic_ns() - begun_ns > slice_ns) {
            if constexpr (wasm::native::is_available) {
                native_code::postpone();
            }
            co_await loop_.turn_of_others();
            begun_ns = platform::monotonic_ns();
        }
    }
    co_return reader.take_error();
}

async::Task<Error> CodeCache::look_up(MappedModule &into, const std::string &digest) {
    platform::KeptFile stored(options_.folder.empty() ? std::string() : file_of(digest));
    const auto sealed = CodeSeal(options_.seal_key, options_.firmware, digest).open(stored.content());
    ComparingSink sink(stored.content());
    Error error = co_await translate(into, sealed ? nullptr : &sink);
    if (error || hex(into.module.digest) != digest) {
        co_return error;
    }
    if (sealed) {
        if (!sealed->place_functions(into.module)) {
            co_return Error(ErrorKind::memory, words(text::statuses::no_memory_now));
        }
        into.has_code = true;
    } else if (sink.is_equal()) {
        run_from(into, stored.content().data());
    }
    if (into.has_code) {
        into.code_file = std::move(stored);
    }
    co_return Error();
}

// Appends the seal of a module whose code has just passed through `sink`, and has not been placed.
async::Task<Error> CodeCache::seal(const wasm::Module &module, FileSink &sink) {
    constexpr size_t offsets_per_step = wasm::CodeSink::piece_bytes / sizeof(uint32_t);
    for (size_t index = 0; index < module.functions.size(); index++) {
        if (index % offsets_per_step == 0) {
            co_await loop_.turn_of_others();
        }
        if (Error error = sink.take_number(reinterpret_cast<uintptr_t>(module.functions[index]))) {
            co_return error;
        }
    }
    if (Error error = sink.take_number(module.functions.size())) {
        co_return error;
    }
    const auto tag = CodeSeal(options_.seal_key, options_.firmware, hex(module.digest)).tag_of(*sink.hash);
    co_return tag ? sink.file.write(*tag) : Error(ErrorKind::memory, words(text::statuses::no_memory_now));
}

async::Task<Error> CodeCache::produce(MappedModule &into, const std::string &digest) {
    const size_t bytes = into.code_bytes();
    Error unstored;
    // A shorter file would be a record of the journal, which is copied into RAM to be read.
    if (bytes > k32l::file_inline_bytes && !options_.folder.empty()) {
        unstored = co_await store(into, digest, bytes);
        if (!unstored || unstored.kind() == ErrorKind::memory) {
            co_return unstored;
        }
    }
    Error error = co_await keep_in_ram(into, bytes);
    if (error && unstored) {
        error = Error::of(ErrorKind::memory, text::code::not_stored, uint64_t(bytes), unstored.text());
    }
    co_return error;
}

// Bytecode and native code. Returns whether there was any bytecode.
bool CodeCache::remove_other_firmware() {
    const std::string ending = name_of("");
    const auto remove_in = [&ending](const std::string &folder) {
        bool has_removed = false;
        for (const platform::FolderEntry &entry : platform::folder_entries(folder)) {
            if (contains(entry.name, ".") && !entry.name.ends_with(ending)) {
                has_removed = platform::remove_file(folder + "/" + entry.name) || has_removed;
            }
        }
        return has_removed;
    };
    remove_in(options_.folder + "/native");
    return remove_in(options_.folder);
}

async::Task<Error> CodeCache::store(MappedModule &into, const std::string &digest, size_t bytes) {
    if (const uint64_t free = platform::free_file_bytes(); free < bytes) {
        co_return Error::of(ErrorKind::full, text::code::flash_full, free);
    }
    if (loop_.now_ms() < next_write_ms_) {
        co_return Error::of(ErrorKind::io, text::code::write_paused);
    }
    if constexpr (board::has_native_code) { // which needs a large gap
        is_after_update_ = remove_other_firmware() || is_after_update_;
    }
    const size_t sealed_bytes = bytes + CodeSeal::bytes_for(into.module.functions.size());
    const bool is_sealed = !options_.seal_key.empty() && sealed_bytes <= platform::free_file_bytes();
    const size_t file_bytes = is_sealed ? sealed_bytes : bytes;
    const std::string_view ending = is_after_update_ ? retranslated_ending : ".part";
    FileSink sink(options_.folder + std::string(ending), file_bytes, is_sealed);
    Error error = co_await translate(into, &sink);
    if (!error && is_sealed) {
        error = co_await seal(into.module, sink);
    }
    error = error ? std::move(error) : sink.file.keep(file_of(digest));
    if (!error) {
        into.code_file = platform::KeptFile(file_of(digest)); // on flash, this checks the CRC
        if (into.code_file.content().size() != file_bytes) {
            error = Error::of(ErrorKind::io, text::code::differs);
        }
    }
    if (error.kind() == ErrorKind::memory) { // no fault of the flash; the pod's start has its own back-off
        co_return error;
    }
    if (error) { // the first failure is retried at once: it may have met another file that was being written
        next_write_ms_ = loop_.now_ms() + write_pause_ms_;
        write_pause_ms_ = std::clamp(2 * write_pause_ms_, first_write_pause_ms, most_write_pause_ms);
        co_return error;
    }
    write_pause_ms_ = 0;
    run_from(into, into.code_file.content().data());
    co_return Error();
}

async::Task<Error> CodeCache::keep_in_ram(MappedModule &into, size_t bytes) {
    RamSink sink;
    const size_t units = bytes / sizeof(wasm::Unit);
    if (!memory::has_room(memory::Work::queues, bytes) || !sink.code.reserve(units)) {
        co_return Error::of(ErrorKind::memory, text::statuses::no_memory_piece, platform::heap_largest_free(),
                            uint64_t(bytes));
    }
    Error error = co_await translate(into, &sink);
    if (!error) {
        into.module.own_code = std::move(sink.code);
        run_from(into, into.module.own_code.data());
    }
    co_return error;
}

void CodeCache::prune(const std::string &newest, const std::function<Need(const std::string &)> &need) {
    if (options_.folder.empty()) {
        return;
    }
    size_t unused = 0;
    for (const platform::FolderEntry &entry : platform::folder_entries(options_.folder)) {
        const std::string digest = entry.name.substr(0, entry.name.find('.'));
        const Need found = entry.name != name_of(digest) ? Need::none
                           : digest == newest            ? Need::running
                                                         : need(digest);
        if (found == Need::none || (found == Need::stored && ++unused > limits::node_cached_modules)) {
            platform::remove_file(options_.folder + "/" + entry.name);
        }
    }
}

} // namespace kube32::kubelet
