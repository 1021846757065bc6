// Slots are programs, a reset is an exec.
#include "loader.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#elif defined(__APPLE__)
#include <mach-o/dyld.h>
#endif

#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <sstream>

namespace kube32::node {

namespace {

// For a program in a slot: <slot> <lock> <child|alone> <installed>
constexpr char variable[] = "KUBE32_SLOT";
constexpr char child_word[] = "child";
constexpr std::array<std::string_view, 3> states{"fresh", "trial", "good"};
constexpr int anew_code = 75; // of a child that wants to be started again
constexpr useconds_t look_us = 200000;

volatile std::sig_atomic_t guarded = 0; // the child
volatile std::sig_atomic_t asked = 0;   // it was asked to stop

// What a terminal sends to its processes has reached the child by itself.
void pass_on(int signal, siginfo_t *info, void *) {
    asked = 1;
    if (info->si_code <= 0) {
        kill(guarded, signal);
    }
}

void tell(const std::string &line) {
    platform::print_error("k32node: " + line + "\n");
}

// Size and time of a program: whether it is still the same.
std::string identity(const std::string &program) {
    struct stat facts{};
    if (stat(program.c_str(), &facts) != 0) {
        return "-";
    }
    return std::to_string(facts.st_size) + "-" + std::to_string(facts.st_mtime) + "-" +
           std::to_string(facts.st_ino);
}

void keep_open(int file, bool over_exec) {
    fcntl(file, F_SETFD, over_exec ? 0 : FD_CLOEXEC);
}

} // namespace

std::string own_program() {
#ifdef __APPLE__
    std::array<char, PATH_MAX> path{};
    uint32_t size = PATH_MAX;
    return _NSGetExecutablePath(path.data(), &size) == 0 ? path.data() : "";
#else
    return "/proc/self/exe";
#endif
}

Loader::Loader(const std::string &data_dir, char **words, Trial::Times times)
    : folder_(data_dir + "/firmware"), words_(words), times_(times) {}

int Loader::process() const {
    return is_child_ ? getppid() : getpid();
}

// Whether this is the program of a slot, which a loader has started.
bool Loader::has_begun() {
    const char *told = std::getenv(variable);
    if (told == nullptr) {
        return false;
    }
    std::istringstream words(told);
    std::string who;
    words >> slot_ >> lock_ >> who;
    std::getline(words >> std::ws, installed_);
    unsetenv(variable);
    is_child_ = who == child_word;
    keep_open(lock_, false);
    return true;
}

bool Loader::lock() {
    if (has_begun()) {
        return true;
    }
    std::array<char, PATH_MAX> own{};
    installed_ = realpath(own_program().c_str(), own.data()) != nullptr ? own.data() : words_[0];
    const std::string path = folder_.substr(0, folder_.rfind('/')) + "/lock";
    lock_ = open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (lock_ < 0) {
        return true;
    }
    // kube32-sim holds the lock for an instant to see whether the node runs.
    for (int attempts = 10; flock(lock_, LOCK_EX | LOCK_NB) != 0; usleep(20000)) {
        if (--attempts == 0) {
            return false;
        }
    }
    if (ftruncate(lock_, 0) == 0) {
        dprintf(lock_, "%d\n", int(getpid())); // for `kube32-sim stop`
    }
    return true;
}

// --- what is next

Start Loader::next() const {
    Start start;
    const auto content =
        platform::exists(file("start")) ? platform::read_file(file("start")) : std::vector<uint8_t>();
    std::istringstream words(content ? std::string(as_text(*content)) : std::string());
    std::string slot;
    std::string state;
    std::string before;
    words >> slot >> state >> before >> start.known;
    for (size_t at = 0; at < states.size(); at++) {
        if (states[at] == state) {
            start = {slot, Start::State(at), before, start.known};
        }
    }
    return start;
}

Error Loader::choose(const Start &start) const {
    const std::string line = start.slot + " " + std::string(states[size_t(start.state)]) + " " +
                             start.before + " " + identity(installed_) + "\n";
    return platform::keep_file(file("start"), as_bytes(line));
}

std::string Loader::cause() const {
    const auto content =
        platform::exists(file("cause")) ? platform::read_file(file("cause")) : std::vector<uint8_t>();
    return content ? std::string(as_text(*content)) : std::string();
}

// --- starts

void Loader::start() {
    if (slot_ != Start::installed) {
        return;
    }
    Start start = next();
    if (start.known != identity(installed_)) { // it was installed anew since: it goes before all slots
        start = Start();
    }
    const bool was_reset = start.state == Start::State::on_trial;
    const bool is_fresh = start.state == Start::State::fresh;
    if (was_reset) { // before it was confirmed
        start = {start.before, Start::State::good, Start::installed};
    } else if (is_fresh) {
        start.state = Start::State::on_trial;
        platform::remove_file(file("cause"));
    }
    if (was_reset || is_fresh) {
        if (const Error error = choose(start)) { // a trial would have no end
            tell(std::string(error.text()));
            start = {is_fresh ? start.before : start.slot, Start::State::good, Start::installed};
        }
    }
    if (start.slot == Start::installed) {
        return;
    }
    const int child = start.state == Start::State::on_trial ? fork() : -1;
    if (child > 0) {
        guard(child);
    }
    run(start.slot, child == 0);
    if (child == 0) {
        _exit(EXIT_FAILURE);
    }
}

// Becomes the program of a slot. Returns if there is none.
void Loader::run(const std::string &slot, bool is_child) const {
#ifdef __linux__
    if (is_child) {
        prctl(PR_SET_PDEATHSIG, SIGKILL); // whoever ends the loader ends the node
    }
#endif
    const std::string told =
        slot + " " + std::to_string(lock_) + " " + (is_child ? child_word : "alone") + " " + installed_;
    setenv(variable, told.c_str(), 1);
    keep_open(lock_, true);
    execv(file(slot).c_str(), words_);
    const int cause = errno;
    keep_open(lock_, false);
    unsetenv(variable);
    tell(file(slot) + " cannot be started: " + std::strerror(cause));
}

// Waits for an image that began on trial, and lives as long as it does.
void Loader::guard(int child) const {
    guarded = child;
    struct sigaction action{};
    action.sa_sigaction = pass_on;
    action.sa_flags = SA_SIGINFO;
    sigaction(SIGTERM, &action, nullptr);
    sigaction(SIGINT, &action, nullptr);
    bool hung = false;
    const int status = wait_for(child, hung);
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    if (next().state == Start::State::on_trial && code != anew_code && asked == 0) {
        const std::string cause = hung                ? std::string(text::firmware::hung.text)
                                  : WIFEXITED(status) ? words(text::firmware::ended, code)
                                                      : words(text::firmware::killed, WTERMSIG(status));
        if (const Error error = platform::keep_file(file("cause"), as_bytes(cause))) {
            tell(std::string(error.text()));
        }
    } else if (code != anew_code) {
        _exit(code);
    }
    execvp(words_[0], words_);
    tell("cannot restart (" + std::string(std::strerror(errno)) + "); start the node manually");
    _exit(EXIT_FAILURE);
}

int Loader::wait_for(int child, bool &hung) const {
    int status = 0;
    const uint64_t until_ms =
        platform::monotonic_ns() / 1000000 + times_.most_ms + limits::board_trial_hung_ms;
    while (waitpid(child, &status, WNOHANG) == 0) {
        if (next().state != Start::State::on_trial) {
            while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
            }
            break;
        }
        if (!hung && platform::monotonic_ns() / 1000000 >= until_ms) {
            hung = true;
            kill(child, SIGKILL);
        }
        usleep(look_us);
    }
    return status;
}

int Loader::start_anew() {
    if (is_child_) {
        return anew_code;
    }
    execvp(words_[0], words_);
    tell("cannot restart (" + std::string(std::strerror(errno)) + "); start the node manually");
    return EXIT_FAILURE;
}

} // namespace kube32::node
