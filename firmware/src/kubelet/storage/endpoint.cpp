// /storage/PATH lists, reads, writes and deletes the files below kube32/. /claims/VOLUME deletes a claim's
// data. DELETE /storage?erase=true erases foreign data in flash.
#include "../endpoints.hpp"
#include "../query.hpp"
#include "layout.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/hardware/flash_card.hpp"

namespace kube32::kubelet {

namespace {

constexpr std::string_view upload_path = hardware::Card::upload_path;

// The methods return 0 once they have answered, or else an error of the card or one of these.
constexpr int32_t body_too_large = 1, body_incomplete = 2;

class StorageRequest {
  public:
    StorageRequest(Node &node, net::Exchange &exchange, std::string_view path)
        : node_(node), card_(*node.facts.card), exchange_(exchange), path_(path),
          stored_(std::string("kube32").append(path.empty() ? "" : "/").append(path)) {
        answer_.json.begin_object();
        answer_.put("path", path);
    }

    async::Task<int32_t> get() {
        const int32_t size = co_await card_.size(stored_);
        if (size == abi::K32_ERR_ISDIR || (size == abi::K32_ERR_NOENT && path_.empty())) {
            co_await list();
            co_return 0;
        }
        if (size < 0) {
            co_return size;
        }
        exchange_.begin(200);
        exchange_.header("Content-Type", "application/octet-stream");
        exchange_.body_of(uint32_t(size));
        std::string piece;
        for (uint32_t at = 0; at < uint32_t(size); at += uint32_t(piece.size())) {
            co_await card_.read(stored_, at, uint32_t(size) - at, piece);
            const auto is_taken = co_await async::within(node_.loop, limits::stream_write_stall_ms,
                                                         exchange_.write(as_bytes(piece)));
            if (piece.empty() || !is_taken.value_or(false)) {
                co_return 0; // the connection closes, which tells the client
            }
        }
        co_await exchange_.end();
        co_return 0;
    }

    // Readers see the old file until the new one is complete.
    async::Task<int32_t> put() {
        const uint64_t begun_ms = node_.loop.now_ms();
        if ((bytes_ = exchange_.request.body.length) > limits::storage_file_bytes) {
            co_return body_too_large;
        }
        const async::Turn::Taken turn = co_await card_.upload.take();
        const int32_t before = co_await card_.size(stored_);
        if (before == abi::K32_ERR_ISDIR || WordList("volumes images blobs").has(ascii_lower(path_))) {
            co_return abi::K32_ERR_ISDIR;
        }
        int32_t error =
            co_await card_.make_directory(std::string_view(stored_).substr(0, stored_.rfind('/')));
        if (error == 0) {
            error = co_await receive();
        }
        if (error == 0) {
            error = co_await card_.rename(upload_path, stored_);
        }
        if (error != 0) {
            co_await card_.remove(upload_path);
            co_return error == abi::K32_ERR_EXIST ? int32_t(abi::K32_ERR_ISDIR) : error;
        }
        put_number("bytes", bytes_);
        put_number("ms", node_.loop.now_ms() - begun_ms);
        co_await send(before < 0 ? 201 : 200);
        co_return 0;
    }

    async::Task<int32_t> remove(bool with_content) {
        return answer_after(with_content ? card_.remove_all(stored_) : card_.remove(stored_));
    }

    async::Task<int32_t> erase_foreign() {
        return answer_after(static_cast<hardware::FlashCard &>(card_).erase_foreign());
    }

    async::Task<int32_t> answer_after(async::Task<int32_t> removal) {
        const int32_t error = co_await removal;
        if (error == 0) {
            co_await send(200);
        }
        co_return error;
    }

    std::pair<const char *, std::string> refusal(int32_t error) const {
        switch (error) {
        case body_too_large:
            return {"RequestEntityTooLarge",
                    words(text::storage::too_large, bytes_, uint64_t(limits::storage_file_bytes))};
        case body_incomplete:
            return {"BadRequest",
                    words(text::answers::body_incomplete, "the upload stalled or was interrupted")};
        case abi::K32_ERR_NOENT:
            return {"NotFound", words(text::storage::missing, path_, node_.facts.name)};
        case abi::K32_ERR_INVAL:
            return {"BadRequest", words(text::card::fat_name, path_)};
        case abi::K32_ERR_ISDIR:
            return {"Conflict", words(text::storage::folder, path_)};
        case abi::K32_ERR_EXIST:
            return {"Conflict", words(text::storage::not_empty, path_)};
        default:
            return {"InsufficientStorage",
                    words(text::storage::failed, node_.facts.name,
                          card_.is_mounted() || card_.is_flash() ? storage::cause_of(card_, error)
                                                                 : words(text::card::removed))};
        }
    }

  private:
    void put_number(std::string_view name, uint64_t value) {
        answer_.json.name(name);
        answer_.json.number(value);
    }

    async::Task<void> send(uint32_t status) {
        answer_.json.end_object();
        const std::string body = answer_.take();
        co_await exchange_.answer(status, json_type, body);
    }

