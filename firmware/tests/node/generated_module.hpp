// Modules of a chosen size, for the tests of the code caches.
#pragma once

#include "kube32/formats/sha256.hpp"
#include "kube32/wasm/module.hpp"

#include "../testing.hpp"

#include <memory>
#include <string>

namespace kube32::tests {

inline std::string with_size(const std::string &bytes) {
    return std::string{char(0x80 | (bytes.size() & 0x7F)), char(0x80 | (bytes.size() >> 7 & 0x7F)),
                       char(bytes.size() >> 14)} +
           bytes;
}

// A module with about this much code. Each seed gives other code of the same size.
struct Generated {
    Generated(size_t code_bytes, uint8_t seed, size_t functions = 8) {
        using namespace std::string_literals;
        std::string body = "\1\1\x7F";
        while (body.size() < code_bytes / functions) { // local.get 0, local.get 0, i32.store offset=...
            body += "\x20\0\x20\0\x36\2"s + char(0x80 | seed) + char(1 + (seed >> 7));
        }
        const std::string count = functions < 0x80
                                      ? std::string{char(functions)}
                                      : std::string{char(0x80 | functions), char(functions >> 7)};
        std::string bodies = count;
        for (size_t i = 0; i < functions; i++) {
            bodies += with_size(body + "\x0B");
        }
        wasm = "\0asm\1\0\0\0\1\4\1\x60\0\0\3"s + with_size(count + std::string(functions, '\0')) +
               "\5\3\1\0\1\7\x0A\1\6_start\0\0\x0A"s + with_size(bodies);
        Sha256 hash;
        hash.update(as_bytes(wasm));
        digest = hex(hash.finish().value());
        wasm::MemorySource source(as_bytes(wasm));
        wasm::Module in_ram;
        REQUIRE(!wasm::Module::load(source, {}, in_ram));
        code = code_of(in_ram);
    }
    static std::string_view code_of(const wasm::Module &module) {
        return {reinterpret_cast<const char *>(module.functions[0]), module.code_units * sizeof(wasm::Unit)};
    }
    bool is(const std::shared_ptr<const wasm::Module> &module) const {
        return module != nullptr && code_of(*module) == code;
    }

    std::string wasm, digest, code;
};

} // namespace kube32::tests
