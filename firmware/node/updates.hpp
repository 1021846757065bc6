// Updates of the firmware: from the first byte that comes to the verdict on what came.
#pragma once

#include "commands.hpp"
#include "slots.hpp"
#include "trial.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/kubelet/firmware.hpp"

#include <optional>

namespace kube32::node {

// What stands in each image, for programs that look into the file: its version, and what it is for.
[[gnu::noinline]] std::string_view image_mark();

class Updates final : public kubelet::Firmware {
  public:
    Updates(Machine &machine, Slots &slots, Commands &commands, Trial trial = Trial(),
            kubelet::ImageData *data = nullptr);

    // Judges the image that runs, if it is on trial.
    async::Task<void> judge(async::Loop &loop);
    // Does one step of the work that an update has left. It returns false if there is none now.
    bool work_ahead();

    const kubelet::FirmwareState &state() const override { return state_; }
    void was_told() override;
    void listen(std::function<void()> listener) override { listener_ = std::move(listener); }
    std::string other_slot() const override { return slots_.other(); }
    uint64_t room() const override { return slots_.room(); }
    kubelet::ImageData *data() const override { return data_; }
    bool roll_back_without_data() override;
    Error begin(const kubelet::Image &image, Bytes head) override;
    Error write(Bytes piece) override;
    Error finish() override;
    void drop() override;
    void start_anew() override { commands_.want_departure(); }

  private:
    Error note(const kubelet::Image &image, std::string_view cause, bool is_told);
    void remember(const kubelet::Image &image, std::string_view cause, bool is_told);
    void look_back();
    bool is_ready() const;
    bool is_unreached() const;
    void confirm();
    void give_up();
    void roll_back(std::string_view cause);
    Error open_slot(Bytes head);

    Machine &machine_;
    Slots &slots_;
    Commands &commands_;
    Trial trial_;
    kubelet::ImageData *const data_;
    kubelet::FirmwareState state_;
    std::function<void()> listener_;
    // The image that comes.
    kubelet::Image coming_;
    size_t received_bytes_ = 0;
    std::optional<Sha256> hash_;
};

} // namespace kube32::node
