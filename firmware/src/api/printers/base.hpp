// What the printers of table cells share. Their texts are those of kube-apiserver.
#pragma once

#include "kube32/api/objects.hpp"
#include "kube32/api/printers.hpp"
#include "kube32/formats/times.hpp"

namespace kube32::api::printers {

// Returns a string or a number.
using Printer = Value(const Value &object);

inline constexpr char none[] = "<none>", unknown[] = "<unknown>", unset[] = "<unset>";

// The text as a string, or `missing` if it is empty.
Value text_or(Arg text, const char *missing = "");
// The number at a path; 0 if it is missing.
Value count_at(const Value &object, const char *path);
// "a,b,c".
Value listed(const Value &items, const char *missing = "");
// A sorted array without repeated or empty items.
Value sorted_set(const Value &items);
// Labels as "a=b,c=d".
Value label_list(const Value &labels);
// Unix time; 0 if the timestamp is missing or from a clock that was not set.
int64_t seconds_of(const Value &timestamp);
// The time from one such value to another.
Value elapsed(int64_t from_s, int64_t to_s);
Value since(const Value &timestamp);

} // namespace kube32::api::printers
