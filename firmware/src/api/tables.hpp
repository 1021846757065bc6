// The formats in which an answer can show objects: JSON, Table and PartialObjectMetadata.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

class View {
  public:
    // Chooses by the Accept header and the parameter includeObject. 400 or 406.
    Failure negotiate(const Call &call, bool with_tables = true);
    // One object on its own. A watch sends the columns with its first event only.
    Value object(const Value &object, bool with_columns = true) const;
    // A list whose last member is an empty array, and one item for that array.
    Value list(const Value &metadata, bool with_columns = true) const;
    Value item(const Value &object) const;

  private:
    Value partial(const Value &object) const;

    enum class Format : uint8_t { json, table, partial };
    Format format_ = Format::json;
    const Resource *resource_ = nullptr;
    const char *api_version_ = "";
    std::string_view include_;
};

} // namespace kube32::api
