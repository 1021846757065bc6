// The pod's log as sys.stdout, and its volumes as open().
#include <string.h>

#include "py/builtin.h"
#include "py/gc.h"
#include "py/mperrno.h"
#include "py/mphal.h"
#include "py/stream.h"

#include "port.h"

static char line[256];
static uint16_t line_length, line_start_ms; // the clock's low bits

void flush_log(void) {
    if (line_length) {
        k32_log(line, line_length);
        line_length = 0;
    }
}

bool has_unfinished_line(void) {
    return line_length != 0;
}

void flush_old_line(int32_t wait_ms) {
    enum { OLDEST_LINE_MS = 1500 };
    if (line_length && (uint16_t)(k32_time_ms() - line_start_ms) + wait_ms >= OLDEST_LINE_MS) {
        flush_log();
    }
}

mp_uint_t mp_hal_stdout_tx_strn(const char *text, size_t length) {
    for (size_t i = 0; i < length; i++) {
        // A long line is split between two UTF-8 characters.
        if (line_length == sizeof line ||
            (line_length > sizeof line - 4 && (text[i] & 0xc0) != 0x80 && text[i] != '\n')) {
            flush_log();
        }
        if (text[i] == '\n') {
            k32_log(line, line_length);
            line_length = 0;
        } else {
            if (!line_length) {
                line_start_ms = k32_time_ms();
            }
            line[line_length++] = text[i];
        }
    }
    return length;
}

void mp_hal_stdout_tx_strn_cooked(const char *text, size_t length) {
    mp_hal_stdout_tx_strn(text, length);
}

typedef struct _mp_dummy_t { // the name that py/modsys.c declares
    mp_obj_base_t base;
    int32_t descriptor;
} File;

// A file of a volume. One that is only read gives up its descriptor at its end, so that it blocks no
// migration if the program never closes it. It is then parked: its descriptor is PARKED minus its position.
typedef struct {
    File file;
    mp_obj_t path;
    uint16_t flags;
    bool has_failed; // its last write
} Opened;

enum { CLOSED = -1, LOG = -2, PARKED = -3, MOST_FILES = 4 };
// With this as its argument `buffering`, open() takes the node's own paths: see lib/_filesystem.py.
enum { UNMAPPED = -2 };

// By descriptor. The collector does not scan this table, so it keeps no file alive.
static File *open_files[MOST_FILES];
// A file that the program has dropped since then stays open until a collection.
static bool has_opened;

static mp_uint_t result_of(int32_t result, int *error) {
    if (result < 0) {
        *error = -result;
        return MP_STREAM_ERROR;
    }
    return result;
}

// Returns the descriptor, or an error.
static int32_t open_descriptor(File *file, mp_obj_t name, uint32_t flags) {
    const char *path = mp_obj_str_get_str(name);
    int32_t descriptor = k32_fs_open(path, strlen(path), flags);
    if (descriptor == K32_ERR_MFILE) { // closes the files that the program has dropped
        gc_collect();
        descriptor = k32_fs_open(path, strlen(path), flags);
    }
    if (descriptor >= 0) {
        file->descriptor = descriptor;
        open_files[descriptor % MOST_FILES] = file;
        has_opened = true;
    }
    return descriptor;
}

static int32_t close_descriptor(File *file, int32_t next) {
    const int32_t descriptor = file->descriptor;
    file->descriptor = next;
    if (descriptor < 0) {
        return 0;
    }
    open_files[descriptor % MOST_FILES] = NULL;
    return k32_fs_close(descriptor);
}

// Returns an error if a parked file cannot be opened again.
static int32_t unpark(File *file) {
    const int32_t position = PARKED - file->descriptor;
    if (position < 0) {
        return 0;
    }
    const int32_t descriptor = open_descriptor(file, ((Opened *)file)->path, K32_FS_O_RDONLY);
    return descriptor < 0 ? descriptor : k32_fs_seek(descriptor, position, K32_SEEK_SET);
}

