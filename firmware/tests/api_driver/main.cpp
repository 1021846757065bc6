// k32api MODULE_DIRECTORY: the API server without controllers, for tests/contract/admission.
//
// Each message on stdin and stdout is its length on a line, then its bytes. A message is an HTTP request or
// its answer. One that begins with "/" is a store key instead, which is removed whatever its finalizers.
#include "../node/server/local_api.hpp"

#include "kube32/api/data/module_store.hpp"
#include "platform/common/profile.hpp"
#include "src/api/subresources/workload_handlers.hpp"

#include <cstdio>

using namespace kube32;

int main(int count, char **arguments) {
    if (count != 2) {
        std::fputs("usage: k32api MODULE_DIRECTORY\n", stderr);
        return 2;
    }
    platform::choose_profile("board-psram");
    async::Loop loop;
    Store store;
    tests::LocalApi server(loop, store);
    server.cluster.modules = &server.cluster.add<api::ModuleStore>(server.cluster, arguments[1]);
    server.cluster.serve("modules/data", api::module_data);
    for (size_t size = 0; std::scanf("%zu%*c", &size) == 1;) {
        std::string message(size, '\0');
        if (std::fread(message.data(), 1, size, stdin) != size) {
            return 1;
        }
        server.answer.clear();
        if (message.starts_with('/')) {
            (void)store.remove(message, std::nullopt, false);
        } else {
            server.send(message);
        }
        std::printf("%zu\n", server.answer.size());
        std::fwrite(server.answer.data(), 1, server.answer.size(), stdout);
        std::fflush(stdout);
    }
}
