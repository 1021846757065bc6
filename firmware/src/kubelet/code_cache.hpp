// Translated code in files, which pods run in place. A file is named after the digests of module and
// firmware.
//
// The interpreter checks nothing, so a file is never trusted. Unless it has this board's seal, a load
// translates the module, one function at a time, and uses the file only if it holds exactly that code.
#pragma once

#include "code_seal.hpp"

#include "kube32/async/loop.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/module.hpp"

#include <functional>

namespace kube32::kubelet {

// A module with the files that it refers to. They stay in place while it exists.
struct MappedModule {
    platform::KeptFile file;
    platform::KeptFile code_file;
    wasm::Module module;
    bool has_code = false; // whether it can run

    size_t code_bytes() const { return module.code_units * sizeof(wasm::Unit); }
};

class CodeCache {
  public:
    struct Options {
        std::string folder;   // empty: all code is in RAM
        std::string firmware; // its digest, in hex
        // A secret that no file contains, and that outlives the cache. Empty: files get no seal.
        std::string_view seal_key = {};
    };
    CodeCache(async::Loop &loop, Options options) : loop_(loop), options_(std::move(options)) {}

    // Reads and validates `into.file`, and writes nothing. Sets `into.has_code` if the cache has its code.
    async::Task<Error> look_up(MappedModule &into, const std::string &digest);
    // After a look-up that found no code: stores it, or else keeps it in RAM. Fails with ErrorKind::memory.
    async::Task<Error> produce(MappedModule &into, const std::string &digest);

    enum class Need : uint8_t { none, stored, running };
    // Deletes the code of other firmware and of deleted modules, and unused code beyond node_cached_modules.
    void prune(const std::string &newest, const std::function<Need(const std::string &digest)> &need);

  private:
    class FileSink;
    // Without a sink, it skips the function bodies.
    async::Task<Error> translate(MappedModule &into, wasm::CodeSink *sink);
    async::Task<Error> seal(const wasm::Module &module, FileSink &sink);
    bool remove_other_firmware();
    async::Task<Error> store(MappedModule &into, const std::string &digest, size_t bytes);
    async::Task<Error> keep_in_ram(MappedModule &into, size_t bytes);
    std::string name_of(const std::string &digest) const;
    std::string file_of(const std::string &digest) const { return options_.folder + "/" + name_of(digest); }

    async::Loop &loop_;
    const Options options_;
    bool is_after_update_ = false; // this boot has found the code of other firmware
    // A pod retries its start every few seconds. After a failed write, that must not wear the flash.
    uint32_t write_pause_ms_ = 0;
    uint64_t next_write_ms_ = 0;
};

} // namespace kube32::kubelet
