// The functions for ../lib/_net.py and ../lib/_http.py. They are one Python function, because each name of
// the runtime takes heap from every program of the flat runtime.
#include "py/gc.h"

#include "host_functions.h"
#include "port.h"

enum { NET_CONNECT, NET_ACCEPT, NET_SEND, NET_RECV, NET_STATUS, NET_TLS, NET_CLOSE, NET_WAIT, NET_GUARD };
enum { HTTP_OPEN = NET_GUARD + 1, HTTP_SEND, HTTP_RECV, HTTP_CLOSE };
enum { MOST_ARGUMENTS = 9 };

// Closes its socket, or with a negative id its HTTP call, when it is collected. The links are inverted, so
// that the list keeps no guard alive.
typedef struct {
    mp_obj_base_t base;
    uintptr_t next;
    int32_t id;
} Guard;

static uintptr_t first_guard;

bool uses_sockets(void) {
    return first_guard != 0;
}

// Those that have been collected, that of the call `id`, or all. A freed guard is still intact, because
// nothing has been allocated since the collection.
static __attribute__((noinline)) void close_guarded(bool is_heap_gone, int32_t id) {
    uintptr_t *link = &first_guard;
    while (*link) {
        Guard *guard = (Guard *)~*link;
        if (is_heap_gone || guard->id == id || !gc_nbytes(guard)) {
            if (guard->id > 0) {
                k32_net_close(guard->id);
            } else if (guard->id) {
                k32_http_close(guard->id);
            }
            *link = guard->next;
        } else {
            link = &guard->next;
        }
    }
}

void close_dropped_sockets(bool is_heap_gone) {
    close_guarded(is_heap_gone, INT32_MIN);
}

static mp_obj_t new_guard(uint32_t id) {
    Guard *guard = mp_obj_malloc(Guard, &mp_type_object);
    guard->id = id;
    guard->next = first_guard;
    first_guard = ~(uintptr_t)guard;
    return MP_OBJ_FROM_PTR(guard);
}

// After K32_ERR_AGAIN it has waited, or the thread is about to be suspended.
static int32_t perform_call(uint32_t operation, const uintptr_t *a) {
    int32_t result = K32_ERR_CONNRESET;
    if (operation == HTTP_CLOSE) {
        close_guarded(false, a[0]);
    } else if (operation == HTTP_OPEN) {
        // A freeze waits for the route, which may need this call.
        const uint32_t flags = is_route_waiting ? a[11] & ~K32_HTTP_MAY_WAIT : a[11];
        result = k32_http_open(a[0], (void *)a[1], a[2], (void *)a[3], a[4], (void *)a[5], a[6], (void *)a[7],
                               a[8], a[9], a[10], flags);
    } else if (operation == HTTP_SEND) {
        result = k32_http_send(a[0], (void *)a[1], a[2]);
    } else {
        result = k32_http_recv(a[0], (void *)a[1], a[2], a[3]);
    }
    if (result == K32_ERR_AGAIN) {
        end_replay();
        wait_for_call(a[0]);
    }
    return result;
}

static int32_t perform(uint32_t operation, const uintptr_t *a) {
    switch (operation) {
    case NET_CONNECT:
        return k32_net_connect(a[0], (void *)a[1], a[2], a[3], a[4]);
    case NET_ACCEPT:
        return k32_net_accept(a[0], a[1], a[2], (void *)a[3], a[4]);
    case NET_SEND:
        return k32_net_send(a[0], (void *)a[1], a[2]);
    case NET_RECV:
        return k32_net_recv(a[0], (void *)a[1], a[2]);
    case NET_STATUS:
        return k32_net_status(a[0], a[1]);
    case NET_TLS:
        return k32_net_tls_import(a[0], (void *)a[1], a[2], (void *)a[3], a[4], a[5]);
    case NET_CLOSE:
        return k32_net_close(a[0]);
    case NET_WAIT:
        end_replay();
        wait_for_sockets(a[0]);
        return 0;
    default:
        return perform_call(operation, a);
    }
}

// net(operation, *arguments) returns the host function's result, also an error. A buffer stands for its
// address and its length.
static mp_obj_t net(size_t count, const mp_obj_t *arguments) {
    const mp_int_t operation = MP_OBJ_SMALL_INT_VALUE(arguments[0]);
    uintptr_t words[2 * MOST_ARGUMENTS] = {0}, *word = words;
    for (size_t i = 1; i < count; i++) {
        if (mp_obj_is_small_int(arguments[i])) {
            *word++ = MP_OBJ_SMALL_INT_VALUE(arguments[i]);
            continue;
        }
        mp_buffer_info_t buffer;
        mp_get_buffer_raise(arguments[i], &buffer, operation == NET_RECV ? MP_BUFFER_WRITE : MP_BUFFER_READ);
        *word++ = (uintptr_t)buffer.buf;
        *word++ = buffer.len;
    }
    if (operation == NET_GUARD) {
        return new_guard(words[0]);
    }
    return MP_OBJ_NEW_SMALL_INT(perform(operation, words));
}
MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(net_obj, 2, MOST_ARGUMENTS, net);
