// Finds inline modules in request bodies and decodes them.
#include "kube32/api/data/inline_modules.hpp"

#include "kube32/api/call.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

// Shorter modules are extracted from the decoded body, which also works for protobuf.
constexpr size_t long_module_chars = 4096;
constexpr size_t inline_piece_bytes = 1024;

Failure inline_refusal(Arg why) {
    return unprocessable(say(text::module_refusals::inline_, why));
}

Failure not_base64(Arg why) {
    return inline_refusal(say(text::module_refusals::inline_base64, why));
}

Failure about_annotation(Failure failure) {
    if (failure.code() == 413 || failure.code() == 422) {
        return Failure(failure.code(), say(text::module_refusals::inline_, failure.message()));
    }
    return failure;
}

std::string_view reference_prefix(bool is_program) {
    return is_program ? names::program_reference_prefix : "sha256:";
}

bool mentions_program(std::string_view json) {
    return contains(json, names::program_upload_prefix) || contains(json, names::program_reference_prefix);
}

// Where the program begins whose prefix the JSON ends with; else 0.
size_t program_start(std::string_view json) {
    constexpr std::string_view prefix = names::program_upload_prefix;
    const bool has_prefix =
        json.size() > prefix.size() && json.back() == prefix.back() && json.ends_with(prefix);
    return has_prefix && json[json.size() - prefix.size() - 1] == '"' ? json.size() - prefix.size() : 0;
}

// Whether the character can be part of base64 in a JSON string, with escaped line ends.
bool continues_base64(char c) {
    return base64::count_digits({&c, 1}) == 1 || c == '=' || c == '\\' || c == ' ' ||
           (c >= '\t' && c <= '\r');
}

// Whether JSON ends with the quote that opens the annotation's value. In a quoted object, quotes are escaped.
bool opens_module(std::string_view json) {
    for (const char expected : {'"', ':', '"'}) {
        if (!json.ends_with(expected)) {
            return false;
        }
        json.remove_suffix(1);
        json = json.substr(0, json.find_last_not_of("\\ \t\r\n") + 1);
    }
    return json.ends_with(names::ann_wasm_base64);
}

// Decodes base64 in pieces of any length, with white space anywhere.
class PieceDecoder {
  public:
    Failure decode(std::string_view piece, std::string &into) {
        for (const char c : piece) {
            if (c == '\\') {
                backslashes++;
                continue;
            }
            const bool is_escaped = std::exchange(backslashes, 0) != 0;
            if (is_escaped ? c != 'n' && c != 'r' && c != 't' : uint8_t(c) > ' ') {
                rest_ += is_escaped && c != '/' ? '\\' : c;
            }
        }
        if (is_padded_ && !rest_.empty()) {
            return not_base64(text::workloads::base64_excess);
        }
        const std::string_view whole(rest_.data(), rest_.size() / 4 * 4);
        std::optional<std::string> decoded = base64::decode(whole);
        if (!decoded) {
            return not_base64("Only base64 data is allowed");
        }
        into = std::move(*decoded);
        is_padded_ = is_padded_ || whole.ends_with('=');
        rest_.erase(0, whole.size());
        return {};
    }

    Failure end() const { return rest_.empty() ? Failure() : not_base64(text::workloads::base64_cut); }

    size_t backslashes = 0; // at the end of the last piece

  private:
    std::string rest_;
    bool is_padded_ = false;
};

// Splits a request body into JSON, for `body`, and long modules, which read() returns decoded.
class BodySplitter final : public net::BodySource {
  public:
    explicit BodySplitter(Call &call) : call_(call), body_(call.body) {
        if (call.exchange->request.body.length > left_) {
            failure = too_large(limits::api_body_bytes);
        }
    }

    // Whether there is input. False at the end of the body and after a failure.
    async::Task<bool> fill() {
        if (input_.empty() && !failure) {
            input_.resize(inline_piece_bytes);
            const MutableBytes space(reinterpret_cast<uint8_t *>(input_.data()), input_.size());
            const int32_t got = co_await call_.exchange->read(space);
            input_.resize(got < 0 ? 0 : size_t(got));
            if (got < 0) {
                failure = call_.incomplete_body();
            } else if (input_.size() > left_) {
                failure = too_large(limits::api_body_bytes);
            }
            left_ -= input_.size();
        }
        co_return !failure && !input_.empty();
    }

    // Moves input to the body. Returns true where a long module begins.
    bool pass_on() {
        if (!memory::has_room_for(body_, input_.size())) {
            failure = out_of_memory();
            return false;
        }
        for (size_t at = 0; at < input_.size();) {
            const char c = input_[at++];
            body_ += c;
            if (value_at_ == 0 || !continues_base64(c)) {
                value_at_ = c == '"' && opens_module(body_) ? body_.size() : program_start(body_);
                is_program = c != '"';
            } else if (body_.size() - value_at_ >= long_module_chars) {
                input_.replace(0, at, body_, value_at_);
                body_.resize(std::exchange(value_at_, 0));
                decoder_ = PieceDecoder();
                return true;
            }
        }
        input_.clear();
        if ((value_at_ != 0 ? value_at_ : body_.size()) > limits::api_body_bytes) {
            failure = too_large(limits::api_body_bytes);
        }
        return false;
    }

