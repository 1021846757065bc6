// Prints the text of each error number among the arguments.
#include <cstdio>
#include <cstdlib>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" const char *__wrap_strerror(int number);

int main(int count, char **arguments) {
    for (int index = 1; index < count; index++) {
        std::puts(__wrap_strerror(int(std::strtol(arguments[index], nullptr, 0))));
    }
}
