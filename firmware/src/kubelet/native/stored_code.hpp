// One module's native code in flash. As with bytecode, a file is never trusted: it runs only after the
// compiler has produced the same bytes in this boot.
#pragma once

#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_files.hpp"
#include "kube32/wasm/native.hpp"

#include <optional>

namespace kube32::kubelet::native_code {

class StoredCode final : wasm::CodeSink {
  public:
    enum class Phase : uint8_t { waiting, comparing, measuring, writing, running, interrupted, failed };

    // The module must exist during `step`. `borrower` calls `give_way`.
    StoredCode(const wasm::Module &module, std::string path, FileBorrower &borrower)
        : module_(module), path_(std::move(path)), borrower_(borrower) {}

    Phase phase() const { return phase_; }
    bool has_work() const { return phase_ < Phase::running; }
    // Compiles one function, or writes one sector. A new file must leave `spared_bytes` of flash free.
    void step(uint64_t spared_bytes);
    // Starts again after an interruption.
    void retry();
    // Drops a file that is half written.
    void interrupt_writing();

    Bytes file() const { return file_.content(); }
    // Releases the file. False if its code cannot be withdrawn now.
    bool give_way();

  private:
    using Status = wasm::native::Compiler::Status;
    Error take(Bytes piece) override;
    void open();
    void compare();
    void measure(uint64_t spared_bytes);
    void write();
    void begin_measuring();
    void run();
    void end(Phase phase);

    const wasm::Module &module_;
    const std::string path_;
    FileBorrower &borrower_;
    Phase phase_ = Phase::waiting;
    std::optional<wasm::native::Compiler> compiler_;
    std::optional<platform::NewFile> draft_;
    size_t compared_ = 0;
    platform::KeptFile file_;
    std::optional<wasm::native::Code> code_;
};

} // namespace kube32::kubelet::native_code