static mp_uint_t file_read(mp_obj_t self, void *out, mp_uint_t size, int *error) {
    File *file = MP_OBJ_TO_PTR(self);
    int32_t result = unpark(file);
    if (file->descriptor == LOG || result == K32_ERR_NOENT) { // a parked file was at its end
        return 0;
    }
    if (result >= 0) {
        result = k32_fs_read(file->descriptor, out, size);
    }
    if (result == 0 && ((Opened *)file)->flags == K32_FS_O_RDONLY) {
        close_descriptor(file, PARKED - k32_fs_seek(file->descriptor, 0, K32_SEEK_CUR));
    }
    return result_of(result, error);
}

static mp_uint_t file_write(mp_obj_t self, const void *data, mp_uint_t size, int *error) {
    File *file = MP_OBJ_TO_PTR(self);
    if (file->descriptor == LOG) {
        return mp_hal_stdout_tx_strn(data, size);
    }
    const int32_t result = k32_fs_write(file->descriptor, data, size);
    ((Opened *)file)->has_failed = result < 0;
    return result_of(result, error);
}

static mp_uint_t file_control(mp_obj_t self, mp_uint_t request, uintptr_t argument, int *error) {
    File *file = MP_OBJ_TO_PTR(self);
    if (request == MP_STREAM_SEEK) {
        struct mp_stream_seek_t *seek = (struct mp_stream_seek_t *)argument;
        const int32_t result = unpark(file);
        seek->offset = result < 0 ? result : k32_fs_seek(file->descriptor, seek->offset, seek->whence);
        return result_of(seek->offset, error);
    }
    if (request == MP_STREAM_FLUSH && file->descriptor >= 0) { // an empty write syncs a file in flash
        const int32_t result = k32_fs_write(file->descriptor, line, 0);
        return result_of(result == K32_ERR_BADF ? 0 : result, error);
    }
    if (request == MP_STREAM_CLOSE && file->descriptor != LOG) {
        return result_of(close_descriptor(file, CLOSED), error);
    }
    return result_of(request == MP_STREAM_CLOSE || request == MP_STREAM_FLUSH ? 0 : -MP_EINVAL, error);
}

static const mp_rom_map_elem_t file_methods[] = {
    {MP_ROM_QSTR(MP_QSTR_read), MP_ROM_PTR(&mp_stream_read_obj)},
    {MP_ROM_QSTR(MP_QSTR_readinto), MP_ROM_PTR(&mp_stream_readinto_obj)},
    {MP_ROM_QSTR(MP_QSTR_readline), MP_ROM_PTR(&mp_stream_unbuffered_readline_obj)},
    {MP_ROM_QSTR(MP_QSTR_readlines), MP_ROM_PTR(&mp_stream_unbuffered_readlines_obj)},
    {MP_ROM_QSTR(MP_QSTR_write), MP_ROM_PTR(&mp_stream_write_obj)},
    {MP_ROM_QSTR(MP_QSTR_seek), MP_ROM_PTR(&mp_stream_seek_obj)},
    {MP_ROM_QSTR(MP_QSTR_tell), MP_ROM_PTR(&mp_stream_tell_obj)},
    {MP_ROM_QSTR(MP_QSTR_flush), MP_ROM_PTR(&mp_stream_flush_obj)},
    {MP_ROM_QSTR(MP_QSTR_close), MP_ROM_PTR(&mp_stream_close_obj)},
    {MP_ROM_QSTR(MP_QSTR___enter__), MP_ROM_PTR(&mp_identity_obj)},
    {MP_ROM_QSTR(MP_QSTR___exit__), MP_ROM_PTR(&mp_stream___exit___obj)},
};
static MP_DEFINE_CONST_DICT(file_dict, file_methods);

static const mp_stream_p_t binary_stream = {.read = file_read, .write = file_write, .ioctl = file_control};
static const mp_stream_p_t text_stream = {
    .read = file_read, .write = file_write, .ioctl = file_control, .is_text = true};

static MP_DEFINE_CONST_OBJ_TYPE(binary_file_type, MP_QSTR_FileIO, MP_TYPE_FLAG_ITER_IS_STREAM, protocol,
                                &binary_stream, locals_dict, &file_dict);
static MP_DEFINE_CONST_OBJ_TYPE(text_file_type, MP_QSTR_TextIOWrapper, MP_TYPE_FLAG_ITER_IS_STREAM, protocol,
                                &text_stream, locals_dict, &file_dict);

