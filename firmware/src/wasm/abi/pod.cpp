// How the calls of a pod are made of the module's exports: what goes into its memory, and what its results
// mean.
#include "kube32/wasm/pod.hpp"

#include "kube32/generated/messages.hpp"

#include "host_call.hpp"

#include <algorithm>
#include <utility>

namespace kube32::wasm {

namespace {

constexpr std::string_view passed_on[] = {"Cookie", "Content-Type", "X-Request-Id", "X-Forwarded-For"};

// Puts texts one behind the other, or counts their bytes when there is no place.
class Block {
  public:
    explicit Block(uint8_t *to) : to_(to) {}
    void put(std::string_view text) {
        if (to_ != nullptr) {
            std::copy(text.begin(), text.end(), to_ + size_);
        }
        size_ += text.size();
    }
    void put_line(std::string_view text) {
        const size_t first = size_;
        put(text);
        if (to_ != nullptr) {
            std::replace_if(
                to_ + first, to_ + size_, [](uint8_t c) { return c == '\r' || c == '\n'; }, uint8_t(' '));
        }
    }
    size_t size() const { return size_; }

  private:
    uint8_t *to_;
    size_t size_ = 0;
};

// The request as the pod gets it: its first line, four headers if they are there, an empty line, the body.
// Several headers of one name are joined as in RFC 9110, 5.3.
size_t put_request(const Request &request, uint8_t *to) {
    Block block(to);
    block.put(request.method);
    block.put(" ");
    block.put(request.target);
    block.put("\n");
    for (const std::string_view name : passed_on) {
        size_t length = 0;
        size_t count = 0;
        for (const RequestHeader &header : request.headers) {
            if (same_name(header.name, name)) {
                length += header.value.size();
                count++;
            }
        }
        if (length == 0 && count < 2) {
            continue;
        }
        block.put(name);
        std::string_view before = ": ";
        for (const RequestHeader &header : request.headers) {
            if (same_name(header.name, name)) {
                block.put(before);
                block.put_line(header.value);
                before = ", ";
            }
        }
        block.put("\n");
    }
    block.put("\n");
    block.put(as_text(request.body));
    return block.size();
}

// The answer names the limit of a pod that has its own.
std::string too_large(uint32_t most) {
    const auto in_kib = [](uint32_t bytes) {
        std::string text(" ");
        Field(bytes / 1024).append_to(text);
        return text + " KiB";
    };
    std::string body(abi::too_large.body);
    const std::string usual = in_kib(abi::request_bytes);
    const size_t at = body.find(usual);
    return at == std::string::npos ? body : body.replace(at, usual.size(), in_kib(most));
}

} // namespace

void refuse_as_too_large(Client &client, uint32_t most_bytes) {
    client.answer(abi::too_large.status, too_large(most_bytes));
}

Pod::Pod(Instance &instance, PodHost &host, bool restored)
    : instance_(instance), host_(host), restored_(restored),
      step_(instance.paused() ? Step::start : Step::none) {}

bool Pod::takes(std::string_view name) const {
    return entry_point(instance_.module()).empty() && instance_.module().find(name) != nullptr;
}

uint32_t Pod::now_ms() {
    return uint32_t(host_.services().time_us() / 1000);
}

Pod::Progress Pod::begin() {
    if (restored_) {
        return initialise();
    }
    if (host_.services().argument(1) && !reads_arguments(instance_.module())) {
        host_.services().log(text::statuses::args_unused.text);
    }
    const std::string_view name = constructor(instance_.module());
    return name.empty() ? initialise() : call(Step::constructors, name, {});
}

Pod::Progress Pod::initialise() {
    const std::string_view name = restored_ ? "k32_restored" : "k32_init";
    return instance_.module().find(name) == nullptr ? Progress::done : call(Step::begin, name, {});
}

Pod::Progress Pod::handle(const Request &request, Client &client) {
    const size_t length = put_request(request, nullptr);
    client_ = &client;
    const uint32_t most = host_.services().request_bytes();
    if (length > most) {
        refuse_as_too_large(client, most);
        return Progress::done;
    }
    request_ = &request;
    length_ = uint32_t(length);
    host_.open(request, client);
    return call(Step::room_for_request, "k32_alloc", {length_ + 1});
}

Pod::Progress Pod::event(std::string_view topic, Bytes payload) {
    topic_ = topic;
    payload_ = payload;
    length_ = uint32_t(topic.size() + payload.size());
    return call(Step::room_for_event, "k32_alloc", {length_ + 1});
}

Pod::Progress Pod::tick() {
    return call(Step::tick, "k32_tick", {now_ms()});
}

Pod::Progress Pod::before_stop() {
    return call(Step::before_stop, "k32_stop", {});
}

Pod::Progress Pod::run() {
    const Module &module = instance_.module();
    const std::string_view name = entry_point(module);
    const bool takes_argv = !name.empty() && !module.params(module.type_of(module.find(name)->index)).empty();
    return takes_argv ? call(Step::run, name, {0, 0}) : call(Step::run, name, {});
}

Pod::Progress Pod::call(Step step, std::string_view name, std::initializer_list<uint32_t> arguments) {
    step_ = step;
    name_ = name;
    result_ = {};
    Trap trap = Trap::none;
    const Export *entry = instance_.module().find(name);
    if (entry == nullptr) {
        return next({}, trap); // as if it had no result
    }
    std::array<Value, 4> values{};
    std::transform(arguments.begin(), arguments.end(), values.begin(),
                   [](uint32_t argument) { return Value{i32, argument}; });
    Error error =
        instance_.call(*entry, std::span(values).first(arguments.size()), std::span(&result_, 1), trap);
    return next(std::move(error), trap);
}

Pod::Progress Pod::go_on(const Outcome &outcome) {
    if (!instance_.claim_stack()) { // the host function reads its arguments there
        return stop(Trap::stack);
    }
    Trap trap = Trap::none;
    const uint64_t bits = host_.go_on(outcome, instance_.memory(), trap);
    if (trap == Trap::paused) {
        return Progress::waits;
    }
    Error error = instance_.resume(bits, std::span(&result_, 1), trap);
    return next(std::move(error), trap);
}

Pod::Progress Pod::stop(Trap why) {
    return next(instance_.stop(why), why);
}

// An export came back.
Pod::Progress Pod::next(Error error, Trap trap) {
    if (trap == Trap::paused) {
        return Progress::waits;
    }
    trap_ = trap;
    const Step step = std::exchange(step_, Step::none);
    const auto result = int32_t(uint32_t(result_.bits));
    if (error) {
        end_request(trap, step);
        exit_code_ = host_.exit_code();
        error_ = std::move(error);
        return trap == Trap::exited ? Progress::ended : Progress::failed;
    }
    switch (step) {
    case Step::constructors:
        return initialise();
    case Step::begin:
        return begun(result);
    case Step::room_for_request:
        return request_placed(uint32_t(result));
    case Step::request:
        end_request(trap, step);
        return Progress::done;
    case Step::room_for_event:
        return event_placed(uint32_t(result));
    case Step::tick:
        next_tick_ms_ = result > 0 ? abi::tick_again_ms : 0;
        return Progress::done;
    case Step::run:
        exit_code_ = name_ == "_start" ? 0 : result;
        return Progress::ended;
    default:
        return Progress::done;
    }
}

Pod::Progress Pod::begun(int32_t result) {
    if (result == 0) {
        return Progress::done;
    }
    error_ =
        Error::of(restored_ ? ErrorKind::trap : ErrorKind::refused, text::traps::returned, name_, result);
    return Progress::failed;
}

// The pod gave a place for the block, or none.
Pod::Progress Pod::request_placed(uint32_t place) {
    const PodMemory memory = instance_.memory();
    if (int32_t(place) <= 0 || !memory.holds(place, length_ + 1)) {
        end_request(Trap::none, Step::room_for_request);
        return Progress::done;
    }
    put_request(*request_, memory.bytes + place);
    memory.bytes[place + length_] = 0;
    return call(Step::request, "k32_handle", {place, length_});
}

// Topic and payload lie in one buffer. Without a buffer the event is lost.
Pod::Progress Pod::event_placed(uint32_t place) {
    const PodMemory memory = instance_.memory();
    if (int32_t(place) <= 0 || !memory.holds(place, length_ + 1)) {
        return Progress::done;
    }
    Block block(memory.bytes + place);
    block.put(topic_);
    block.put(as_text(payload_));
    memory.bytes[place + length_] = 0;
    const auto topic_length = uint32_t(topic_.size());
    return call(Step::event, "k32_event",
                {place, topic_length, place + topic_length, uint32_t(payload_.size())});
}

// The client gets what the pod made, or the node's answer in its place. Who interrupts a pod answers for it.
void Pod::end_request(Trap trap, Step step) {
    if (step != Step::room_for_request && step != Step::request) {
        return;
    }
    if (!host_.close(trap) && trap != Trap::interrupted) {
        const abi::Answer &answer = step == Step::request ? abi::no_response : abi::no_buffer;
        client_->answer(answer.status, answer.body);
        if (trap == Trap::none) {
            const auto &words =
                step == Step::request ? text::statuses::no_response : text::statuses::no_buffer;
            host_.services().log(filled(words, {Field(request_->method), Field(request_->target)}));
        }
    }
}

} // namespace kube32::wasm
