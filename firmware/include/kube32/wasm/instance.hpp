// A pod's module at work: memory, globals and tables of its own; calls under a deadline; its state in
// and out.
//
// All memory comes from a few allocations that are made at the start and given back at the end. After a trap
// the instance can be called again, with half-done state, as the module left it.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/wasm/module.hpp"
#include "kube32/wasm/stack.hpp"
#include "kube32/wasm/trap.hpp"

#include <memory>
#include <vector>

namespace kube32::wasm {

struct CallRecord;
struct Execution;

// A number of any type, as bits; f32 and i32 in the low word, a funcref as function index.
struct Value {
    uint8_t type;
    uint64_t bits;
};

// A pod's linear memory as host functions see it.
struct PodMemory {
    uint8_t *bytes;
    uint32_t size;
    uint64_t limit = 0; // what it may grow to
    // Whether `length` bytes lie in it from `pointer`.
    bool holds(uint32_t pointer, uint32_t length) const {
        return pointer <= size && length <= size - pointer;
    }
};

// The functions that the host offers. Called on the pod's thread, with a small C stack; they do not block:
// who has to wait sets Trap::paused, and its result is given to Instance::resume.
class Host {
  public:
    virtual ~Host() = default;
    // Calls the function that Imports::find gave `number` to. `arguments` are slots: an i64 takes two. The
    // result's bits are returned. `trap` set to anything but none leaves the call.
    virtual uint64_t call(uint16_t number, const uint32_t *arguments, PodMemory memory, Trap &trap) = 0;
    // Looked at every some thousand loop heads and calls: anything but none leaves the call.
    virtual Trap poll() = 0;
    // A call into the module has returned or failed.
    virtual void call_ended() {}
    // Whether the paused call's host function still points into the memory, which then must not move.
    virtual bool pins_memory() const { return false; }
};

// How much memory a pod gets: pages for a limit of a page or more, else bytes.
struct MemoryPlan {
    bool sub_page = false;
    uint64_t limit_bytes = 0;
    uint64_t most_bytes = 0;     // by the limit and the module's maximum
    uint64_t reserved_bytes = 0; // allocated at the start
};
Error plan_memory(const Module &module, std::optional<uint64_t> memory_limit, MemoryPlan &plan);

// A function that was under way: its number among those that the module defines, and how far into its
// translated code it was.
struct Frame {
    uint32_t function;
    uint32_t unit;
};

class Instance {
  public:
    Instance();
    ~Instance();
    Instance(const Instance &) = delete;
    Instance &operator=(const Instance &) = delete;

    struct Options {
        std::optional<uint64_t>
            memory_limit;         // in bytes; without: the module's maximum, capped by the contract
        Stack *stack = nullptr;   // must outlive the instance; without one it makes its own
        uint32_t stack_bytes = 0; // of its own stack; 0: the contract's
        bool restore = false;     // the start function is not run
        uint64_t call_timeout_ms = limits::pod_call_timeout_ms; // the host's, for the text of a deadline
        bool explains_oom = true; // a trap after a refused memory.grow names the limit
    };

    // Makes memory, tables and globals, runs active segments and the start function. Error of kind refused
    // when the module needs more than it may have, trap when a segment does not fit or the start function
    // fails; that one may pause as any call. `module` and `host` stay the caller's and must outlive the
    // instance. `trap` gets the start function's trap.
    Error start(const Module &module, Host &host, const Options &options, Trap *trap = nullptr);

    // Calls an export. `results` has room for as many as it gives. Error of kind trap; `trap` says which.
    // Paused is no Error: the call goes on with `resume`, and nothing else is called before.
    Error call(const Export &entry, std::span<const Value> arguments, std::span<Value> results, Trap &trap);
    // Goes on with the paused call. `bits` are the result of the host function that paused it.
    Error resume(uint64_t bits, std::span<Value> results, Trap &trap);
    bool paused() const { return paused_; }
    // Puts the paused call's frames back on the stack. False: there was no memory to save them, and only
    // `stop` is left.
    bool claim_stack();
    // Ends the paused call: deadline or interrupted. The module's state is half-done, as after a trap.
    Error stop(Trap why);

    // Where the last call failed, the innermost function first.
    std::vector<Frame> frames(Trap trap, size_t most) const;

    const Module &module() const { return *module_; }
    const MemoryPlan &plan() const { return plan_; }
    PodMemory memory();
    memory::LinearMemory &linear_memory() { return memory_; }
    // Gives the memory back before the end. No call is left then but `stop`.
    void give_memory();
    uint32_t memory_pages() const;
    uint64_t global_bits(uint32_t index) const { return globals_[index]; }
    void set_global(uint32_t index, uint64_t bits) { globals_[index] = bits; }
    std::span<const uint32_t> table(uint32_t index) const;
    // Gives a table a size and its entries; false without memory. Entries past the old size are null.
    bool resize_table(uint32_t index, uint32_t size);
    void set_table_entry(uint32_t index, uint32_t entry, uint32_t function);
    // Gives the memory a size, what is new or past `keep` is zero; false above the limit.
    bool resize_memory(uint32_t pages, uint32_t keep);
    uint64_t reserved_bytes() const { return memory_.size(); } // allocated for linear memory
    uint64_t most_bytes() const { return plan_.most_bytes; }   // by the limit and the module's maximum
    // Calls `found` with the text of each blocker: dropped segments.
    template <class Found> void blockers(Found found) const {
        for (const bool data : {true, false}) {
            const uint32_t count = data ? data_segments() : element_segments();
            for (uint32_t i = 0; i < count; i++) {
                if (is_dropped(data, i)) {
                    found(blocker_text(data, i));
                }
            }
        }
    }

  private:
    friend struct Work;
    uint32_t data_segments() const;
    uint32_t element_segments() const;
    bool is_dropped(bool data, uint32_t index) const;
    static std::string blocker_text(bool data, uint32_t index);
    Error make(const Module &module, Host &host, const Options &options);
    Error initialise();
    Trap run(uint32_t function);
    CallRecord *first_record() const;
    Error ended(Trap trap, std::span<Value> results);
    void show_table(uint32_t index);
    void set_pinned(bool is_pinned);
    size_t used_slots() const;
    void save_stack();
    bool holds_stack() const;
    void leave_stack();

    const Module *module_ = nullptr;
    Host *host_ = nullptr;
    MemoryPlan plan_;
    std::unique_ptr<Execution> execution_;
    memory::LinearMemory memory_;
    uint32_t pages_ = 0;
    std::unique_ptr<Stack> own_stack_;
    Stack *shared_stack_ = nullptr;
    std::span<uint32_t> stack_;       // its slots
    uint32_t *saved_stack_ = nullptr; // frames, then records, while another instance has the stack
    Array<uint64_t> globals_;
    std::unique_ptr<Array<uint32_t, TableAllocator>[]> tables_;
    Array<uint8_t> dropped_data_;
    Array<uint8_t> dropped_elements_;
    Unit entry_[4] = {}; // calls a function, then comes back
    Unit call_code_ = 0;
    Unit host_call_code_ = 0;
    uint64_t call_timeout_ms_ = 0;
    uint32_t called_ = 0;
    uint32_t missing_ = 0; // the import that the module called and the node does not have
    bool paused_ = false;
    bool is_pinned_ = false;
    bool explains_oom_ = true;
    bool grow_refused_ = false; // the last memory.grow of the running call
};

} // namespace kube32::wasm
