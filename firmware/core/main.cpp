// k32core: the core's verbs, for people and for the contract tests.
#include "verb.hpp"
#include "verbs_selftest.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"

#include <string>
#include <vector>

namespace kube32::core {

int fail(std::string_view text, int code) {
    platform::flush();
    platform::print_error("k32core: ");
    platform::print_error(text);
    platform::print_error("\n");
    return code;
}

namespace {

void show_help() {
    platform::print("usage: k32core VERB ...\n\n");
    for (const auto verbs :
         {formats_verbs(), storage_verbs(), store_verbs(), wasm_verbs(), workday_verbs(), selftest_verbs()}) {
        for (const Verb &verb : verbs) {
            platform::print("  ");
            platform::print(verb.name);
            platform::print(" ");
            platform::print(verb.usage);
            platform::print("\n      ");
            platform::print(verb.help);
            platform::print("\n");
            if (verb.show_more != nullptr) {
                verb.show_more();
            }
        }
    }
}

int run(std::span<const std::string_view> arguments) {
    if (arguments.empty() || arguments[0] == "help" || arguments[0] == "--help") {
        show_help();
        return arguments.empty() ? 2 : 0;
    }
    for (const auto verbs :
         {formats_verbs(), storage_verbs(), store_verbs(), wasm_verbs(), workday_verbs(), selftest_verbs()}) {
        for (const Verb &verb : verbs) {
            if (verb.name == arguments[0]) {
                return verb.run(arguments.subspan(1));
            }
        }
    }
    std::string text("no verb ");
    text += arguments[0];
    text += "; `k32core help` lists them";
    return fail(text, 2);
}

} // namespace

} // namespace kube32::core

int main(int argc, char **argv) {
    kube32::memory::set_reserve(kube32::limits::memory_reserve_bytes);
    std::vector<std::string_view> arguments(argv + 1, argv + argc);
    const int code = kube32::core::run(arguments);
    kube32::platform::flush();
    return code;
}
