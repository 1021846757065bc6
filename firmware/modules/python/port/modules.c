// Imports compiled modules from the program, which is a file in base64 and so takes none of the pod's memory.
// kube32/python/packing/archive.py describes the format.
#include <string.h>

#include "py/builtin.h"
#include "py/cstack.h"
#include "py/gc.h"
#include "py/lexer.h"
#include "py/mperrno.h"
#include "py/reader.h"

#include "port.h"

enum { CHUNK_BYTES = 48, CHUNK_CHARS = CHUNK_BYTES / 3 * 4 };

typedef struct {
    ByteSource source;
    int32_t file;
    uint32_t start; // in the file
    uint32_t at;    // the position of source.end in the decoded archive
    uint8_t chunk[CHUNK_CHARS];
} Archive;

uint32_t repl_archive_at;

// The offset of a digit depends only on its upper four bits, except for "/".
static inline __attribute__((always_inline)) uint32_t base64_digit(uint8_t c) {
    static const int8_t offsets[16] = {0, 0, 62 - '+', 52 - '0', -'A', -'A', 26 - 'a', 26 - 'a'};
    return c == '/' ? 63 : c + offsets[c >> 4];
}

void refill(ByteSource *source) {
    Archive *archive = (Archive *)source;
    uint8_t *chunk = archive->chunk, *out = chunk;
    memset(chunk, 'A', CHUNK_CHARS); // zeros follow the end of the file
    if (k32_fs_seek(archive->file, (int32_t)(archive->start + archive->at / 3 * 4), K32_SEEK_SET) >= 0) {
        k32_fs_read(archive->file, chunk, CHUNK_CHARS);
    }
    for (const uint8_t *in = chunk; in < chunk + CHUNK_CHARS; in += 4, out += 3) {
        const uint32_t bits = base64_digit(in[0]) << 18 | base64_digit(in[1]) << 12 |
                              base64_digit(in[2]) << 6 | base64_digit(in[3]);
        out[0] = bits >> 16;
        out[1] = bits >> 8;
        out[2] = bits;
    }
    source->next = chunk + archive->at % 3;
    source->end = out;
    archive->at += out - source->next;
}

static uint32_t next_byte(Archive *archive) {
    return take_byte(&archive->source);
}

static void skip(Archive *archive, size_t count) {
    const size_t buffered = MIN(count, (size_t)(archive->source.end - archive->source.next));
    archive->source.next += buffered;
    archive->at += count - buffered;
}

static uint32_t next_size(Archive *archive) {
    uint32_t size = 0, field;
    do {
        field = next_byte(archive);
        field |= next_byte(archive) << 8;
        size += field;
    } while (field == UINT16_MAX);
    return size;
}

// With a `start`, the archive is the one in the REPL's input.
static void open_archive(Archive *archive, uint32_t start) {
    const char *path = start ? REPL_FILE : PROGRAM_FILE;
    archive->start = start;
    archive->file = k32_fs_open(path, strlen(path), K32_FS_O_RDONLY);
    if (archive->file < 0) {
        mp_raise_OSError(-archive->file);
    }
    archive->at = PROGRAM_HEADER_BYTES;
    archive->source = (ByteSource){0};
}

static void close_archive(Archive *archive) {
    k32_fs_close(archive->file);
}

// Leaves the archive open. For a file, the next field is its unpacked size.
static mp_import_stat_t find_in(Archive *archive, uint32_t start, const char *path) {
    const size_t length = strlen(path);
    open_archive(archive, start);
    for (size_t name_length; (name_length = next_byte(archive)) != 0;) {
        size_t taken = 0;
        bool is_same = name_length >= length;
        for (; is_same && taken < length; taken++) {
            is_same = next_byte(archive) == (uint8_t)path[taken];
        }
        if (is_same && taken < name_length) {
            taken++;
            if (next_byte(archive) == '/') {
                return MP_IMPORT_STAT_DIR;
            }
        }
        skip(archive, name_length - taken);
        const uint32_t packed_bytes = next_size(archive);
        if (is_same && name_length == length) {
            return MP_IMPORT_STAT_FILE;
        }
        next_size(archive);
        skip(archive, packed_bytes);
    }
    return MP_IMPORT_STAT_NO_EXIST;
}

