// Replaces strerror, whose table takes 3 KB of flash. It has texts for the errors that sockets and files
// commonly report, and gives the number of any other.
#include <array>
#include <cerrno>
#include <cstdio>

namespace {

struct ErrorText {
    int number;
    const char *text;
};

constexpr ErrorText error_texts[] = {
    {EADDRINUSE, "Address already in use"},
    {ECONNABORTED, "Software caused connection abort"},
    {ECONNREFUSED, "Connection refused"},
    {ECONNRESET, "Connection reset by peer"},
    {EHOSTUNREACH, "Host is unreachable"},
    {EIO, "I/O error"},
    {ENETUNREACH, "Network is unreachable"},
    {ENFILE, "Too many open files in system"},
    {ENOBUFS, "No buffer space available"},
    {ENOENT, "No such file or directory"},
    {ENOMEM, "Not enough space"},
    {ENOSPC, "No space left on device"},
    {ETIMEDOUT, "Connection timed out"},
};

} // namespace

// The text of another error lasts until the next one, as the C standard allows.
// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" const char *__wrap_strerror(int number) {
    for (const ErrorText &entry : error_texts) {
        if (entry.number == number) {
            return entry.text;
        }
    }
    static std::array<char, sizeof "errno -2147483648"> text;
    (void)std::snprintf(text.data(), text.size(), "errno %d", number);
    return text.data();
}