    async::Task<int32_t> receive() {
        std::array<uint8_t, 1024> piece;
        int32_t end = co_await card_.create(upload_path);
        for (int32_t got = 1; got > 0 && end >= 0;) {
            const auto came =
                co_await async::within(node_.loop, limits::api_read_stall_ms, exchange_.read(piece));
            if ((got = came.value_or(-1)) < 0) {
                co_return body_incomplete;
            }
            if ((bytes_ = uint64_t(end + got)) > limits::storage_file_bytes) {
                co_return body_too_large;
            }
            end = co_await card_.write(upload_path, card_.at_end, Bytes(piece.data(), size_t(got)), got == 0);
            if (end >= 0 && uint64_t(end) != bytes_) { // an earlier piece was lost
                end = abi::K32_ERR_IO;
            }
        }
        co_return std::min<int32_t>(end, 0);
    }

    // Streamed, because a directory may have more names than the node has memory.
    async::Task<void> list() {
        hardware::CardListing entries(card_, stored_);
        exchange_.begin(200);
        exchange_.header("Content-Type", json_type);
        exchange_.body_in_pieces();
        std::string text = answer_.take() + ",\"entries\":[";
        const char *separator = "";
        uint32_t omitted = 0;
        while (true) {
            const bool has_more = co_await entries.next();
            if (!has_more) {
                break;
            }
            const std::string path = stored_ + "/" + entries.name;
            const int32_t size = co_await card_.size(path);
            const bool can_address = storage::is_for_volumes(path_ + "/")
                                         ? is_utf8(entries.name)
                                         : storage::is_plain_path(entries.name);
            if (can_address && (size >= 0 || entries.is_directory)) {
                JsonText name;
                name.json.string(entries.name);
                text.append(std::exchange(separator, ",")).append("{\"name\":").append(name.take());
                text += size < 0 ? ",\"dir\":true}" : ",\"size\":" + decimal(size) + "}";
                co_await exchange_.write(as_bytes(text));
                text.clear();
            } else if (!can_address && !path_.empty()) { // the root has uploads
                omitted++;
            }
        }
        if (entries.error == 0 || entries.error == abi::K32_ERR_NOENT) {
            text += omitted > 0 ? "],\"omitted\":" + decimal(omitted) + "}" : "]}";
            co_await exchange_.write(as_bytes(text));
            co_await exchange_.end();
        }
    }

    Node &node_;
    hardware::Card &card_;
    net::Exchange &exchange_;
    const std::string path_, stored_;
    uint64_t bytes_ = 0; // of the upload
    JsonText answer_;
};

// FAT ignores case, and dots at the end of a name.
bool is_journal_path(std::string_view path) {
    const std::string_view first = before_first(path, '/');
    return ascii_lower(first.substr(0, first.find_last_not_of('.') + 1)) == "store";
}

} // namespace

async::Task<void> Endpoints::card_files(net::Exchange &exchange, bool is_claim, std::string_view escaped) {
    const std::string_view method = exchange.request.method;
    const std::string whole = net::unescaped(escaped).value_or(std::string(escaped));
    std::string path = whole.substr(0, whole.find_last_not_of('/') + 1);
    path.erase(0, path.find_first_not_of('/'));
    const hardware::Card &card = *node_.facts.card;
    const bool is_foreign = card.is_flash() && !card.is_mounted();
    const bool erases = !is_claim && path.empty() && method == "DELETE" &&
                        after_last(exchange.request.target, '?') == "erase=true";
    const bool is_for_volumes = !is_claim && storage::is_for_volumes(path);
    const bool is_valid = is_claim       ? storage::is_plain_path(whole) && !contains(whole, "/")
                          : path.empty() ? method == "GET" || erases
                          : is_for_volumes
                              ? storage::is_volume_path(path)
                              : storage::is_plain_path(path) && whole.size() <= abi::file_path_bytes;
    std::pair<const char *, std::string> why;
    if (!WordList(is_claim ? "DELETE" : "GET PUT DELETE").has(method)) {
        why = {"MethodNotAllowed",
               words(text::answers::method_unknown, is_claim ? "/claims/" + whole : "/storage",
                     is_claim ? "DELETE" : "GET, PUT, DELETE")};
    } else if (erases && !is_foreign) {
        why = {"Conflict", words(text::card::flash_in_use)};
    } else if (is_foreign && !erases) { // it has no claim's data, so a claim's deletion must not wait
        why = {is_claim ? "NotFound" : "ServiceUnavailable",
               words(text::card::flash_foreign, node_.facts.name)};
    } else if (!card.is_mounted() && !erases) {
        why = {"ServiceUnavailable", words(text::storage::none, node_.facts.name)};
    } else if (!is_valid) {
        why = {"BadRequest",
               words(is_for_volumes ? text::storage::volume_path : text::storage::path,
                     first_chars(is_utf8(whole) ? whole : escaped, 200),
                     unsigned(is_for_volumes ? abi::storage_path_bytes : abi::file_path_bytes))};
    } else if (!is_claim && is_journal_path(path)) {
        why = {"Forbidden", words(text::card::journal_path, path)};
    } else {
        StorageRequest request(node_, exchange, is_claim ? "volumes/" + path : path);
        async::Task<int32_t> work = method == "GET"   ? request.get()
                                    : method == "PUT" ? request.put()
                                    : erases          ? request.erase_foreign()
                                                      : request.remove(is_claim);
        const int32_t error = co_await work;
        if (error == 0) {
            co_return;
        }
        why = request.refusal(error);
    }
    co_await read_rest(exchange);
    co_await refuse(exchange, why.first, std::move(why.second));
}

} // namespace kube32::kubelet
