// Calls other Devices through their Services.
#ifndef PEERS_H
#define PEERS_H

#include "json.h"

#define TEXT(literal) ((Text){literal, sizeof literal - 1})

// The time limit is below that of the rules, which may be waiting for this driver.
enum { PEER_NAME_BYTES = 57, PEER_TIMEOUT_MS = 1500 };

// A name becomes part of a URL, so it must not be able to name an outside host.
static int is_device_name(Text name) {
    for (uint32_t i = 0; i < name.length; i++) {
        const uint32_t character = name.at[i];
        if (character - 'a' >= 26 && character - '0' >= 10 && character != '-')
            return 0;
    }
    return name.length && name.length <= PEER_NAME_BYTES;
}

// The response to the last call, in `out`.
static Text response;

// Posts what `out` holds. If that is empty, it asks for `reading`. Returns the HTTP status or an error.
// `peer` is DEVICE or DEVICE.OUTPUT.
NOINLINE static int32_t call_peer(Text peer, Text reading) {
    const uint32_t body_length = out_length;
    put("http://");
    put_text(cut(&peer, '.'));
    put(peer.length ? "/outputs/" : reading.length ? "/?only=" : "/");
    put_text(peer.length ? peer : reading);
    response = (Text){out + out_length, 0};
    const int32_t status = k32_http_call(body_length ? "POST" : "GET", body_length ? 4 : 3, out + body_length,
                                         out_length - body_length, 0, 0, out, body_length, out + out_length,
                                         sizeof out - out_length, &response.length, PEER_TIMEOUT_MS);
    if (status < 0)
        response.length = 0;
    return status == K32_ERR_TOOBIG ? k32_http_status() : status;
}

// Posts the action in `out`. Returns why it has failed, or 0.
NOINLINE static const char *command_peer(Text device) {
    static char refusal[96];
    const int32_t status = call_peer(device, TEXT(""));
    if (status == 200 || status == 202) // the second: it waits for its interlock
        return 0;
    select_member(&response, TEXT("error"));
    out_length = 0;
    put_text(device);
    put(": ");
    // A text that is cut could end within an escape or a character.
    const int fits = unwrap(&response, '"', '"') && out_length + response.length < sizeof refusal;
    put_text(fits ? response : TEXT("the command has failed"));
    refusal[out_length] = 0;
    while (out_length--)
        refusal[out_length] = out[out_length];
    return refusal;
}

NOINLINE static void refuse(const char *name, const char *rule) {
    out_length = 0;
    put(name);
    put(rule);
    refuse_setting();
}

#endif
