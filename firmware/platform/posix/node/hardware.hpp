// --hardware: the real drivers on the models of a board.
#pragma once

#include "command_line.hpp"
#include "file_flash.hpp"
#include "folder_card.hpp"
#include "image_card.hpp"
#include "layout_file.hpp"
#include "models/simulated_board.hpp"
#include "timer_thread.hpp"

#include "node/peripherals.hpp"

namespace kube32::node {

class SimulatedHardware {
  public:
    // Sets `line.options.hardware`, unless neither the option nor K32_CMD:BOARD names a board.
    Error start(async::Loop &loop, CommandLine &line, Machine &machine, Commands &commands,
                hardware::models::Wires::Probes *probes = nullptr);

  private:
    Error insert_card(async::Loop &loop, const std::string &folder, Options &options);
    void open_flash_storage(async::Loop &loop, Options &options);

    LayoutFile file_;
    std::unique_ptr<hardware::models::SimulatedBoard> models_;
    std::optional<hardware::Board> board_;
    hardware::models::DriverMemory card_memory_ = hardware::models::driver_memory();
    std::optional<FolderCard> card_;
    FileFlash storage_image_;
    std::optional<ImageCard> flash_storage_;
    std::optional<TimerThread> timeouts_;
};

} // namespace kube32::node
