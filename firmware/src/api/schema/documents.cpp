#include "kube32/api/documents.hpp"

#include "kube32/api/data/image_data.hpp"
#include "kube32/base/delta.hpp"
#include "kube32/generated/messages_admission.hpp"
#include "kube32/net/server.hpp"

#include <algorithm>

namespace kube32::api {
namespace {

// The client inflates a gzip document, which is its segments in order. Any other has one segment, a delta
// from `document_base`, and is inflated here. /version has no segment, so that it needs no image data.
struct Document {
    const char *path, *content_type;
    uint8_t digest[32];
    uint16_t plain_bytes; // 0 for gzip
    uint8_t segment_count;
    uint8_t segments[5]; // indices into `document_segments`

    bool is_gzip() const { return plain_bytes == 0; }
    std::string etag() const {
        std::string text;
        for (const uint8_t byte : digest) {
            text += "0123456789ABCDEF"[byte >> 4];
            text += "0123456789ABCDEF"[byte & 15];
        }
        return text;
    }
};

#include "kube32/generated/api_served_documents.inc"

// With any content type if none is given.
const Document *find_document(std::string_view path, std::string_view content_type = {}) {
    while (path.size() > 1 && path.ends_with('/')) {
        path.remove_suffix(1);
    }
    for (const Document &document : document_rows) {
        if (document.path == path && (content_type.empty() || document.content_type == content_type)) {
            return &document;
        }
    }
    return nullptr;
}

const Document *find_accepted(std::string_view path, const Value &clause) {
    std::string type(clause.str("media"));
    if (WordList("application/json application/* */*").has(type)) {
        type = "application/json";
        if (clause.has("as") && WordList("/api /apis").has(find_document(path)->path)) {
            type = cat(type, ";g=", clause["g"], ";v=", clause["v"], ";as=", clause["as"]);
        }
    } else if (const size_t at = type.find('@'); at != type.npos) {
        type[at] = '.'; // the older spelling of OpenAPI's protobuf type
    }
    return find_document(path, type);
}

Failure choose_document(const Call &call, const Document *&found) {
    const std::string_view accept = call.header("Accept");
    Value types, encodings;
    K32_TRY(accepted(accept.empty() ? "*/*" : accept, types));
    for (const Value &clause : types) {
        found = found ? found : find_accepted(call.path, clause);
    }
    if (!found) {
        return find_document(call.path) == find_document("/openapi/v2")
                   ? Failure(406, text::admission::openapi_v2)
                   : not_acceptable();
    }
    K32_TRY(accepted(call.header("Accept-Encoding"), encodings));
    if (found->is_gzip() && !encodings.find("media", "gzip") && !encodings.find("media", "*")) {
        return Failure(406, text::admission::openapi_gzip);
    }
    return {};
}

// Writes the head of the response, and returns whether a body follows.
bool begin_document(const Call &call, const Document &document) {
    net::Exchange &exchange = *call.exchange;
    const std::string etag = document.etag();
    const std::string_view hash =
        std::string_view(document.path).starts_with("/openapi/v3/") ? call.q("hash") : "";
    if (!hash.empty() && hash != etag) {
        exchange.begin(301);
        exchange.header("Location", cat(document.path, "?hash=", etag));
        return false;
    }
    const std::string_view cached = call.header("If-None-Match");
    const bool is_cached = cached == "*" || contains(cached, etag);
    exchange.begin(is_cached ? 304 : 200);
    exchange.header("ETag", cat("\"", etag, "\""));
    exchange.header("Vary", document.is_gzip() ? "Accept, Accept-Encoding" : "Accept");
    exchange.header("Cache-Control",
                    hash.empty() ? "no-cache, private" : "public, immutable, max-age=31536000");
    if (is_cached) {
        return false;
    }
    exchange.header("Content-Type", document.content_type);
    if (document.is_gzip()) {
        exchange.header("Content-Encoding", "gzip");
    }
    return true;
}

// Inflates a document that is not sent as gzip.
Failure inflate_document(const Document &document, Array<uint8_t> &into) {
    if (!into.resize(document.plain_bytes)) {
        return out_of_memory();
    }
    if (document.segment_count == 0) {
        std::ranges::copy(version_document, into.data());
        return {};
    }
    Array<uint8_t> base, delta;
    K32_TRY(read_image_data(document_base, base));
    K32_TRY(read_image_data(document_segments[document.segments[0]], delta));
    apply_delta(base, delta, {into.data(), into.size()});
    return {};
}

// Reads a gzip document in pieces of one TLS record.
class GzipReader {
  public:
    explicit GzipReader(const Document &document) : document_(document) {}

    size_t total_bytes() const {
        size_t total = 0;
        for (size_t i = 0; i < document_.segment_count; i++) {
            total += document_segments[document_.segments[i]].bytes;
        }
        return total;
    }

    // `piece` is empty after the last one.
    Failure next(Array<uint8_t> &piece) {
        constexpr uint32_t piece_bytes = 2048;
        if (rest_.bytes == 0 && index_ < document_.segment_count) {
            rest_ = document_segments[document_.segments[index_++]];
        }
        const DataRange range{rest_.offset, std::min(rest_.bytes, piece_bytes)};
        rest_.offset += range.bytes;
        rest_.bytes -= range.bytes;
        return read_image_data(range, piece);
    }

  private:
    const Document &document_;
    size_t index_ = 0;
    DataRange rest_{};
};

} // namespace

bool is_document(std::string_view path) {
    return find_document(path);
}

async::Task<Answer> serve_document(Call &call) {
    const Document *document = nullptr;
    K32_CO_TRY(choose_document(call, document));
    GzipReader gzip(*document);
    Array<uint8_t> piece;
    K32_CO_TRY(document->is_gzip() ? gzip.next(piece) : inflate_document(*document, piece));
    if (!begin_document(call, *document)) {
        piece.clear();
    }
    call.exchange->body_of(document->is_gzip() && !piece.empty() ? gzip.total_bytes() : piece.size());
    bool is_sent = true;
    while (is_sent && !piece.empty()) {
        is_sent = co_await call.exchange->write(piece);
        piece.clear();
        if (is_sent && document->is_gzip()) {
            is_sent = !gzip.next(piece);
        }
    }
    if (is_sent) {
        co_await call.exchange->end();
    }
    co_return Answer();
}

} // namespace kube32::api
