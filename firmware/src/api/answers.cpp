// Answers with one object, with lists and with streams.
#include "answers.hpp"

#include "tables.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

namespace {

constexpr size_t answer_buffer_bytes = 4096;

// kubectl prints each value.
std::string warning_header(const Value &warnings) {
    constexpr size_t longest = 16384;
    std::string header;
    for (const Value &warning : warnings) {
        if (header.size() >= longest) {
            break;
        }
        header += header.empty() ? "299 - \"" : ", 299 - \"";
        for (const char c : first_chars(warning.str(), answer_buffer_bytes)) {
            header += c == '\\' || c == '"' ? "\\" : "";
            header += uint8_t(c) < ' ' || c == 0x7F ? '?' : c;
        }
        header += '"';
    }
    return header;
}

void begin_answer(Call &call, uint32_t status, std::string_view type) {
    call.exchange->begin(status);
    call.exchange->header("Content-Type", type.empty() ? "application/json" : type);
    if (status < 400 && call.warnings) {
        call.exchange->header("Warning", warning_header(call.warnings));
    }
}

// Writes the head. The body is the result, which lies in the answer, followed by `rest`.
std::string_view prepare_answer(Call &call, Answer &answer, std::string &rest) {
    std::string_view shared = answer.type.empty() ? answer.body.shared_text() : answer.body.str();
    if (answer.type.empty()) {
        if (shared.size() < answer_buffer_bytes) {
            shared = "";
            const size_t bytes = answer.body.dump_size() + 1;
            if (bytes > answer_buffer_bytes && check_memory(bytes)) {
                answer = out_of_memory();
            } else {
                rest.reserve(bytes);
            }
            answer.body.dump(rest);
            answer.body = Value();
        }
        rest += '\n';
    }
    begin_answer(call, answer.status, answer.type);
    for (const Member &header : answer.headers) {
        call.exchange->header(header.key(), header.str());
    }
    call.exchange->body_of(shared.size() + rest.size());
    return shared;
}

} // namespace

Answer::Answer() = default;
Answer::Answer(Answer &&) noexcept = default;
Answer &Answer::operator=(Answer &&) noexcept = default;
Answer::~Answer() = default;

Answer::Answer(Failure failure)
    : status(failure.code()), body(failure ? failure.status() : Value()), headers(failure.headers()) {}

Answer::Answer(uint32_t its_status, const Value &json) : status(its_status), body(json) {}

Answer::Answer(uint32_t its_status, std::string_view its_type, Arg text)
    : status(its_status), type(its_type), body(text) {}

Answer answer(Call &call, uint32_t status, const Value &object) {
    View view;
    K32_TRY(view.negotiate(call));
    return {status, view.object(object)};
}

Answer answer_unstored(Call &call, const Value &object) {
    View view;
    K32_TRY(view.negotiate(call, false));
    return {201, view.object(object)};
}

async::Task<Answer> answer_list(Call &call, Value items, Value metadata) {
    View view;
    K32_CO_TRY(view.negotiate(call));
    JsonStream out(call);
    view.list(metadata).dump(out.pending);
    const std::string_view end = "]}";
    out.pending.resize(out.pending.size() - end.size());
    while (items) {
        const Value item = view.item(items.item(0));
        items.erase_item(0);
        const bool is_sent = co_await out.write(item);
        if (!is_sent) {
            co_return Answer();
        }
        out.pending += items ? "," : "";
    }
    out.pending += end;
    out.pending += '\n';
    co_await out.end();
    co_return Answer();
}

async::Task<void> send_answer(Call &call, Answer &answer) {
    if (answer.status == 0 || call.exchange->has_begun()) {
        co_return;
    }
    std::string rest;
    const std::string_view shared = prepare_answer(call, answer, rest);
    if (!shared.empty()) {
        co_await call.exchange->write(as_bytes(shared));
    }
    co_await call.exchange->write(as_bytes(rest));
    co_await call.exchange->end();
}

JsonStream::JsonStream(Call &call) : call_(call) {
    begin_answer(call, 200, "");
    call.exchange->body_in_pieces();
}

async::Task<bool> JsonStream::write(const Value &value) {
    constexpr size_t punctuation_bytes = 40;
    const size_t bytes = value.dump_size();
    bool is_open = true;
    if (pending.size() + bytes > answer_buffer_bytes) {
        is_open = co_await flush();
        co_await call_.cluster.loop.fair_turn();
    }
    if (value.shared_text().size() > answer_buffer_bytes) {
        is_open = co_await call_.exchange->write(as_bytes(value.shared_text()));
    } else if (memory::has_room_for(pending, bytes + punctuation_bytes)) {
        value.dump(pending);
    } else {
        is_open = false;
    }
    co_return is_open;
}

async::Task<bool> JsonStream::flush() {
    const std::string piece = std::exchange(pending, {});
    const bool is_open = co_await call_.exchange->write(as_bytes(piece));
    co_return is_open;
}

async::Task<void> JsonStream::end() {
    co_await flush();
    co_await call_.exchange->end();
}

} // namespace kube32::api
