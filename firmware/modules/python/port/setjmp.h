// Replaces the C library's header, whose jmp_buf would take 156 bytes of the small C stack for each handler.
#ifndef SETJMP_H
#define SETJMP_H

typedef struct {
    void *invocation;
    unsigned label;
} jmp_buf[1];

int setjmp(jmp_buf target) __attribute__((returns_twice));
_Noreturn void longjmp(jmp_buf target, int value);

#endif
