// Requests that the API server passes on.
#include "kube32/proxy/remote_pods.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/proxy/generation.hpp"

namespace kube32::proxy {

namespace {

class ResponseBody final : public Body {
  public:
    explicit ResponseBody(net::Response response) : response_(std::move(response)) {}
    async::Task<int32_t> read(MutableBytes into) override { return response_.read(into); }

  private:
    net::Response response_;
};

// Cookies of a pod come by a header of their own, percent-encoded: names and values may have commas.
void add_cookies(std::string_view cookies, Headers &headers) {
    while (!cookies.empty()) {
        const size_t end = std::min(cookies.find(','), cookies.size());
        if (const auto cookie = net::unescaped(cookies.substr(0, end)); cookie && !cookie->empty()) {
            headers.emplace_back("Set-Cookie", *cookie);
        }
        cookies.remove_prefix(std::min(end + 1, cookies.size()));
    }
}

} // namespace

async::Task<PodAnswer> pass(async::Loop &loop, client::Api &api, const PodRequest &request,
                            std::string target, bool as_node, uint64_t wait_ms, uint64_t *generation) {
    std::vector<net::Header> headers;
    for (const auto &[name, value] : request.headers) {
        headers.push_back({name, value});
    }
    Attempt attempt(generation, headers);
    net::Client::Request asked;
    asked.method = request.method;
    asked.target = target;
    asked.headers = headers;
    asked.body = request.body;
    asked.is_sent_once = true;
    auto response = co_await async::within(loop, wait_ms, api.pass(asked, as_node));
    PodAnswer answer;
    if (!response) {
        answer.fate = Fate::late;
        co_return answer;
    }
    if (!*response) {
        answer.fate = response->error().kind() == ErrorKind::cut ? Fate::lost : Fate::missed;
        answer.cause = response->error().text();
        co_return answer;
    }
    const net::ResponseHead &head = (*response)->head;
    if (attempt.is_superseded(head.headers)) {
        std::string unused; // reading it keeps the connection
        co_await async::within(loop, wait_ms, (*response)->read_all(unused, 1024));
        answer.fate = Fate::soon;
        co_return answer;
    }
    answer.fate = Fate::answered;
    answer.status = head.status;
    for (const net::Header &header : head.headers) {
        answer.headers.emplace_back(header.name, header.value);
    }
    add_cookies(head.headers.find(names::header_set_cookie).value_or(""), answer.headers);
    answer.length = head.body.kind == net::Framing::Kind::length ? int64_t(head.body.length)
                    : head.body.kind == net::Framing::Kind::none ? 0
                                                                 : -1;
    answer.body = std::make_unique<ResponseBody>(std::move(**response));
    co_return answer;
}

async::Task<PodAnswer> RemotePods::call(const std::string &space, const std::string &pod,
                                        const PodRequest &request) {
    const std::string target = client::path_of("v1", space, "pods", pod) + "/proxy" + request.target;
    PodAnswer answer;
    do {
        answer = co_await pass(loop_, api_, request, target, true, limits::kubelet_answer_ms, &generation_);
    } while (answer.fate == Fate::soon); // superseded
    const auto has = [&answer](std::string_view name) {
        for (const auto &header : answer.headers) {
            if (net::same_name(header.first, name)) {
                return true;
            }
        }
        return false;
    };
    const bool is_frozen = has(names::header_frozen);
    if (is_frozen || has(names::header_not_delivered)) {
        answer.fate = is_frozen || answer.status == 503 ? Fate::soon : Fate::missed;
        answer.body.reset();
    }
    co_return answer;
}

} // namespace kube32::proxy
