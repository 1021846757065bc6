#include "base.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_admission.hpp"

namespace kube32::api {
namespace printers {

struct Column {
    Kind kind;
    bool is_integer;
    bool is_name;
    uint8_t priority;
    const char *name;
    const char *path; // if it has no printer
    Printer *printer;
};

#include "kube32/generated/api_columns.inc"

Value text_or(Arg text, const char *missing) {
    return Value(text.text().empty() ? missing : text.text());
}

Value count_at(const Value &object, const char *path) {
    return Value(object.at(path).integer());
}

Value listed(const Value &items, const char *missing) {
    return text_or(join(items, ","), missing);
}

Value sorted_set(const Value &items) {
    Value set;
    for (const Value &item : items) {
        if (item && !set.contains(item)) {
            set.push(item);
        }
    }
    set.sort();
    return set;
}

Value label_list(const Value &labels) {
    return text_or(selector_text(make_json("{matchLabels:$}", labels)), none);
}

int64_t seconds_of(const Value &timestamp) {
    const int64_t seconds = unix_seconds(timestamp.str()).value_or(0);
    return seconds >= int64_t(limits::wall_clock_min_s) ? seconds : 0;
}

Value elapsed(int64_t from_s, int64_t to_s) {
    return from_s && to_s ? Value(human_duration(to_s - from_s)) : Value(unknown);
}

Value since(const Value &timestamp) {
    return elapsed(seconds_of(timestamp), now_s());
}

Value age(const Value &object) {
    return since(object.at("metadata.creationTimestamp"));
}

} // namespace printers

Value column_definitions(const Resource &resource) {
    Value definitions = Value::array();
    for (const printers::Column &column : printers::columns) {
        if (column.kind == resource.id) {
            definitions.push(make_json("{name:$,type:$,format:$,description:'',priority:$}", column.name,
                                       column.is_integer ? "integer" : "string", column.is_name ? "name" : "",
                                       column.priority));
        }
    }
    return definitions;
}

Value table_row(const Resource &resource, const Value &object) {
    Value row;
    Value &cells = row.edit("cells");
    for (const printers::Column &column : printers::columns) {
        if (column.kind == resource.id) {
            Value &cell = cells.push(column.printer ? column.printer(object) : object.at(column.path));
            if (cell.is_null()) {
                cell = Value(column.is_name || column.is_integer ? printers::none : "");
            }
        }
    }
    if (resource.id == Kind::Pod && is_finished(object)) {
        const Value &phase = object.at("status.phase");
        row.set("conditions",
                make_json("[{type:'Completed',status:'True',reason:$,message:$}]", phase,
                          phase == "Failed" ? text::admission::row_failed : text::admission::row_succeeded));
    }
    return row;
}

std::string selector_text(const Value &selector) {
    Value by_key;
    for (const Member &label : selector["matchLabels"]) {
        by_key.edit(label.key()).push(cat(label.key(), "=", label));
    }
    for (const Value &requirement : selector["matchExpressions"]) {
        const Value &key = requirement["key"], &op = requirement["operator"];
        Value values = requirement["values"];
        values.sort();
        by_key.edit(key).push(op == "In" || op == "NotIn"
                                  ? cat(key, op == "In" ? " in (" : " notin (", join(values, ","), ")")
                                  : cat(op == "DoesNotExist" ? "!" : "", key));
    }
    by_key.sort();
    Value parts;
    for (const Value &of_key : by_key) {
        parts.push(join(of_key, ","));
    }
    return join(parts, ",");
}

} // namespace kube32::api