static mp_import_stat_t find(Archive *archive, const char *path) {
    const mp_import_stat_t found = find_in(archive, 0, path);
    if (found != MP_IMPORT_STAT_NO_EXIST || !repl_archive_at) {
        return found;
    }
    close_archive(archive);
    return find_in(archive, repl_archive_at, path);
}

mp_import_stat_t mp_import_stat(const char *path) {
    const size_t length = strlen(path);
    if (length > 3 && !strcmp(path + length - 3, ".py")) {
        return MP_IMPORT_STAT_NO_EXIST;
    }
    Archive archive;
    const mp_import_stat_t found = find(&archive, path);
    close_archive(&archive);
    return found;
}

void mp_reader_new_file(mp_reader_t *reader, qstr path) {
    if (mp_cstack_usage() + INFLATE_STACK_BYTES > MP_STATE_THREAD(stack_limit)) {
        mp_raise_recursion_depth();
    }
    // Without this, a module's objects would lie between garbage, and leave a small heap with only small
    // gaps.
    if (__builtin_wasm_memory_size(0) == 1 && MP_STATE_MEM(gc_auto_collect_enabled) && !gc_is_locked()) {
        gc_collect();
    }
    Archive archive;
    const bool is_found = find(&archive, qstr_str(path)) == MP_IMPORT_STAT_FILE;
    const uint32_t size = is_found ? next_size(&archive) : 0;
    uint8_t *code = m_new_maybe(uint8_t, size);
    const bool is_read = code && inflate(&archive.source, code, size);
    close_archive(&archive);
    if (size && !code) {
        m_malloc_fail(size);
    }
    if (!is_read) {
        mp_raise_OSError(is_found ? MP_EIO : MP_ENOENT);
    }
    mp_reader_new_mem(reader, code, size, size);
}

// The rarely used functions of the module `micropython` are in the library.
void micropython_attribute(mp_obj_t module, qstr name, mp_obj_t *result) {
    (void)module;
    if (result[0] == MP_OBJ_NULL && mp_import_stat("@micropython.mpy") == MP_IMPORT_STAT_FILE) {
        mp_load_method_maybe(
            mp_import_name(MP_QSTR__at_sign_micropython, mp_const_none, MP_OBJ_NEW_SMALL_INT(0)), name,
            result);
    }
}
MP_REGISTER_MODULE_DELEGATION(mp_module_micropython, micropython_attribute);

// Archives have no source files.
mp_lexer_t *mp_lexer_new_from_file(qstr path) {
    (void)path;
    mp_raise_OSError(MP_ENOENT);
}

unsigned program_flags(void) {
    Archive archive;
    open_archive(&archive, 0);
    archive.at = PROGRAM_FLAGS_AT;
    const unsigned low = next_size(&archive);
    const unsigned flags = low | next_byte(&archive) << 16;
    close_archive(&archive);
    return flags;
}

uint32_t device_bit(const char *url) {
    Archive archive;
    if (!read_file_start(PROGRAM_FILE, (char *)archive.chunk, 1)) {
        return 0;
    }
    const bool is_listed = find_in(&archive, 0, url) == MP_IMPORT_STAT_FILE;
    const uint32_t bit = (uint32_t)is_listed << next_size(&archive) % 32;
    close_archive(&archive);
    return bit;
}

bool read_file_start(const char *path, char *out, size_t size) {
    memset(out, 0, size);
    const int32_t file = k32_fs_open(path, strlen(path), K32_FS_O_RDONLY);
    if (file >= 0) {
        k32_fs_read(file, out, size);
        k32_fs_close(file);
    }
    return file >= 0;
}
