// Answers that nodes give in the place of pods, and which headers pass.
#include "kube32/proxy/pods.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/head.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::proxy {

namespace {

class TextBody final : public Body {
  public:
    explicit TextBody(std::string text) : text_(std::move(text)) {}
    async::Task<int32_t> read(MutableBytes into) override {
        const size_t count = std::min(into.size(), text_.size() - at_);
        std::memcpy(into.data(), text_.data() + at_, count);
        at_ += count;
        co_return int32_t(count);
    }

  private:
    const std::string text_;
    size_t at_ = 0;
};

PodAnswer made(uint32_t status, std::string body, uint32_t retry_s,
               std::string_view type = "application/json") {
    PodAnswer answer;
    answer.fate = Fate::answered;
    answer.status = status;
    answer.headers.emplace_back("Content-Type", type);
    if (retry_s != 0) {
        std::string seconds;
        Field(unsigned(retry_s)).append_to(seconds);
        answer.headers.emplace_back("Retry-After", seconds);
    }
    answer.length = int64_t(body.size());
    answer.body = std::make_unique<TextBody>(std::move(body));
    return answer;
}

template <size_t Count> bool is_one_of(std::string_view name, const std::string_view (&names)[Count]) {
    return std::any_of(std::begin(names), std::end(names),
                       [name](std::string_view one) { return net::same_name(one, name); });
}

} // namespace

PodAnswer in_its_place(const abi::Answer &answer) {
    return made(answer.status, std::string(answer.body), answer.retry_s);
}

PodAnswer in_words(uint32_t status, std::string_view message) {
    std::string_view word = "pod_failure";
    for (const abi::FailureWord &failure : abi::failures) {
        word = failure.status == status ? failure.word : word;
    }
    JsonText text;
    text.json.begin_object();
    text.put("error", word);
    text.put("message", message);
    text.json.end_object();
    return made(status, text.take(), status == 503 ? uint32_t(limits::pod_retry_after_s) : 0);
}

PodAnswer in_text(uint32_t status, std::string_view type, std::string_view text) {
    return made(status, std::string(text), 0, type);
}

PodAnswer in_its_place(PodAnswer missed, std::string_view service) {
    switch (missed.fate) {
    case Fate::answered:
        return missed;
    case Fate::soon:
        return in_its_place(abi::frozen);
    case Fate::no_port:
        return in_words(503, missed.cause);
    case Fate::late:
        return in_words(504, words(text::routes::timeout, service));
    case Fate::lost:
        return in_words(502, missed.cause);
    default:
        break;
    }
    PodAnswer none = in_words(503, words(text::routes::no_endpoints, service));
    none.headers.back().second = decimal(abi::not_here.retry_s); // Retry-After
    return none;
}

bool is_framing(std::string_view name) {
    return is_one_of(name, names::headers_of_a_connection) || is_one_of(name, names::headers_of_a_body);
}

bool is_for_clients(std::string_view name) {
    return !is_framing(name) &&
           !net::same_name(name.substr(0, names::header_prefix.size()), names::header_prefix);
}

bool has_no_body(uint32_t status) {
    return std::find(std::begin(names::no_body), std::end(names::no_body), status) !=
           std::end(names::no_body);
}

} // namespace kube32::proxy
