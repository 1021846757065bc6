// One module's native code in flash. As with bytecode, a file is never trusted: it runs only after the
// compiler has produced the same bytes in this boot.
#pragma once

#include "../native_code.hpp"

#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_files.hpp"
#include "kube32/wasm/native.hpp"

#include <optional>

namespace kube32::kubelet::native_code {

// Whether a file of this size may be written. It must leave `spared_bytes` free.
bool has_flash_for(uint64_t bytes, uint64_t spared_bytes);

class StoredCode final : wasm::CodeSink {
  public:
    enum class Phase : uint8_t { waiting, comparing, measuring, writing, running, interrupted, failed };

    // The module must exist during `step`. `borrower` calls `give_way`.
    StoredCode(const wasm::Module &module, std::string path, FileBorrower &borrower)
        : module_(module), path_(std::move(path)), borrower_(borrower) {}

    Phase phase() const { return phase_; }
    bool has_work() const { return phase_ < Phase::running; }
    // The cause of an interruption stays while the module is compiled again.
    Engine engine() const { return engine_; }
    // What running code needs of an instance.
    uint32_t assumed_memory_bytes() const { return code_ ? code_->layout.memory_bytes : 0; }
    // Compiles one function, or writes one sector. A new file must leave `spared_bytes` of flash free.
    void step(uint64_t spared_bytes);
    // Starts again after an interruption, unless the flash is still too full. Returns whether it did.
    bool retry(uint64_t spared_bytes);
    // Drops a file that is half written.
    void interrupt_writing();

    Bytes file() const { return file_.content(); }
    // Releases the file. False if its code cannot be withdrawn now.
    bool give_way();

  private:
    using Status = wasm::native::Compiler::Status;
    Error take(Bytes piece) override;
    Status compile_piece();
    void open();
    void compare();
    void measure(uint64_t spared_bytes);
    bool keep();
    void write();
    void begin_measuring();
    void run();
    void end(Phase phase);
    void give_up(Engine why);

    const wasm::Module &module_;
    const std::string path_;
    FileBorrower &borrower_;
    Phase phase_ = Phase::waiting;
    Engine engine_;
    bool is_flash_full_ = false; // the draft has no place, or has lost it
    std::optional<wasm::native::Compiler> compiler_;
    std::optional<platform::NewFile> draft_;
    size_t compared_ = 0;
    platform::KeptFile file_;
    std::optional<wasm::native::Code> code_;
};

} // namespace kube32::kubelet::native_code
