// Takes a request apart. The node writes it into `room` as one block: a line with method and target, header
// lines, an empty line, the body.
#ifndef REQUEST_H
#define REQUEST_H

#include "runtime/k32_app_abi.h"

// Room for the largest request, and for the largest event with its topic. A pod with little memory defines
// less. One that defines k32_alloc itself sets this to 0.
#ifndef ROOM_BYTES
#define ROOM_BYTES (K32_MAX_REQUEST_BYTES + 512)
#endif
#if ROOM_BYTES
static char room[ROOM_BYTES];

K32_EXPORT("k32_alloc") uint32_t k32_alloc(uint32_t size) {
    return size <= sizeof room ? (uint32_t)(uintptr_t)room : 0;
}
#endif

// Bytes inside of `room`.
typedef struct {
    const char *at;
    uint32_t length;
} Text;

typedef struct {
    Text method;
    Text path;
    Text query;
    Text headers; // each ends with a line end
    Text body;
} Request;

static inline int text_is(Text text, const char *wanted) {
    uint32_t i = 0;
    while (i < text.length && wanted[i] && text.at[i] == wanted[i])
        i++;
    return i == text.length && !wanted[i];
}

// What stands before the next `end`. `rest` goes on behind it.
static inline Text cut(Text *rest, char end) {
    Text found = {rest->at, 0};
    while (found.length < rest->length && rest->at[found.length] != end)
        found.length++;
    uint32_t passed = found.length < rest->length ? found.length + 1 : found.length;
    rest->at += passed;
    rest->length -= passed;
    return found;
}

static inline Request read_request(uint32_t block, uint32_t length) {
    Request request;
    Text rest = {(const char *)(uintptr_t)block, length};
    Text target = cut(&rest, '\n');
    request.method = cut(&target, ' ');
    request.path = cut(&target, '?');
    request.query = target;
    request.headers.at = rest.at;
    while (cut(&rest, '\n').length)
        ;
    request.headers.length = (uint32_t)(rest.at - request.headers.at) - 1;
    request.body = rest;
    return request;
}

#endif
