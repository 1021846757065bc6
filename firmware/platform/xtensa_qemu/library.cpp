// What the compiler and the header-only parts of the C++ library call: ends of the program, and checks that
// never hold here.
#include "semihosting.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

using kube32::platform::end_with;

extern "C" {

void abort() {
    end_with("aborted");
}

void __assert_func(const char *file, int, const char *, const char *condition) {
    end_with(file, condition);
}

// The program ends without destroying what is static.
int __cxa_atexit(void (*)(void *), void *, void *) {
    return 0;
}
void *__dso_handle = nullptr;
void __cxa_pure_virtual() {
    end_with("a pure virtual function was called");
}

// There is one thread: a static is made by whoever comes first.
int __cxa_guard_acquire(uint64_t *guard) {
    return *reinterpret_cast<uint8_t *>(guard) == 0 ? 1 : 0;
}
void __cxa_guard_release(uint64_t *guard) {
    *reinterpret_cast<uint8_t *>(guard) = 1;
}
void __cxa_guard_abort(uint64_t *) {}
}

// The lx106 of the compiler has no atomic instruction. There is one thread.
extern "C" {
uint32_t add_atomically(volatile void *at, uint32_t value, int) asm("__atomic_fetch_add_4");
uint32_t subtract_atomically(volatile void *at, uint32_t value, int) asm("__atomic_fetch_sub_4");
uint32_t exchange_atomically(volatile void *at, uint32_t value, int) asm("__atomic_exchange_4");

uint32_t add_atomically(volatile void *at, uint32_t value, int) {
    return std::exchange(*static_cast<volatile uint32_t *>(at),
                         *static_cast<volatile uint32_t *>(at) + value);
}
uint32_t subtract_atomically(volatile void *at, uint32_t value, int) {
    return add_atomically(at, 0 - value, 0);
}
uint32_t exchange_atomically(volatile void *at, uint32_t value, int) {
    return std::exchange(*static_cast<volatile uint32_t *>(at), value);
}
}

namespace std {

// Where the library would throw, the program says so and ends.
void __throw_length_error(const char *what) {
    end_with("length error", what);
}
void __throw_logic_error(const char *what) {
    end_with("logic error", what);
}
void __throw_out_of_range(const char *what) {
    end_with("out of range", what);
}
void __throw_out_of_range_fmt(const char *format, ...) {
    end_with("out of range", format);
}
void __throw_invalid_argument(const char *what) {
    end_with("invalid argument", what);
}
void __throw_runtime_error(const char *what) {
    end_with("runtime error", what);
}
void __throw_bad_alloc() {
    end_with("out of memory");
}
void __throw_bad_array_new_length() {
    end_with("an array is too long for the address space");
}
void __throw_bad_cast() {
    end_with("bad cast");
}
void __throw_bad_optional_access() {
    end_with("an optional without a value was read");
}
void __throw_bad_variant_access(const char *what) {
    end_with("bad variant access", what);
}
void __throw_bad_function_call() {
    end_with("an empty std::function was called");
}

// Only where another part of the program has RTTI would this hold; make_shared compares its tag's address
// before.
bool _Sp_make_shared_tag::_S_eq(const type_info &) noexcept {
    return false;
}

} // namespace std
