// Uses each part of libc that needs WASI. job.rs prints the same.
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static long long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int argc, char **argv) {
    for (int i = 0; i < argc; i++) printf("[%s]", argv[i]);
    printf(" %s %.2f\n", getenv("WHO"), argc / 4.0);
    const long long start = now_ms();
    usleep(20000);
    long long random = 0;
    getentropy(&random, sizeof random);
    fprintf(stderr, "slept %d, dated %d, random %d, ", now_ms() - start >= 20, time(0) > 1700000000, random != 0);
    fprintf(stderr, "no file %d, no input %d\n", fopen("/notes", "r") == 0, getchar() == EOF);
    printf("hello");
    return argc == 2 ? 3 : 0;
}