    async::Task<int32_t> read(MutableBytes into) override {
        std::string decoded;
        for (bool has_more = true; has_more && decoded.empty() && !failure;) {
            co_await fill();
            has_more = !failure && decode_next(into.size(), decoded);
        }
        decoded.copy(reinterpret_cast<char *>(into.data()), into.size());
        co_return failure ? -1 : int32_t(decoded.size());
    }

    Failure failure;
    bool is_program = false; // the long module

  private:
    // False at the module's end.
    bool decode_next(size_t most, std::string &into) {
        size_t run = 0;
        while (run < input_.size() && run < most && continues_base64(input_[run])) {
            run++;
        }
        if (run != 0) {
            failure = decoder_.decode({input_.data(), run}, into);
            input_.erase(0, run);
        } else if (input_[0] == '"' && decoder_.backslashes < long_module_chars) {
            failure = decoder_.end();
            input_.insert(0, decoder_.backslashes, '\\');
        } else {
            const std::string_view found = std::string_view(input_).substr(0, 1);
            failure = uint8_t(input_[0]) < 0x7F ? not_base64(cat("'", found, "'"))
                                                : not_base64(cat("'\\x", hex(as_bytes(found)), "'"));
        }
        return run != 0;
    }

    Call &call_;
    std::string &body_;
    std::string input_;
    // A module in base64 with line ends, and once more in last-applied-configuration.
    size_t left_ = size_t(limits::api_body_bytes) + size_t(limits::module_bytes) * 14 / 5;
    size_t value_at_ = 0; // where the annotation's value begins in the body; 0 outside of one
    PieceDecoder decoder_;
};

} // namespace

InlineModules::InlineModules(ModuleStore &modules) : hold_(modules, names::ann_wasm_base64) {}

async::Task<Failure> InlineModules::read_body(Call &call) {
    std::string &into = call.body;
    BodySplitter splitter(call);
    const uint64_t length = call.exchange->request.body.length;
    const size_t expected_bytes = size_t(length != 0 ? length : uint64_t(limits::module_bytes));
    while (true) {
        const bool has_input = co_await splitter.fill();
        if (!has_input) {
            break;
        }
        if (splitter.pass_on()) {
            Value status;
            Failure failure = co_await hold_.keep(call, splitter, expected_bytes, status);
            if (!splitter.failure) {
                splitter.failure = about_annotation(std::move(failure));
            }
            into += cat(reference_prefix(splitter.is_program), status["sha256"]);
        }
    }
    has_any_ = contains(into, after_last(names::ann_wasm_base64, '/')) || mentions_program(into);
    co_return std::move(splitter.failure);
}

Failure InlineModules::take(Value &value) {
    return has_any_ ? take_from(value, false) : Failure();
}

Failure InlineModules::take_from(Value &value, bool is_quoted) {
    for (Member &member : value.edit_each()) {
        const std::string_view key = member.key();
        if (member.is_object() || member.is_array()) {
            K32_TRY(take_from(member, is_quoted));
        } else if (!member.is_string()) {
            continue;
        } else if (key == names::ann_wasm_base64 ||
                   (key == "value" && after_last(value.str("path"), '/') == "kube32.io~1wasm-base64")) {
            K32_TRY(replace(member, false));
        } else if (member.str().starts_with(names::program_upload_prefix) ||
                   member.str().starts_with(names::program_reference_prefix)) {
            K32_TRY(replace(member, true));
        } else if (!is_quoted && key == "kubectl.kubernetes.io/last-applied-configuration") {
            K32_TRY(take_quoted(member));
        }
    }
    return {};
}

Failure InlineModules::take_quoted(Value &written) {
    Value quoted;
    if (!contains(written.str(), names::ann_wasm_base64) && !mentions_program(written.str())) {
        return {};
    }
    // Every value of the quoted object takes a Member while it is searched.
    const std::string_view json = written.str();
    const auto values =
        std::count_if(json.begin(), json.end(), [](char c) { return c == ',' || c == '[' || c == '{'; });
    K32_TRY(check_memory(2 * json.size() + size_t(values) * 2 * sizeof(Member)));
    if (const Error error = Value::parse(json, quoted)) {
        return error.kind() == ErrorKind::memory ? out_of_memory() : Failure();
    }
    K32_TRY(take_from(quoted, true));
    written = Value(cat(quoted.dump(), "\n"));
    return {};
}

Failure InlineModules::replace(Value &written, bool is_program) {
    std::string_view rest = written.str();
    if (consume(rest, reference_prefix(is_program))) {
        const std::string_view shown = first_chars(written.str(), 80);
        return hold_.add(rest) ? Failure()
               : is_program    ? unprocessable(say(text::module_refusals::program_gone, shown))
                               : inline_refusal(say(text::module_refusals::inline_gone, shown));
    }
    K32_TRY(check_memory(3 * rest.size()));
    PieceDecoder decoder;
    std::string module;
    Value status;
    K32_TRY(decoder.decode(rest, module));
    K32_TRY(decoder.end());
    K32_TRY(about_annotation(hold_.keep(as_bytes(module), status)));
    written = Value(cat(reference_prefix(is_program), status["sha256"]));
    return {};
}

} // namespace kube32::api
