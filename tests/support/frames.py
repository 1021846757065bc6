"""A project with the layout of a firmware team's tree: a parser of frames that has two bugs."""

from tests.support.checking import write

HEADER = """#include <stdint.h>
typedef struct { uint16_t count; uint16_t values[4]; } Frame;
void parse(const char *digits, Frame *frame);
uint32_t mean(const Frame *frame);
#define PREFIX "mean "
"""
PARSER = """#include "frame.h"
void parse(const char *digits, Frame *frame) {
    while (*digits) frame->values[frame->count++] = *digits++ - '0';
}
uint32_t mean(const Frame *frame) {
    uint32_t sum = 0;
    for (int i = 0; i < frame->count; i++) sum += frame->values[i];
    return sum / frame->count;
}
"""
MAIN = """#include "frame.h"
#include "runtime/kube32.h"
static char request[512];
static struct { Frame frame; char spare[64]; } state;
K32_EXPORT("k32_alloc") uint32_t k32_alloc(uint32_t size) { return size < 512 ? (uintptr_t)request : 0; }
K32_EXPORT("k32_handle") int32_t k32_handle(char *at, uint32_t length) {
    at[length] = 0;
    while (*at++ != '/') {}
    for (char *end = at; *end; end++) *end = *end == '\\n' ? 0 : *end;
    state.frame.count = 0;
    parse(at, &state.frame);
    Kube32Text text = {0};
    kube32_add(&text, PREFIX);
    kube32_add_number(&text, mean(&state.frame), 0);
    return kube32_respond(200, "text/plain", text.bytes);
}
"""
OVERRUN = "parse (src/parser/frame.c:3)"
"""Where GET /123456 writes past the array."""
DIVISION = "mean (src/parser/frame.c:8)"
"""Where GET / divides by zero."""
CALLER = "k32_handle (src/main.c:14)"


def project(folder, **files):
    return write(
        folder, {"include/frame.h": HEADER, "src/parser/frame.c": PARSER, "src/main.c": MAIN} | files
    )
