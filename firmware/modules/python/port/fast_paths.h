// Inline versions of the operations that the VM calls most. In WebAssembly a call is expensive, and a
// function that may allocate must also store its pointers first. Each falls back to MicroPython's own
// function.
#ifndef FAST_PATHS_H
#define FAST_PATHS_H

#include <string.h>

#include "py/bc.h"
#include "py/objfun.h"
#include "py/objlist.h"
#include "py/objtype.h"

#include "port.h"

#define INLINE static inline __attribute__((always_inline))

// The entry of a name, if MicroPython's lookup cache knows its position.
INLINE mp_map_elem_t *cached_entry(const mp_map_t *map, qstr name) {
    const mp_obj_t key = MP_OBJ_NEW_QSTR(name);
    const size_t at =
        MP_STATE_VM(map_lookup_cache)[((uintptr_t)key >> 2) % MICROPY_OPT_MAP_LOOKUP_CACHE_SIZE];
    return at < map->alloc && map->table[at].key == key ? &map->table[at] : NULL;
}

INLINE mp_obj_t load_global(qstr name) {
    const mp_map_elem_t *entry = cached_entry(&mp_globals_get()->map, name);
    return entry ? entry->value : mp_load_global(name);
}

INLINE mp_obj_t load_name(qstr name) {
    const mp_map_elem_t *entry = cached_entry(&mp_locals_get()->map, name);
    return entry ? entry->value : mp_load_name(name);
}

INLINE void store_in(mp_obj_dict_t *names, qstr name, mp_obj_t value) {
    mp_map_elem_t *entry = cached_entry(&names->map, name);
    if (entry && !names->map.is_fixed) {
        entry->value = value;
    } else {
        mp_obj_dict_store(MP_OBJ_FROM_PTR(names), MP_OBJ_NEW_QSTR(name), value);
    }
}

INLINE const mp_obj_type_t *type_of(mp_const_obj_t object) {
    return mp_obj_is_obj(object) ? ((const mp_obj_base_t *)object)->type : mp_obj_get_type(object);
}

INLINE mp_map_elem_t *look_up(mp_map_t *map, mp_obj_t name, mp_map_lookup_kind_t kind) {
    mp_map_elem_t *entry = cached_entry(map, MP_OBJ_QSTR_VALUE(name));
    return entry ? entry : mp_map_lookup(map, name, kind);
}

INLINE void store_attribute(mp_obj_t object, qstr name, mp_obj_t value) {
    if (mp_obj_is_obj(object) && value != MP_OBJ_NULL) {
        mp_obj_instance_t *instance = MP_OBJ_TO_PTR(object);
        const unsigned wanted = MP_TYPE_FLAG_INSTANCE_TYPE,
                       tested = wanted | MP_TYPE_FLAG_HAS_SPECIAL_ACCESSORS;
        mp_map_elem_t *entry;
        if ((instance->base.type->flags & tested) == wanted &&
            (entry = cached_entry(&instance->members, name))) {
            entry->value = value;
            return;
        }
    }
    mp_store_attr(object, name, value);
}

INLINE bool is_true(mp_obj_t value) {
    return value == mp_const_true || (value != mp_const_false && mp_obj_is_true(value));
}

INLINE mp_obj_t subscript(mp_obj_t object, mp_obj_t index, mp_obj_t value) {
    if (value != MP_OBJ_NULL && mp_obj_is_small_int(index) && mp_obj_is_exact_type(object, &mp_type_list)) {
        const mp_obj_list_t *list = MP_OBJ_TO_PTR(object);
        const size_t at = MP_OBJ_SMALL_INT_VALUE(index);
        if (at < list->len) {
            return value == MP_OBJ_SENTINEL ? list->items[at] : (list->items[at] = value);
        }
    }
    return mp_obj_subscr(object, index, value);
}

mp_obj_t other_binary_op(mp_binary_op_t op, mp_obj_t left, mp_obj_t right);

void load_method(mp_obj_t object, qstr name, mp_obj_t *method);

INLINE mp_obj_t next_item(mp_obj_t iterator) {
    const mp_obj_type_t *type = type_of(iterator);
    if ((type->flags & MP_TYPE_FLAG_ITER_IS_STREAM) == MP_TYPE_FLAG_ITER_IS_ITERNEXT) {
        return ((mp_fun_1_t)MP_OBJ_TYPE_GET_SLOT(type, iter))(iterator);
    }
    return mp_iternext_allow_raise(iterator);
}

// As mp_pystack_alloc, for a multiple of its alignment.
INLINE void *push_bytes(size_t size) {
    uint8_t *start = MP_STATE_THREAD(pystack_cur);
    if (start + size > MP_STATE_THREAD(pystack_end)) {
        mp_raise_recursion_depth();
    }
    MP_STATE_THREAD(pystack_cur) += size;
    return start;
}

mp_code_state_t *new_frame(mp_obj_t function, size_t count, size_t keywords, const mp_obj_t *arguments);

#endif