File mp_sys_stdin_obj = {{&text_file_type}, LOG};
File mp_sys_stdout_obj = {{&text_file_type}, LOG};
File mp_sys_stderr_obj = {{&text_file_type}, LOG};

void close_dropped_files(bool is_heap_gone) {
    for (int32_t descriptor = 0; descriptor < MOST_FILES; descriptor++) {
        if (open_files[descriptor] && (is_heap_gone || !gc_nbytes(open_files[descriptor]))) {
            open_files[descriptor] = NULL;
            k32_fs_close(descriptor);
        }
    }
}

void collect_new_files(void) {
    for (int32_t descriptor = 0; descriptor < MOST_FILES && has_opened; descriptor++) {
        if (open_files[descriptor]) {
            gc_collect();
            break;
        }
    }
    has_opened = false;
}

// The node puts the old content back when the file is closed, which the program may never do.
static void close_failed_rewrite(mp_obj_t path) {
    for (int32_t descriptor = 0; descriptor < MOST_FILES; descriptor++) {
        Opened *opened = (Opened *)open_files[descriptor];
        const bool has_failed = opened && opened->has_failed && opened->flags & K32_FS_O_TRUNC;
        if (has_failed && mp_obj_equal(opened->path, path)) {
            close_descriptor(&opened->file, CLOSED);
        }
    }
}

static uint32_t flags_of(const char *mode) {
    uint32_t flags = K32_FS_O_RDONLY;
    if (strchr(mode, 'w')) {
        flags = K32_FS_O_WRONLY | K32_FS_O_CREAT | K32_FS_O_TRUNC;
    } else if (strchr(mode, 'a')) {
        flags = K32_FS_O_WRONLY | K32_FS_O_CREAT | K32_FS_O_APPEND;
    } else if (strchr(mode, 'x')) {
        flags = K32_FS_O_WRONLY | K32_FS_O_CREAT | K32_FS_O_EXCL;
    }
    return strchr(mode, '+') ? (flags & ~K32_FS_O_WRONLY) | K32_FS_O_RDWR : flags;
}

mp_obj_t mp_builtin_open(size_t count, const mp_obj_t *positional, mp_map_t *keywords) {
    static const mp_arg_t allowed[] = {
        {MP_QSTR_file, MP_ARG_OBJ | MP_ARG_REQUIRED, {.u_rom_obj = MP_ROM_NONE}},
        {MP_QSTR_mode, MP_ARG_OBJ, {.u_rom_obj = MP_ROM_QSTR(MP_QSTR_r)}},
        {MP_QSTR_buffering, MP_ARG_INT, {.u_int = -1}},
        {MP_QSTR_encoding, MP_ARG_OBJ, {.u_rom_obj = MP_ROM_NONE}},
    };
    mp_arg_val_t given[MP_ARRAY_SIZE(allowed)];
    mp_arg_parse_all(count, positional, keywords, MP_ARRAY_SIZE(allowed), allowed, given);
    const char *path = mp_obj_str_get_str(given[0].u_obj), *mode = mp_obj_str_get_str(given[1].u_obj);
    if (running_flags & PROGRAM_MAPS_FILES && given[2].u_int != UNMAPPED) {
        const mp_obj_t files =
            mp_import_name(MP_QSTR__at_sign_filesystem, mp_const_none, MP_OBJ_NEW_SMALL_INT(0));
        return mp_call_function_2(mp_load_attr(files, MP_QSTR_open_file), given[0].u_obj, given[1].u_obj);
    }
    close_failed_rewrite(given[0].u_obj);
    Opened *opened = mp_obj_malloc(Opened, strchr(mode, 'b') ? &binary_file_type : &text_file_type);
    opened->path = given[0].u_obj;
    opened->flags = flags_of(mode);
    opened->has_failed = false;
    const int32_t descriptor = open_descriptor(&opened->file, opened->path, opened->flags);
    if (descriptor < 0) {
        mp_raise_OSError_with_filename(-descriptor, path);
    }
    return MP_OBJ_FROM_PTR(opened);
}
MP_DEFINE_CONST_FUN_OBJ_KW(mp_builtin_open_obj, 1, mp_builtin_open);
