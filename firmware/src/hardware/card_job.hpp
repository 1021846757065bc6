// One blocking operation on the card. It does not allocate, because it runs outside the event loop.
#pragma once

#include "kube32/hardware/card.hpp"

namespace kube32::hardware {

class CardJob final : public SlowJob {
  public:
    using Operation = int32_t (CardJob::*)();
    CardJob(SlotCard &card, Operation operation, std::string_view relative_path);
    // Of a rename.
    void set_source(std::string_view relative_path);
    void work() override;

    int32_t probe();
    int32_t size();
    int32_t read();
    int32_t write();
    int32_t create();
    int32_t restore();
    int32_t make_directory();
    int32_t remove();
    int32_t rename();
    int32_t list();
    int32_t measure();

    std::string path;
    std::string other; // the source of a rename, or the name after which a list begins
    std::string data;  // sized by the caller; the job may shorten it
    wasm::VolumeSpace space;
    uint32_t at = 0;
    char mark = '/';
    bool is_durable = true;
    int32_t result = 0; // an error from the start keeps the job from running
    bool knows_space = false;
    CardSlot::State state = CardSlot::State::empty;

  private:
    std::string locate(std::string_view relative_path);
    bool move(const std::string &from, const std::string &to);
    int32_t rename_file();
    int32_t rename_directory();
    int open(int mode);
    int32_t close();

    SlotCard &card_;
    const Operation operation_;
    const bool is_pinned_;
    std::string replacement_; // takes the place of `path` if that is missing
};

} // namespace kube32::hardware
