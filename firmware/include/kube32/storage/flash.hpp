// The flash under a log: what a log needs of it. On a board a Flash lies in internal RAM, and so does its
// buffer: from PSRAM flash is written in pieces of 32 bytes, with both cores stopped each time.
#pragma once

#include "kube32/base/error.hpp"
#include "kube32/formats/k32l.hpp"
#include "kube32/generated/k32l_layout.hpp"

namespace kube32 {

// Sectors that are erased as a whole (to 0xFF), then programmed in places that are still erased. An Error of
// kind io is one sentence that names the flash and the cause.
class Flash {
  public:
    virtual ~Flash() = default;
    virtual const k32l::Geometry &geometry() const = 0;
    // All of it as it reads now, mapped into the address space; operations that are not synced are seen.
    // Stays valid.
    virtual Bytes image() const = 0;
    virtual Error erase(uint32_t slot) = 0;
    // A chip erases an aligned block in the time of three or four sectors, but stops the node for that long.
    static constexpr uint32_t block_sectors = 16;
    virtual bool can_erase_block() const { return false; }
    virtual Error erase_block(uint32_t first_slot) {
        Error error;
        for (uint32_t slot = first_slot; !error && slot < first_slot + block_sectors; slot++) {
            error = erase(slot);
        }
        return error;
    }
    // Writes within one sector, where it is erased.
    virtual Error program(uint64_t offset, Bytes data) = 0;
    // Returns when all operations until now are durable; after an Error they may be or not.
    virtual Error sync() = 0;
    // Where a log puts together what it programs next.
    MutableBytes buffer() { return buffer_; }

  private:
    uint8_t buffer_[k32l::file_inline_bytes] = {}; // FlashFiles keeps what fits here in the log
};

} // namespace kube32
