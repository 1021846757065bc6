// Native Xtensa code for a loaded module (docs/internals/interpreter.md, "Native code").
//
// It is compiled from the module's bytecode, which stays. While a Code object exists, the module's instances
// run it instead. They change engines between calls, and when a paused call resumes.
#pragma once

#include "kube32/generated/board.hpp"
#include "kube32/wasm/module.hpp"

#include <optional>

namespace kube32::wasm::native {

// Whether this firmware can run native code. The compiler itself works on any processor.
#ifdef __XTENSA__
inline constexpr bool is_available = board::has_native_code;
#else
inline constexpr bool is_available = false;
#endif

// What the runtime must know about a file of native code.
struct Layout {
    uint32_t bytes = 0;
    uint32_t memory_bytes = 0; // an instance with less memory runs as bytecode
    uint32_t start = 0;        // the offsets of three routines
    uint32_t enter = 0;
    uint32_t entered = 0;
};

// Works in steps of one function or one piece of the file, so that others can run between them.
class Compiler {
  public:
    enum class Status : uint8_t { working, done, unsupported, no_memory, refused };

    // The module must have its bytecode, and outlive the compiler.
    explicit Compiler(const Module &module);
    ~Compiler();

    // Finds the address of each function, and the file's size. Call it until it is no longer working.
    Status measure();
    // Instead of measuring, takes the addresses from a file. If they are wrong, `write` is refused.
    Status adopt(Bytes file);
    // Passes the file to the sink. Call it until it is no longer working. It is refused if the sink fails.
    Status write(CodeSink &sink);
    // Complete when measuring or writing is done.
    Layout layout() const;
    // After `unsupported`: the function that exceeds a limit, imports first. Nothing if the whole file does.
    std::optional<uint32_t> unsupported_function() const;

  private:
    class Work;
    std::unique_ptr<Work> work_;
};

struct State;

// A file that the Compiler has written or confirmed in this boot. Not thread-safe.
class Code {
  public:
    // `address` is that of `file` on the instruction bus.
    Code(const Module &module, Bytes file, uintptr_t address, const Layout &layout);
    // No instance of the module may have a paused call, unless `withdraw` has just succeeded.
    ~Code();
    Code(const Code &) = delete;
    Code &operator=(const Code &) = delete;

    // Moves all paused calls to the interpreter. It fails during a call of any pod, and without memory.
    [[nodiscard]] bool withdraw();

    const Module &module;
    const Bytes file;
    const uintptr_t address;
    const Layout layout;

  private:
    friend struct Registry;
    Code *next_ = nullptr;
    State *states_ = nullptr;
};

// The runtime sets this word while native code runs, and clears it for host functions. After a crash, a word
// that survives a reset therefore tells whether native code was running.
inline constexpr uint32_t activity_mark = 0x4B33324E; // "K32N"
void keep_activity_in(volatile uint32_t &word);

// Sets that word while the compiler works, because its crash would also recur in every boot.
class Activity {
  public:
    explicit Activity(bool is_active = true);
    ~Activity();
    Activity(const Activity &) = delete;
    Activity &operator=(const Activity &) = delete;

  private:
    const uint32_t before_;
};

// How often a call has begun or resumed in native code.
uint32_t entries();
// For tests: at most so many loop heads and calls precede the first poll of each run. 0 is no limit.
void limit_fuel(int32_t fuel);

} // namespace kube32::wasm::native
