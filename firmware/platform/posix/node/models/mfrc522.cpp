#include "mfrc522.hpp"

#include <utility>

namespace kube32::hardware::models {

namespace {

namespace rc522 {
constexpr uint8_t command = 0x01, com_irq = 0x04, div_irq = 0x05, fifo_data = 0x09, fifo_level = 0x0A,
                  bit_framing = 0x0D, tx_mode = 0x12, rx_mode = 0x13, tx_control = 0x14, tx_ask = 0x15,
                  crc_result = 0x21, t_mode = 0x2A, version = 0x37;
constexpr uint8_t calc_crc = 0x03, transceive = 0x0C, soft_reset = 0x0F;
constexpr uint8_t tx_irq = 0x40, rx_irq = 0x20, timer_irq = 0x01, crc_irq = 0x04;
constexpr size_t fifo_bytes = 64;
} // namespace rc522

constexpr uint8_t reqa = 0x26, wupa = 0x52, hlta = 0x50, first_select = 0x93, cascade_tag = 0x88;

Tag::Frame with_crc(Tag::Frame data) {
    uint32_t crc = 0x6363;
    for (const uint8_t byte : data) {
        crc ^= byte;
        for (int i = 0; i < 8; i++) {
            crc = crc >> 1 ^ ((crc & 1) != 0 ? 0x8408 : 0);
        }
    }
    data.push_back(uint8_t(crc));
    data.push_back(uint8_t(crc >> 8));
    return data;
}

} // namespace

Tag::Frame Tag::answer(const Frame &frame, uint32_t last_bits) {
    const std::optional<size_t> level = std::exchange(level_, std::nullopt);
    const size_t levels = uid_.size() / 3;
    if (!level) {
        if (levels == 0 || last_bits != 7 ||
            !(frame == Frame{wupa} || (frame == Frame{reqa} && !is_halted_))) {
            return {};
        }
        level_ = 0;
        return {uint8_t((levels - 1) << 6 | 4), 0};
    }
    if (last_bits != 0) {
        return {};
    }
    if (*level == levels) {
        is_halted_ |= frame == with_crc({hlta, 0});
        return {};
    }
    const bool is_last = *level == levels - 1;
    const uint8_t *next = &uid_[3 * *level];
    Frame part = is_last ? Frame(next, next + 4) : Frame{cascade_tag, next[0], next[1], next[2]};
    part.push_back(part[0] ^ part[1] ^ part[2] ^ part[3]);
    const auto select = uint8_t(first_select + 2 * *level);
    if (frame == Frame{select, 0x20}) {
        level_ = level;
        return part;
    }
    if (frame == with_crc({select, 0x70, part[0], part[1], part[2], part[3], part[4]})) {
        level_ = *level + 1;
        return with_crc({uint8_t(!is_last ? 4 : levels == 1 ? 8 : 0)});
    }
    return {};
}

void Mfrc522::reset() {
    registers_ = {};
    registers_[rc522::command] = 0x20;
    registers_[rc522::com_irq] = 0x14;
    registers_[rc522::tx_control] = 0x80;
    registers_[rc522::version] = 0x92;
    fifo_.clear();
    tag = Tag(tag.uid()); // it loses power
}

uint8_t Mfrc522::read(uint8_t source) {
    if (source != rc522::fifo_data || fifo_.empty()) {
        return source == rc522::fifo_level ? uint8_t(fifo_.size()) : registers_[source];
    }
    const uint8_t first = fifo_.front();
    fifo_.erase(fifo_.begin());
    return first;
}

void Mfrc522::write(uint8_t target, uint8_t value) {
    const bool has_top_bit = (value & 0x80) != 0;
    if (target == rc522::fifo_data) {
        if (fifo_.size() < rc522::fifo_bytes) {
            fifo_.push_back(value);
        }
    } else if (target == rc522::fifo_level) {
        fifo_.resize(has_top_bit ? 0 : fifo_.size());
    } else if (target == rc522::com_irq || target == rc522::div_irq) {
        // Bit 7 says whether the marked bits are set or cleared.
        registers_[target] = ((registers_[target] & ~value) | (has_top_bit ? value : 0)) & 0x7F;
    } else if (target != rc522::version) {
        registers_[target] = value;
    }
    const uint8_t command = registers_[rc522::command] & 15;
    if (target == rc522::command && command == rc522::soft_reset) {
        reset();
    } else if (target == rc522::command && command == rc522::calc_crc) {
        const Tag::Frame checked = with_crc(std::exchange(fifo_, {}));
        registers_[rc522::crc_result] = checked.back();
        registers_[rc522::crc_result + 1] = checked[checked.size() - 2];
        registers_[rc522::div_irq] |= rc522::crc_irq;
    } else if (target == rc522::bit_framing && command == rc522::transceive && has_top_bit) {
        transceive(value & 7);
    } else if (target == rc522::tx_control && (value & 3) == 0) {
        tag = Tag(tag.uid());
    }
}

void Mfrc522::transceive(uint32_t last_bits) {
    const auto is_set = [this](uint8_t source, uint8_t bits) { return (registers_[source] & bits) != 0; };
    const Tag::Frame frame = std::exchange(fifo_, {});
    if (is_set(rc522::tx_control, 3) && is_set(rc522::tx_ask, 0x40)) {
        fifo_ = tag.answer(is_set(rc522::tx_mode, 0x80) ? with_crc(frame) : frame, last_bits);
    }
    if (is_set(rc522::rx_mode, 0x80) && !fifo_.empty()) {
        const Tag::Frame data(fifo_.begin(), fifo_.end() - 2);
        fifo_ = fifo_ == with_crc(data) ? data : Tag::Frame();
    }
    const uint8_t silence = is_set(rc522::t_mode, 0x80) ? rc522::timer_irq : 0;
    registers_[rc522::com_irq] |= rc522::tx_irq | (fifo_.empty() ? silence : rc522::rx_irq);
}

} // namespace kube32::hardware::models
