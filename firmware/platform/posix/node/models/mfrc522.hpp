// An MFRC522 reader and one ISO 14443-A tag, from their specifications. As in hardware/mfrc522.py.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace kube32::hardware::models {

// Wakes, is selected one cascade level at a time, and halts. Any other frame sends it back to sleep.
class Tag {
  public:
    using Frame = std::vector<uint8_t>;

    explicit Tag(Frame uid = {}) : uid_(std::move(uid)) {}
    const Frame &uid() const { return uid_; }
    // Empty if it stays silent.
    Frame answer(const Frame &frame, uint32_t last_bits);

  private:
    Frame uid_;
    std::optional<size_t> level_; // the levels selected so far; none while it sleeps
    bool is_halted_ = false;
};

// A frame is exchanged at once. The tag hears it only with the antenna on and 100% ASK.
class Mfrc522 {
  public:
    Mfrc522() { reset(); }
    uint8_t read(uint8_t source);
    void write(uint8_t target, uint8_t value);

    Tag tag;

  private:
    void reset();
    void transceive(uint32_t last_bits);

    std::array<uint8_t, 64> registers_{};
    Tag::Frame fifo_;
};

} // namespace kube32::hardware::models
