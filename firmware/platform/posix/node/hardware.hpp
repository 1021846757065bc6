// --hardware: the real drivers on the models of a board.
#pragma once

#include "command_line.hpp"
#include "models/simulated_board.hpp"

#include "node/peripherals.hpp"

namespace kube32::node {

class SimulatedHardware {
  public:
    // Sets `line.options.hardware`, unless neither the option nor K32_CMD:BOARD names a board.
    Error start(async::Loop &loop, CommandLine &line, Machine &machine, Commands &commands);

  private:
    std::unique_ptr<hardware::models::SimulatedBoard> models_;
    std::optional<hardware::Board> board_;
};

} // namespace kube32::node
