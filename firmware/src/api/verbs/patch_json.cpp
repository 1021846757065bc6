// JSON Patch (RFC 6902) and JSON Merge Patch (RFC 7386).
#include "kube32/api/verbs/patch.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_requests.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

// Removes the first token from a JSON pointer and returns it without escapes.
std::string next_token(std::string_view &pointer) {
    std::string token;
    pointer.remove_prefix(1);
    while (!pointer.empty() && pointer.front() != '/') {
        if (consume(pointer, "~1")) {
            token += '/';
        } else {
            token += pointer.front();
            pointer.remove_prefix(pointer.starts_with("~0") ? 2 : 1);
        }
    }
    return token;
}

class JsonPatch {
  public:
    explicit JsonPatch(Value &document) : document_(document) {}

    Failure apply(size_t index, const Value &operation) {
        index_ = index;
        operation_ = &operation;
        const Value &op = operation["op"];
        if (!operation.is_object()) {
            return bad_request(say(text::requests::operation_type, index));
        }
        if (!WordList("add remove replace move copy test").has(op.str())) {
            return bad_request(
                say(text::requests::operation_unknown, index, operation.has("op") ? op.dump() : "missing"));
        }
        if (op == "move" || op == "copy") {
            return transfer(op == "move");
        }
        K32_TRY(check_pointer("path"));
        const std::string_view path = operation.str("path");
        if (op == "remove") {
            return remove(path);
        }
        if (op == "test") {
            K32_TRY(find(path, false));
        }
        if (!operation.has("value")) {
            return missing("value");
        }
        if (op == "test") {
            return *found_ == operation["value"] ? Failure() : does_not_apply(text::requests::test_failed);
        }
        return store(path, operation["value"], op == "add");
    }

  private:
    std::string step() const {
        const Value &path = (*operation_)["path"];
        return cat(say(text::requests::operation, (*operation_)["op"], index_),
                   path.is_string() ? cat(" at path \"", path, "\"") : "");
    }
    Failure missing(const char *name) const {
        return bad_request(say(text::requests::operand_missing, step(), name));
    }
    Failure does_not_apply(Arg why) const {
        return unprocessable(
                   say(text::requests::patch_rejected, say(text::requests::operation_failed, step(), why)))
            .with_details(Value::object());
    }

    Failure check_pointer(const char *name) const {
        const Value &pointer = (*operation_)[name];
        if (!pointer.is_string()) {
            return missing(name);
        }
        K32_TRY(check_memory(4 * pointer.str().size())); // error messages repeat it
        return !pointer || pointer.str().front() == '/'
                   ? Failure()
                   : bad_request(say(text::requests::pointer_syntax, step(), name, pointer));
    }

    Failure descend(std::string_view token, bool adds) {
        parent_ = found_;
        if (parent_->is_object()) {
            if (!adds && !parent_->has(token)) {
                return does_not_apply(say(text::requests::pointer_missing, token));
            }
            found_ = &parent_->edit(token);
            return {};
        }
        if (!parent_->is_array()) {
            return does_not_apply(say(text::requests::pointer_scalar, token));
        }
        const bool appends = adds && token == "-";
        if (!appends && (!is_digits(token) || (token[0] == '0' && token.size() > 1) || token.size() > 9)) {
            return does_not_apply(say(text::requests::pointer_index, token));
        }
        const size_t index = appends ? parent_->size() : size_t(*parse_integer(token));
        if (index >= parent_->size() + adds) {
            return does_not_apply(say(text::requests::pointer_range, token));
        }
        found_ = adds ? &parent_->insert(index, nullptr) : parent_->edit_item(index);
        return {};
    }

    // Sets `found_` and `parent_`. With `adds`, it creates the place that the last token names.
    Failure find(std::string_view pointer, bool adds) {
        found_ = &document_;
        while (!pointer.empty()) {
            const std::string token = next_token(pointer);
            K32_TRY(descend(token, adds && pointer.empty()));
        }
        return {};
    }

    Failure remove(std::string_view pointer) {
        if (pointer.empty()) {
            return does_not_apply(text::requests::remove_root);
        }
        K32_TRY(find(pointer, false));
        parent_->erase_member(*found_);
        return {};
    }

    // Operations could nest and multiply values beyond what a body may have.
    Failure store(std::string_view pointer, const Value &value, bool adds) {
        K32_TRY(find(pointer, adds));
        K32_TRY(check_memory(value.dump_size()));
        JsonExtent extent(value.dump());
        extent.depth += size_t(std::ranges::count(pointer, '/'));
        extent.values = added_values_ += extent.values;
        if (const Error error = extent.check()) {
            return bad_request(cat(step(), ": ", error.text()));
        }
        K32_TRY(check_memory(added_values_ * sizeof(Member) + copied_bytes_));
        *found_ = value;
        return {};
    }

    Failure transfer(bool moves) {
        const std::string_view from = operation_->str("from"), path = operation_->str("path");
        K32_TRY(check_pointer("from"));
        K32_TRY(moves ? check_pointer("path") : Failure());
        K32_TRY(find(from, false));
        const Value value = *found_;
        if (!moves) {
            const uint64_t limit = limits::api_body_bytes;
            if (copied_bytes_ += value.dump_size(); copied_bytes_ > limit) {
                return bad_request(say(text::requests::copies_too_large, step(), limit));
            }
            K32_TRY(check_pointer("path"));
        } else if (path.starts_with(cat(from, "/"))) {
            return does_not_apply(text::requests::move_into_itself);
        } else if (path == from) {
            return {};
        } else {
            K32_TRY(remove(from));
        }
        return store(path, value, true);
    }

    Value &document_;
    const Value *operation_ = nullptr;
    Value *found_ = nullptr;
    Value *parent_ = nullptr;
    size_t index_ = 0;
    size_t copied_bytes_ = 0;
    size_t added_values_ = 0;
};

} // namespace

void merge_patch(Value &document, const Value &patch) {
    if (!patch.is_object()) {
        document = patch;
        return;
    }
    if (!document.is_object()) {
        document = Value::object();
    }
    for (const Member &member : patch) {
        if (member.is_null()) {
            document.erase(member.key());
        } else {
            merge_patch(document.edit(member.key()), member);
        }
    }
}

Failure json_patch(Value &document, const Value &operations) {
    JsonPatch patch(document);
    size_t index = 0;
    for (const Value &operation : operations) {
        K32_TRY(patch.apply(index++, operation));
    }
    return {};
}

} // namespace kube32::api
