// Hands the shared stack from one instance to another.
#include "execution.hpp"

#include "kube32/wasm/instance.hpp"

#include <algorithm>
#include <functional>

namespace kube32::wasm {

// The slots from the stack's start to the end of the innermost frame.
size_t Instance::used_slots() const {
    const Execution &x = *execution_;
    const auto &starts = module_->functions;
    const Unit *pc = x.pc - 1;
    const bool is_in_code = !starts.empty() && !std::less<>()(pc, starts[0]) &&
                            std::less<>()(pc, starts[0] + module_->code_units);
    // A function's code begins with its number of slots. An exported import has only its arguments.
    const size_t frame_slots = is_in_code ? *std::upper_bound(starts.begin(), starts.end(), pc)[-1]
                                          : module_->type_of(called_).param_slots;
    const auto before_records = size_t(reinterpret_cast<const uint32_t *>(x.records) - stack_.data());
    return std::min(size_t(x.frame - stack_.data()) + frame_slots, before_records);
}

void Instance::save_stack() {
    const std::span<uint32_t> frames = stack_.first(used_slots());
    const std::span<uint32_t> records(reinterpret_cast<uint32_t *>(execution_->records),
                                      stack_.data() + stack_.size());
    saved_stack_ = static_cast<uint32_t *>(memory::take_record(frames.size_bytes() + records.size_bytes()));
    if (saved_stack_ != nullptr) {
        std::memcpy(saved_stack_, frames.data(), frames.size_bytes());
        std::memcpy(saved_stack_ + frames.size(), records.data(), records.size_bytes());
    }
}

bool Instance::claim_stack() {
    Instance *const holder = shared_stack_->holder_;
    if (holder == this) {
        return true;
    }
    if (paused_ && saved_stack_ == nullptr) {
        return false;
    }
    if (holder != nullptr && holder->paused_) {
        holder->save_stack();
    }
    shared_stack_->holder_ = this;
    if (paused_) {
        const size_t frame_slots = used_slots();
        auto *const records = reinterpret_cast<uint32_t *>(execution_->records);
        std::memcpy(stack_.data(), saved_stack_, frame_slots * sizeof(uint32_t));
        std::memcpy(records, saved_stack_ + frame_slots,
                    size_t(stack_.data() + stack_.size() - records) * sizeof(uint32_t));
        memory::give_back(std::exchange(saved_stack_, nullptr));
    }
    return true;
}

bool Instance::holds_stack() const {
    return shared_stack_ != nullptr && shared_stack_->holder_ == this;
}

void Instance::leave_stack() {
    if (holds_stack()) {
        shared_stack_->holder_ = nullptr;
    }
    memory::give_back(std::exchange(saved_stack_, nullptr));
}

} // namespace kube32::wasm
