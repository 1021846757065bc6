"""The steps from the source archive to the runtime's module and its licence notices."""

import json
import re
import tempfile
from collections.abc import Callable
from functools import cache
from pathlib import Path

from kube32.contract import limits_for
from kube32.python.builder import binary as w
from kube32.python.builder import compiler, source
from kube32.python.builder._constants import copy_inputs, drop_zero_segments, relocate
from kube32.python.builder._outlining import outline
from kube32.python.builder._recursion import guard_recursion, reserve_frames
from kube32.python.builder._shrinking import shrink
from kube32.python.builder.exceptions import lower_exceptions
from kube32.python.builder.roots import collection_tests, spill_roots
from kube32.python.runtime import _DRIVER_HEADERS

_PARTS = (
    "py/",
    "extmod/",
    "lib/libm/",
    "lib/re1.5/",
    "lib/uzlib/",
    "lib/crypto-algorithms/",
    "shared/",
    "LICENSE",
)
# The others are for sockets, or have a replacement in C.
_ASYNCIO = ("__init__", "core", "event", "funcs", "lock", "stream")
# A program's data can make these call themselves through a function pointer, and MicroPython does not check them.
_INDIRECTLY_RECURSIVE = (
    *("mp_call_function_n_kw", "mp_seq_cmp_objs", "dict_binary_op", "set_binary_op", "set_unary_op"),
    *("mp_obj_tuple_unary_op", "bound_meth_attr", "compile_node"),
)
# These recurse once to grow a table, or along the bases of a class, whose depth was checked when it was defined.
_SHALLOW = ("mp_map_lookup", "mp_set_lookup", "mp_obj_class_lookup", "mp_obj_is_subclass_fast")
# The functions that give up some speed for size, by the start of their names.
_RARELY_USED = re.compile(
    r"(mp_)?(compile|emit|c_|parse(?!_num)|lexer|scope|push_result|close_over)|_compilecode|next_char|eval_exec"
    r"|.*_print$|.*exception$|.*failure|report|start_(main|vm|output)|load_stage"
    r"|k32_(init|tick|restored)|driver_|tick_driver|check_files|has_changed|refuse|respond|exit_pod|.*crash|max_age"
    r"|mp_(init|import_|module_|reader|raise_|obj_new_(type|module))|.*_error$|.*_file(_|$)|.*_files$|.*seed|.*binascii"
    r"|.*(command|control|output|part)$|update$|set_timers|(load|save)_state|members_of"
    r"|mp_builtin_(__build_class|dir|open|compile)|type_make_new|new_namedtuple_type|uctypes_|set_"
    r"|str_(center|caseconv|splitlines|rsplit|partitioner|count)|stringio_|mp_math_isclose|log_gamma"
    r"|.*(guard|verdict|interlock|reason)|wait_for_device|job_|task_cancel|mod_re_compile|re_(split|sub)|super_attr"
    r"|(framebuf|deque|hashlib_sha256|memoryview|namedtuple)_make_new|mp_obj_bytes_(hex|fromhex)|mp_builtin_(pow|round)"
    r"|str_(uni_istype|replace)|stream_(seek|unbuffered)|mp_obj_slice_indices|int_(to|from)_bytes|instance_count"
    r"|net$|.*_for_call$|close_guarded|mp_builtin___import___default|do_import_name|do_load$|load_obj|load_raw_code"
    r"|mp_raw_code_load_file|mp_vprintf|mp_str_print_quoted|mp_parse_num_float|type_attr|module_attr|gc_info"
    r"|mp_obj_new_exception|exc_add_strn|mp_obj_exception_|mp_arg_parse_all|mp_obj_int_formatted"
    r"|framebuf_(poly|ellipse)|mp_print_mp_int|stream_read$|mp_parse_num_integer|bytes_make_new|hashlib_sha256_digest"
    r"|dict_update|mp_obj_int_(to_bytes_impl|make_new)|calc_size_items|deliver|array_construct|re_exec_helper|words_of"
    r"|command_of_entry|mp_obj_new_int_from_float|mp_obj_str_make_new|build_table|bytearray_make_new"
    r"|tick_outputs|publish_writes|(resume_)?rest$|next_due_ms|summary_left_ms|has_missed_limit|k32_(stop|alloc|handle)"
    r"|write_(brief|wrapped)|error_function|decimal_of|(mp_)?decompress_|hook$|mp_obj_attrtuple_print|dict_fromkeys"
    r"|draw_ellipse|framebuf_scroll|(finish|repeat)_saves|start_program|(?!mp_obj_instance_|range_).*_make_new$"
    r"|mod_random_|iobase_|task_|mp_obj_dict_copy|stream_|.*_rehash|mp_print_float|mpz_clone|file_|special_gamma"
    r"|mp_math_(factorial|frexp|modf|ldexp)|longest_wait|output_state|observe$|locate|print_briefly|fill_lines"
    r"|save_driver_levels|reset_schedule|open_(archive|descriptor)|push_rule|make_node_|mp_builtin___repl|gc_threshold"
    r"|object___|property_(deleter|setter|getter)|legacy_framebuffer|dict_popitem|slice_indices|check_for_special"
    r"|native_base_init|mp_encode_uint|disown_pins|cut_name|control_of|store_number|gen_(resume_and|instance_close)"
    r"|resume_main|micropython_attribute|mp_builtin_repr|namedtuple_attr|match_groups|struct_calcsize|get_variable"
)
_NOTICES = {
    "re1.5 (BSD-3-Clause)": ("lib/re1.5/re1.5.h", r"// Copyright.*?LICENSE file\."),
    "uzlib (Zlib)": ("lib/uzlib/crc32.c", r"/\*.*?\*/"),
    "libm, from newlib": ("lib/libm/kf_cos.c", r"/\*\n \* =====.*?\*/"),
    "SHA-256": ("lib/crypto-algorithms/sha256.c", r"/\*.*?\*/"),
}


