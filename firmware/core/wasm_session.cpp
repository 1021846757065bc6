// The commands of a session that make and call pods. The contract tests and the WebAssembly spec suite are
// driven with them.
#include "wasm_session.hpp"

#include "session_module.hpp"
#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/wasm/places.hpp"
#include "kube32/wasm/symbols.hpp"

#include <algorithm>

namespace kube32::core {

using namespace wasm;

namespace {

std::string exited(int32_t code) {
    std::string text("exit ");
    Field(code).append_to(text);
    return text;
}

} // namespace

std::span<const Session::Command> Session::commands() {
    constexpr size_t any = ~size_t(0);
    static constexpr Command all[] = {
        {"module",
         "FILE [pod] [restore] [memory=BYTES] [grants=NAME,...|all] [slice=LOOKS] [claimless] "
         "[mapped] [stack=BYTES] [engine=native|alternating] [fuel=COUNT]",
         "loads and starts a module: ok, refused WHY, trap WHY; mapped: as one that lies in flash; engine: "
         "compiles and checks it, and on Xtensa runs that code; fuel: polls so soon after each pause",
         1, 10, false, true, &Session::module},
        {"probe", "FILE [...]", "the same, and forgets it", 1, 10, false, true, &Session::probe},
        {"close", "", "forgets the module", 0, 0, false, true, &Session::close},
        {"heap", "", "heap BYTES in use", 0, 0, false, true, &Session::heap},
        {"entries", "", "entries COUNT: how often a call has begun or resumed in native code", 0, 0, false,
         true, &Session::entries},
        {"clock", "", "clock NANOSECONDS; on an emulator that counts them, instructions", 0, 0, false, true,
         &Session::clock},
        {"begin", "", "k32_init or k32_restored: ok", 0, 0, true, false, &Session::begin},
        {"request", "METHOD TARGET BODY [NAME=VALUE ...]", "response STATUS BODY [NAME=VALUE ...] [trap WHY]",
         3, any, true, false, &Session::request},
        {"event", "TOPIC DATA", "ok", 2, 2, true, false, &Session::event},
        {"tick", "", "ok, or ok MS until it wants the next one", 0, 0, true, false, &Session::tick},
        {"run", "", "the entry point: exit CODE", 0, 0, true, false, &Session::run},
        {"call", "EXPORT [TYPE:HEX ...]", "any function: values [TYPE:HEX ...]", 1, any, true, false,
         &Session::call},
        {"go", "", "what the paused call waits for is there, or its time has passed", 0, 0, true, true,
         &Session::go},
        {"late", "", "its time is over without it; a client that was waited for has gone", 0, 0, true, true,
         &Session::late},
        {"answer", "STATUS BODY", "answers k32_http_call; STATUS may be an error", 2, 2, true, true,
         &Session::answer},
        {"stop", "", "the node ends the paused call: trap WHY", 0, 0, true, true, &Session::stop},
        {"message", "CHANNEL DATA", "puts a message into a channel that the pod has open: ok or full", 2, 2,
         true, true, &Session::message},
        {"sent", "", "the response as far as the client has it", 0, 0, true, true, &Session::sent},
        {"said", "", "said [log LINE] [publish TOPIC DATA] ... since the last time", 0, 0, true, true,
         &Session::said},
        {"env", "NAME VALUE", "sets a variable", 2, 2, true, true, &Session::env},
        {"arg", "WORD", "appends to argv", 1, 1, true, true, &Session::arg},
        {"demangle", "SYMBOL", "the name that a backtrace shows", 1, 1, false, true, &Session::demangle},
        {"time", "MS", "sets the pod's clock", 1, 1, true, true, &Session::time},
        {"unix", "MS", "sets the wall clock", 1, 1, true, true, &Session::unix_time},
        {"reader", "BYTES", "the client takes so many bytes before it has to be waited for", 1, 1, true, true,
         &Session::reader},
        {"put", "PATH DATA",
         "puts a file into the pod's claim, which is mounted at /data; a PATH/ is a directory", 2, 2, true,
         true, &Session::put},
        {"file", "PATH", "file DATA, or none", 1, 1, true, true, &Session::file},
        {"get", "GLOBAL", "values TYPE:HEX", 1, 1, true, true, &Session::get},
        {"capture", "FILE", "writes a snapshot: ok SHA256, refused WHY", 1, 1, true, false,
         &Session::capture},
        {"restore", "FILE", "into a module that was started with restore: ok, refused WHY", 1, 1, true, false,
         &Session::restore},
        {"places", "", "places [WHERE] ... of the trap of the last call; needs a mapped module", 0, 0, true,
         false, &Session::places},
        {"blockers", "", "blockers [WHY] ...", 0, 0, true, false, &Session::blockers},
    };
    return all;
}

Session::Session(uint32_t most_looks) : most_looks_(most_looks), imports_(std::make_unique<SpecImports>()) {}

Session::~Session() = default;

std::string Session::command(std::string_view line) {
    std::vector<std::string_view> words;
    while (!line.empty()) {
        const size_t end = std::min(line.find(' '), line.size());
        if (end != 0) {
            words.push_back(line.substr(0, end));
        }
        line.remove_prefix(std::min(end + 1, line.size()));
    }
    for (const Command &known : commands()) {
        if (words.empty() || words[0] != known.name || words.size() - 1 < known.least ||
            words.size() - 1 > known.most) {
            continue;
        }
        if (known.needs_module && !pod_) {
            return "error no module";
        }
        if (asked_ != Asked::nothing && !known.while_paused) {
            return "error a call waits";
        }
        return (this->*known.run)(Words(words).subspan(1));
    }
    return "error no such command";
}

// --- loading

std::string Session::module(Words words) {
    pod_.reset();
    asked_ = Asked::nothing;
    std::unique_ptr<Loaded> loaded;
    std::string answer = load(words, loaded);
    if (answer != "ok") {
        return answer;
    }
    pod_ = std::move(loaded);
    asked_ = pod_->instance.paused() ? Asked::module : Asked::nothing;
    return asked_ == Asked::nothing ? answer : returned(Pod::Progress::waits);
}

std::string Session::probe(Words words) {
    std::unique_ptr<Loaded> loaded;
    return load(words, loaded);
}

std::string Session::load(Words words, std::unique_ptr<Loaded> &into) {
    auto content = platform::read_file(unpercent(words[0]));
    if (!content) {
        return "error " + std::string(content.error().text());
    }
    LoadOptions options;
    options.pod_rules = false;
    options.imports = imports_.get();
    Instance::Options start;
    uint32_t slice = 0;
    bool claim = true;
    bool mapped = false;
    std::string_view grants;
    std::string_view engine;
    uint32_t fuel = 0;
    for (const std::string_view word : words.subspan(1)) {
        if (word == "pod") {
            options.pod_rules = true;
        } else if (word == "restore") {
            start.restore = true;
        } else if (word == "claimless") {
            claim = false;
        } else if (word == "mapped") {
            mapped = true;
        } else if (word.substr(0, 7) == "memory=") {
            start.memory_limit = decimal(word.substr(7));
        } else if (word.substr(0, 6) == "stack=") {
            start.stack_bytes = uint32_t(decimal(word.substr(6)));
        } else if (word.substr(0, 6) == "slice=") {
            slice = uint32_t(decimal(word.substr(6)));
        } else if (word.substr(0, 7) == "grants=") {
            grants = word.substr(7);
        } else if (word.substr(0, 7) == "engine=") {
            engine = word.substr(7);
        } else if (word.substr(0, 5) == "fuel=") {
            fuel = uint32_t(decimal(word.substr(5)));
        } else {
            return "error unknown option";
        }
    }
    start.explains_oom = options.pod_rules;
    into = std::make_unique<Loaded>(fuel != 0 ? endless_looks : most_looks_, slice, claim);
    native::limit_fuel(int32_t(fuel));
    into->node.grant(grants);
    into->content = std::move(*content);
    MemorySource source(into->content, mapped);
    Error error = Module::load(source, options, into->module);
    if (error) {
        return "refused " + std::string(error.text());
    }
    if (!mapped) {
        into->content = {};
    }
    if (const std::string why = engine.empty() ? "" : into->engine.choose(engine, into->module);
        !why.empty()) {
        return "error " + why;
    }
    if (!engine.empty()) {
        into->engine.share_stack(start);
    }
    error = into->instance.start(into->module, into->host, start);
    if (error) {
        return failed(error);
    }
    into->pod.emplace(into->instance, into->host.pod, start.restore);
    return "ok";
}

std::string Session::close(Words) {
    pod_.reset();
    asked_ = Asked::nothing;
    results_ = {};
    held_ = {};
    headers_ = {};
    return "ok";
}

std::string Session::heap(Words) {
    return "heap" + spaced(platform::heap_used());
}

std::string Session::clock(Words) {
    return "clock" + spaced(platform::monotonic_ns());
}

std::string Session::entries(Words) {
    return "entries" + spaced(native::entries());
}

std::string Session::demangle(Words words) {
    return percent(demangled(unpercent(words[0])));
}

// --- calls

std::string Session::begin(Words) {
    asked_ = Asked::begin;
    pod_->node.begin_call();
    return returned(pod_->pod->begin());
}

std::string Session::request(Words words) {
    asked_ = Asked::request;
    held_.clear();
    for (const std::string_view &word : words) {
        const size_t middle = &word - words.data() < 3 ? std::string_view::npos : word.find('=');
        held_.push_back(unpercent(word.substr(0, middle)));
        if (middle != std::string_view::npos) {
            held_.push_back(unpercent(word.substr(middle + 1)));
        }
    }
    headers_.clear();
    for (size_t i = 3; i + 1 < held_.size(); i += 2) {
        headers_.push_back({held_[i], held_[i + 1]});
    }
    request_ = {held_[0], held_[1], headers_, as_bytes(held_[2])};
    pod_->node.begin_call();
    pod_->node.begin_response();
    return returned(pod_->pod->handle(request_, pod_->node));
}

std::string Session::event(Words words) {
    asked_ = Asked::event;
    held_ = {unpercent(words[0]), unpercent(words[1])};
    pod_->node.begin_call();
    return returned(pod_->pod->event(held_[0], as_bytes(held_[1])));
}

std::string Session::tick(Words) {
    asked_ = Asked::tick;
    pod_->node.begin_call();
    return returned(pod_->pod->tick());
}

std::string Session::run(Words) {
    asked_ = Asked::run;
    pod_->node.begin_call();
    return returned(pod_->pod->run());
}

std::string Session::call(Words words) {
    const Export *entry = pod_->module.find(unpercent(words[0]));
    if (entry == nullptr || entry->kind != ExportKind::func) {
        return "error no such function";
    }
    std::vector<Value> arguments;
    for (const std::string_view word : words.subspan(1)) {
        Value value{};
        if (!parse(word, value)) {
            return "error no value: " + std::string(word);
        }
        arguments.push_back(value);
    }
    asked_ = Asked::function;
    results_.assign(pod_->module.type_of(entry->index).results, {});
    pod_->node.begin_call();
    Trap trap;
    Error error = pod_->instance.call(*entry, arguments, results_, trap);
    return function_returned(std::move(error), trap);
}

std::string Session::function_returned(Error error, Trap trap) {
    while (trap == Trap::paused && pod_->host.pod.wish().kind == Wish::Kind::turn) {
        error = function_goes_on({}, trap);
    }
    if (trap == Trap::paused) {
        return waits();
    }
    asked_ = Asked::nothing;
    pod_->last_trap = trap;
    if (error) {
        return trap == Trap::exited ? exited(pod_->host.pod.exit_code()) : failed(error);
    }
    std::string text("values");
    for (const Value &value : results_) {
        text += shown(value);
    }
    return text;
}

std::string Session::places(Words) {
    std::string text("places");
    if (pod_->last_trap != Trap::none) {
        for (const Place &place : places_of(pod_->instance, pod_->last_trap)) {
            text += " " + percent(place.text());
        }
    }
    return text;
}

// The answer to what was asked, or what the call waits for. Nobody is here who could take turns with it.
std::string Session::returned(Pod::Progress progress) {
    while (progress == Pod::Progress::waits && pod_->host.pod.wish().kind == Wish::Kind::turn) {
        pod_->engine.paused();
        progress = pod_->pod->go_on();
    }
    if (progress == Pod::Progress::waits) {
        return waits();
    }
    const Asked asked = std::exchange(asked_, Asked::nothing);
    if (progress == Pod::Progress::ended) {
        return exited(pod_->pod->exit_code());
    }
    std::string text = progress == Pod::Progress::failed ? failed(pod_->pod->error()) : "ok";
    if (asked == Asked::request) {
        return pod_->node.response() + (text == "ok" ? "" : " " + text);
    }
    return asked == Asked::tick && pod_->pod->next_tick_ms() != 0 && text == "ok"
               ? text + spaced(pod_->pod->next_tick_ms())
               : text;
}

std::string Session::failed(const Error &error) const {
    std::string text = error.kind() == ErrorKind::trap       ? "trap "
                       : error.kind() == ErrorKind::argument ? "error "
                                                             : "refused ";
    text += error.text();
    std::replace_if(
        text.begin(), text.end(), [](char c) { return uint8_t(c) < 0x20; },
        '?'); // names of a module may have any
    return text;
}

// --- calls that wait

std::string Session::waits() const {
    const Wish &wish = pod_->host.pod.wish();
    switch (wish.kind) {
    case Wish::Kind::time:
        return "waits time" + spaced(wish.ms);
    case Wish::Kind::message:
        return "waits message" + spaced(wish.channel) + spaced(wish.ms);
    case Wish::Kind::room:
        return "waits room";
    default:
        return "waits answer" + spaced(wish.ms) + " " + percent(wish.call.method) + " " +
               percent(wish.call.url) + " " + percent(wish.call.headers) + " " +
               percent(as_text(wish.call.body)) + spaced(wish.call.capacity) + " " + percent(wish.call.chain);
    }
}

std::string Session::go_on(const Outcome &outcome) {
    if (asked_ != Asked::function) {
        pod_->engine.paused();
        return returned(pod_->pod->go_on(outcome));
    }
    Trap trap = Trap::none;
    Error error = function_goes_on(outcome, trap);
    return function_returned(std::move(error), trap);
}

Error Session::function_goes_on(const Outcome &outcome, Trap &trap) {
    trap = Trap::none;
    pod_->engine.paused();
    pod_->instance.claim_stack(); // the host function reads its arguments there
    const uint64_t bits = pod_->host.pod.go_on(outcome, pod_->instance.memory(), trap);
    return trap == Trap::paused ? Error() : pod_->instance.resume(bits, results_, trap);
}

std::string Session::go(Words) {
    if (asked_ == Asked::nothing) {
        return "error no call waits";
    }
    const Wish &wish = pod_->host.pod.wish();
    if (wish.kind == Wish::Kind::answer) {
        return "error the call waits for an answer";
    }
    pod_->node.pass_ms(wish.kind == Wish::Kind::time ? wish.ms : 0);
    pod_->node.client_reads();
    return go_on({});
}

std::string Session::late(Words) {
    if (asked_ == Asked::nothing) {
        return "error no call waits";
    }
    pod_->node.pass_ms(pod_->host.pod.wish().ms);
    return go_on({true, 0, {}});
}

std::string Session::answer(Words words) {
    if (asked_ == Asked::nothing || pod_->host.pod.wish().kind != Wish::Kind::answer) {
        return "error no call waits for an answer";
    }
    const bool negative = words[0][0] == '-';
    const auto number = int32_t(decimal(words[0].substr(negative ? 1 : 0)));
    const std::string body = unpercent(words[1]);
    return go_on({false, negative ? -number : number, as_bytes(body)});
}

std::string Session::stop(Words) {
    if (asked_ == Asked::nothing) {
        return "error no call waits";
    }
    if (asked_ != Asked::function) {
        return returned(pod_->pod->stop(Trap::interrupted));
    }
    return function_returned(pod_->instance.stop(Trap::interrupted), Trap::interrupted);
}

} // namespace kube32::core
