#include "kube32/api/documents.hpp"

#include "kube32/generated/messages_admission.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {
namespace {

struct Document {
    std::string_view path, content_type, etag;
    bool is_gzip;
    std::string_view body;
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
        return find_document(call.path)->path == "/openapi/v2" ? Failure(406, text::admission::openapi_v2)
                                                               : not_acceptable();
    }
    K32_TRY(accepted(call.header("Accept-Encoding"), encodings));
    if (found->is_gzip && !encodings.find("media", "gzip") && !encodings.find("media", "*")) {
        return Failure(406, text::admission::openapi_gzip);
    }
    return {};
}

// Writes the head of the answer, and returns its body.
std::string_view begin_document(const Call &call, const Document &document) {
    net::Exchange &exchange = *call.exchange;
    const std::string_view hash = document.path.starts_with("/openapi/v3/") ? call.q("hash") : "";
    if (!hash.empty() && hash != document.etag) {
        exchange.begin(301);
        exchange.header("Location", cat(document.path, "?hash=", document.etag));
        return {};
    }
    const std::string_view cached = call.header("If-None-Match");
    const bool is_cached = cached == "*" || contains(cached, document.etag);
    exchange.begin(is_cached ? 304 : 200);
    exchange.header("ETag", cat("\"", document.etag, "\""));
    exchange.header("Vary", document.is_gzip ? "Accept, Accept-Encoding" : "Accept");
    exchange.header("Cache-Control",
                    hash.empty() ? "no-cache, private" : "public, immutable, max-age=31536000");
    if (is_cached) {
        return {};
    }
    exchange.header("Content-Type", document.content_type);
    if (document.is_gzip) {
        exchange.header("Content-Encoding", "gzip");
    }
    return document.body;
}

} // namespace

bool is_document(std::string_view path) {
    return find_document(path);
}

async::Task<Answer> serve_document(Call &call) {
    const Document *document = nullptr;
    K32_CO_TRY(choose_document(call, document));
    const std::string_view body = begin_document(call, *document);
    call.exchange->body_of(body.size());
    const bool is_sent = co_await call.exchange->write(as_bytes(body));
    if (is_sent) {
        co_await call.exchange->end();
    }
    co_return Answer();
}

} // namespace kube32::api
