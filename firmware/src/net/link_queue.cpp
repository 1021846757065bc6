// Records lie one after the other, and move to the front when some are acknowledged.
#include "kube32/net/link_queue.hpp"

#include <algorithm>

namespace kube32::net {

namespace {

constexpr size_t queued_stream_at = 2;
constexpr size_t queued_type_at = 4;
constexpr size_t queued_payload_at = 5;

} // namespace

bool LinkQueue::has_space(size_t payload_bytes) const {
    return count_ < usb_link::window_frames && used_ + queued_payload_at + payload_bytes <= records_.size();
}

bool LinkQueue::push(usb_link::Type type, uint16_t stream, Bytes payload) {
    if (!has_space(payload.size())) {
        return false;
    }
    uint8_t *record = &records_[used_];
    store_le<uint16_t>(record, uint16_t(payload.size()));
    store_le<uint16_t>(record + queued_stream_at, stream);
    record[queued_type_at] = uint8_t(type);
    std::copy(payload.begin(), payload.end(), record + queued_payload_at);
    used_ += queued_payload_at + payload.size();
    count_++;
    return true;
}

size_t LinkQueue::offset_of(size_t index) const {
    size_t offset = 0;
    for (; index > 0; index--) {
        offset += queued_payload_at + load_le<uint16_t>(&records_[offset]);
    }
    return offset;
}

std::optional<LinkFrame> LinkQueue::next() const {
    if (sent_ == count_) {
        return std::nullopt;
    }
    const uint8_t *record = &records_[offset_of(sent_)];
    LinkFrame frame;
    frame.type = usb_link::Type(record[queued_type_at]);
    frame.stream = load_le<uint16_t>(record + queued_stream_at);
    frame.payload = {record + queued_payload_at, load_le<uint16_t>(record)};
    return frame;
}

void LinkQueue::acknowledge(uint8_t sequence) {
    const size_t frames = uint8_t(sequence - first_sequence_);
    if (frames == 0 || frames > count_) {
        return;
    }
    const size_t bytes = offset_of(frames);
    std::copy(records_.begin() + bytes, records_.begin() + used_, records_.begin());
    used_ -= bytes;
    count_ -= frames;
    sent_ -= std::min(sent_, frames);
    first_sequence_ = sequence;
}

} // namespace kube32::net