def _build_both(own: Path, report: Callable[[str], None]) -> tuple[bytes, bytes, str]:
    """Returns the module with a constant segment, the one without, and the notices."""
    zig = compiler.find_zig()
    report(f"getting the source of MicroPython {source.VERSION}")
    files = dict(_upstream())
    files |= {f"port/{path.name}": path.read_bytes() for path in (own / "port").glob("*.[ch]")}
    files |= {f"drivers/{Path(path).name}": (own.parent / path).read_bytes() for path in _DRIVER_HEADERS}
    report("compiling")
    with tempfile.TemporaryDirectory() as scratch:
        for name, content in files.items():
            Path(scratch, name).parent.mkdir(parents=True, exist_ok=True)
            Path(scratch, name).write_bytes(content)
        linked = compiler.link(Path(scratch), zig)
    module = _with_constant_segment(linked)
    margin = limits_for("board").module_bytes - len(module)
    report(f"it has {len(module)} bytes, {margin} below the limit of a board without PSRAM")
    return module, _flat(linked), _notices(files, own)


def python_sources() -> bytes:
    """MicroPython's modules that are written in Python, by path, as JSON. Raises UserError."""
    paths = [f"asyncio/{name}.py" for name in _ASYNCIO]
    return json.dumps({path: _upstream()[f"extmod/{path}"].decode() for path in paths}).encode()


@cache
def _upstream() -> dict[str, bytes]:
    return source.files_of(source.archive(), _PARTS)


def _flat(linked: bytes) -> bytes:
    """The module that the host runs as its compiler. Its constants are in linear memory."""
    module = w.Module(linked)
    drop_zero_segments(module)
    return _rewritten(module).encoded()


def _with_constant_segment(linked: bytes) -> bytes:
    module = w.Module(linked)
    layout = relocate(module)
    copy_inputs(_rewritten(module), layout)
    _drop_host_compiler(module)
    outline(module, [index for index in module.functions if _RARELY_USED.match(module.names.get(index, ""))])
    return module.encoded()


def _drop_host_compiler(module: w.Module) -> None:
    """Only the flat runtime compiles files, so pods need no code that saves them."""
    del module.exports["py_compile"], module.exports["py_set_stack"]
    for index, name in module.names.items():
        if name == "compile_source":  # the table keeps it
            module.functions[index].code = [(w.UNREACHABLE, None), (w.END, None)]
    module.drop_unreachable_functions()


def _fill_placeholders(module: w.Module, check: int) -> None:
    """Adds the instructions that C cannot express."""
    code = module.functions[check].code
    code[code.index((w.CALL, module.exports.pop("py_get_stack")[1]))] = (w.GLOBAL_GET, w.STACK_POINTER)
    arguments: list[w.Instruction] = [(w.LOCAL_GET, index) for index in range(3)]
    set_stack = module.functions[module.exports["py_set_stack"][1]]
    set_stack.code = [arguments[0], (w.GLOBAL_SET, w.STACK_POINTER), (w.END, None)]
    segment = module.add_passive_data(module.custom["messages"])
    read_messages = module.functions[module.exports.pop("py_read_messages")[1]]
    read_messages.code = [*arguments, (w.PREFIX, (w.MEMORY_INIT, segment, 0)), (w.END, None)]


def _rewritten(module: w.Module) -> w.Module:
    collector, check = module.exports.pop("py_collect")[1], module.exports.pop("py_check_stack")[1]
    _fill_placeholders(module, check)
    guard_recursion(module, check, _INDIRECTLY_RECURSIVE, _SHALLOW)
    may_collect = collection_tests(module, collector)
    lower_exceptions(module)
    spill_roots(module, may_collect)
    reserve_frames(module, check)
    shrink(module)
    return module


def _notices(files: dict[str, bytes], own: Path) -> str:
    parts = {f"MicroPython {source.VERSION} (MIT)": files["LICENSE"].decode().partition("\n-----")[0]}
    for title, (name, pattern) in _NOTICES.items():
        parts[title] = re.findall(pattern, files[name].decode(), re.DOTALL)[0]
    sections = (f"{title}\n{'=' * len(title)}\n\n{text.strip()}\n" for title, text in parts.items())
    return "\n".join([(own / "NOTICE").read_text(encoding="utf-8"), *sections])
