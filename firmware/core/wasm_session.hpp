// A module and its instance, driven by commands of one line each. `Session::commands` lists them.
#pragma once

#include "session_node.hpp"

#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace kube32::core {

class Session {
  public:
    using Words = std::span<const std::string_view>;
    struct Command {
        std::string_view name;
        std::string_view usage; // what follows the name
        std::string_view help;
        size_t least; // words
        size_t most;
        bool needs_module;
        bool while_paused; // may also come when a call waits
        std::string (Session::*run)(Words words);
    };
    static std::span<const Command> commands();

    // Time does not pass in a session: a call has run too long when it has looked at the clock this often.
    static constexpr uint32_t usual_looks = 5000;
    static constexpr uint32_t endless_looks = ~uint32_t(0);
    explicit Session(uint32_t most_looks = usual_looks);
    ~Session();
    // The answer to a command, of one line.
    std::string command(std::string_view line);
    // How long it takes to write a snapshot of the instance to memory, and to load a module.
    uint64_t capture_ns();
    uint64_t load_ns(const std::string &path);
    // How long so many calls of an export take that has no parameters; 0 if there is none.
    uint64_t calls_ns(std::string_view name, uint32_t calls);
    // Sizes of the module, for benches.
    std::string figures() const;

  private:
    class SpecImports;
    class SpecHost;
    struct Loaded;
    // What was asked of the pod last, and is answered when it is done.
    enum class Asked : uint8_t { nothing, module, begin, request, event, tick, run, function };

    std::string module(Words words);
    std::string probe(Words words);
    std::string load(Words words, std::unique_ptr<Loaded> &into);
    std::string close(Words words);
    std::string heap(Words words);
    std::string entries(Words words);
    std::string clock(Words words);
    std::string call(Words words);
    std::string get(Words words);
    std::string begin(Words words);
    std::string request(Words words);
    std::string event(Words words);
    std::string tick(Words words);
    std::string run(Words words);
    std::string go(Words words);
    std::string late(Words words);
    std::string answer(Words words);
    std::string stop(Words words);
    std::string message(Words words);
    std::string sent(Words words);
    std::string said(Words words);
    std::string env(Words words);
    std::string arg(Words words);
    std::string demangle(Words words);
    std::string time(Words words);
    std::string unix_time(Words words);
    std::string reader(Words words);
    std::string put(Words words);
    std::string file(Words words);
    std::string capture(Words words);
    std::string restore(Words words);
    std::string places(Words words);
    std::string blockers(Words words);

    std::string go_on(const wasm::Outcome &outcome);
    std::string returned(wasm::Pod::Progress progress);
    std::string function_returned(Error error, wasm::Trap trap);
    Error function_goes_on(const wasm::Outcome &outcome, wasm::Trap &trap);
    std::string waits() const;
    std::string failed(const Error &error) const;
    std::string open_blockers() const;

    const uint32_t most_looks_;
    std::unique_ptr<SpecImports> imports_;
    std::unique_ptr<Loaded> pod_;
    Asked asked_ = Asked::nothing;
    std::vector<wasm::Value> results_; // of `call`
    // A request or an event stays here until the pod is done with it.
    std::vector<std::string> held_;
    std::vector<wasm::RequestHeader> headers_;
    wasm::Request request_;
};

} // namespace kube32::core
