// Files and standard streams of the machine that a driver runs on. One implementation in each platform
// folder.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace kube32::platform {

// The whole file ("-" is standard input); Error of kind io names it.
Result<std::vector<uint8_t>> read_file(std::string_view path);

// The next line of standard input without its end; false at the end. Not to be mixed with read_file("-").
bool read_line(std::string &line);

// Whether there is a file that can be read.
bool exists(std::string_view path);

// Writes a file anew, or standard output for "-".
Error write_file(std::string_view path, Bytes content);

void print(std::string_view text);       // to standard output, buffered
void print_error(std::string_view text); // to standard error
void flush();                            // brings what `print` buffered out

// Bytes of the heap that are in use; 0 where the machine does not tell.
uint64_t heap_used();

// The largest piece of heap that is free; 0 where the machine sets no limit.
uint64_t heap_largest_free();

// All that is free of the heap, in constant time on a board. SIZE_MAX where the machine sets no limit.
size_t heap_free_bytes();

// Whether `malloc` would succeed now.
bool heap_has_block(size_t bytes);

// Nanoseconds of a clock that never goes back. 0 where the machine has none.
uint64_t monotonic_ns();

} // namespace kube32::platform
