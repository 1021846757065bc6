// What the bootloader is on a chip: it starts the firmware from the slot in use. A process has its slots in
// DATA-DIR/firmware: two programs beside the one that was installed, which is there from the start.
//
// An image on trial runs as a child of the program that was started: when it ends or hangs, the one before
// comes back, and whoever waits for the process does not notice.
#pragma once

#include "node/trial.hpp"

#include "kube32/base/error.hpp"

#include <string>

namespace kube32::node {

// What is started next. It is kept in DATA-DIR/firmware/start; without the file it is what was installed.
struct Start {
    static constexpr char installed[] = "installed";
    enum class State : uint8_t { fresh, on_trial, good };

    std::string slot = installed;
    State state = State::good;
    std::string before = installed; // comes back after a trial
    std::string known{};            // the installed program as it was then
};

class Loader {
  public:
    // `words`: the command line, by which the program is started anew.
    Loader(const std::string &data_dir, char **words, Trial::Times times);

    // False: another process has the folder.
    bool lock();
    // Returns in the program that is to run, which may be another than the one that called.
    void start();
    // Starts the program again as a reset does. Returns with what `main` is to return.
    int start_anew();

    const std::string &folder() const { return folder_; }
    // Where the program lies that runs.
    const std::string &slot() const { return slot_; }
    Start next() const;
    Error choose(const Start &start) const;
    // Why the last image on trial ended; empty if nobody knows.
    std::string cause() const;
    // The process that was started: others wait for it, or end it.
    int process() const;

  private:
    bool has_begun();
    void run(const std::string &slot, bool is_child) const;
    [[noreturn]] void guard(int child) const;
    int wait_for(int child, bool &hung) const;
    std::string file(std::string_view name) const { return folder_ + "/" + std::string(name); }

    const std::string folder_;
    char **const words_;
    const Trial::Times times_;
    std::string slot_ = Start::installed;
    std::string installed_; // the path of that program
    int lock_ = -1;
    bool is_child_ = false;
};

// A path at which the running executable can be opened.
std::string own_program();

} // namespace kube32::node
