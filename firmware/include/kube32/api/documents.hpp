// Discovery, /version and OpenAPI. The documents are rendered from the contract, and stored compressed.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

bool is_document(std::string_view path);
// Answers a GET of such a path: 200, 301, 304 or 406.
async::Task<Answer> serve_document(Call &call);

} // namespace kube32::api
