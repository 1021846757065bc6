// What the small guest does: it counts 20 times a second in memory and, if it has a disk, 5 times a second in
// a database there, and tells both to whoever asks over HTTP, with the number of the answer. One process, so
// that an emulated machine can answer at once; a second one writes, since a frozen disk stops whoever writes
// to it.
//
//     count [DATABASE]           does that
//     count --busy DATABASE      writes into a large one without a pause
//     count --transfers DATABASE says how many it has
//     count --check DATABASE...  says whether they are consistent, also while they are written
//     count --ledger FILE        appends numbered sectors, and prints each number once it is durable
//     count --reseed             reseeds the kernel's random number generator
#define _GNU_SOURCE // O_DIRECT
#include "guest_database.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/random.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { port = 80, callers = 62, tick_ms = 50, write_ms = 200 };

// Shared by both processes.
static volatile long *kept;

static long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000L + now.tv_nsec / 1000000;
}

static void keep(const char *path) {
    long transfers = 0;
    struct sqlite3 *database = database_open(path, &transfers);
    *kept = transfers;
    if (database == NULL)
        return;
    // SQLite's locks do not go along to another process.
    database_close(database);
    if (fork() != 0)
        return;
    while ((database = database_open(path, &transfers)) == NULL)
        sleep(1);
    for (;;) {
        usleep(write_ms * 1000);
        if (database_write(database))
            ++*kept;
    }
}

static void answer(int caller, long number, long ticks) {
    char text[64], whole[256], request[2048];
    if (read(caller, request, sizeof request) <= 0)
        return;
    int size = snprintf(text, sizeof text, "%ld %ld %ld\n", number, ticks, *kept);
    size = snprintf(whole, sizeof whole,
                    "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n"
                    "Connection: close\r\n\r\n%s",
                    size, text);
    if (write(caller, whole, (size_t)size) != size)
        perror("answer");
}

// Each sector is written once and bypasses the page cache, so no later write can repair a lost one.
static int ledger(const char *path) {
    static _Alignas(4096) char sector[512 + 1];
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_DIRECT | O_DSYNC, 0644);
    for (long number = 1; file >= 0; ++number) {
        snprintf(sector, sizeof sector, "%-490.490s %20ld\n", path, number);
        if (write(file, sector, 512) != 512)
            break;
        dprintf(STDOUT_FILENO, "%s %ld\n", path, number);
        usleep(5000);
    }
    perror(path);
    return 1;
}

int main(int count, char **words) {
    if (count == 3 && strcmp(words[1], "--ledger") == 0)
        return ledger(words[2]);
    if (count == 2 && strcmp(words[1], "--reseed") == 0)
        return ioctl(open("/dev/urandom", O_RDONLY), RNDRESEEDCRNG) != 0;
    if (count > 2 && strcmp(words[1], "--check") == 0) {
        int faults = 0;
        for (int at = 2; at < count; ++at)
            faults |= database_check(words[at]);
        return faults;
    }
    if (count == 3 && strcmp(words[1], "--busy") == 0)
        return database_busy(words[2]);
    if (count == 3 && strcmp(words[1], "--transfers") == 0)
        return database_transfers(words[2]);
    kept = mmap(NULL, sizeof *kept, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (count > 1)
        keep(words[1]);
    struct pollfd open_now[callers + 1] = {{.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN}};
    struct sockaddr_in here = {.sin_family = AF_INET, .sin_port = htons(port)};
    if (bind(open_now[0].fd, (struct sockaddr *)&here, sizeof here) || listen(open_now[0].fd, callers))
        return 1;
    nfds_t used = 1;
    long answers = 0, ticks = 0, next = now_ms();
    for (;;) {
        long left = next - now_ms();
        if (left <= 0) {
            ++ticks;
            next += left < -10 * tick_ms ? tick_ms - left : tick_ms;
            continue;
        }
        if (poll(open_now, used, (int)left) <= 0)
            continue;
        for (nfds_t at = used - 1; at > 0; --at) {
            if (!open_now[at].revents)
                continue;
            answer(open_now[at].fd, ++answers, ticks);
            close(open_now[at].fd);
            open_now[at] = open_now[--used];
        }
        if (open_now[0].revents) {
            int caller = accept(open_now[0].fd, NULL, NULL);
            if (used > callers) { // the oldest said nothing for long
                close(open_now[1].fd);
                memmove(&open_now[1], &open_now[2], (used - 2) * sizeof open_now[0]);
                --used;
            }
            if (caller >= 0)
                open_now[used++] = (struct pollfd){.fd = caller, .events = POLLIN};
        }
    }
}
