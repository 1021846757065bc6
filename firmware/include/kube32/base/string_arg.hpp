// A string parameter for functions that are called from many places.
//
// On Xtensa, GCC keeps a struct in registers only if it is aligned to its size. A std::string_view is not, so
// each call first stores it on the stack, which takes about eight bytes of flash.
#pragma once

#include <string>
#include <string_view>

namespace kube32 {

class alignas(8) StringArg {
  public:
    StringArg() = default;
    [[gnu::always_inline]] StringArg(std::string_view text) : data_(text.data()), size_(text.size()) {}
    [[gnu::always_inline]] StringArg(const std::string &text) : data_(text.data()), size_(text.size()) {}
    [[gnu::always_inline]] StringArg(const char *text) : data_(text), size_(__builtin_strlen(text)) {}
    [[gnu::always_inline]] operator std::string_view() const { return {data_, size_}; }

  private:
    const char *data_ = nullptr;
    size_t size_ = 0;
};

} // namespace kube32
