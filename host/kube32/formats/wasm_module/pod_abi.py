"""What the pod ABI asks of a module: the types of its imports and exports, and one export that makes a pod."""

from kube32.contract import ABI, text
from kube32.formats.wasm_module.records import ModuleRefused, func_type
from kube32.formats.wasm_module.sections import Draft

_WHY = text.module_refusals
_IMPORTS = {
    ABI.module: {name: func_type(*f.signature) for name, f in ABI.functions.items()},
    ABI.wasi.module: {name: func_type(*f.signature) for name, f in ABI.wasi.functions.items()},
}
# An export may also lack its result.
_EXPORTS = {
    name: [func_type(s[0], results) for s in (e.signature, e.other_signature) if s for results in (s[1], ())]
    for name, e in ABI.exports.items()
}


def check_pod_abi(draft: Draft) -> None:
    """Raises ModuleRefused if no pod can be made of the module.

    An import that nobody knows is let through: it traps when it is called, so that pods run that could do without it.
    """
    for wanted in draft.imports:
        found = draft.types[wanted.type_index]
        expected = _IMPORTS[wanted.module].get(wanted.name, found)
        if found != expected:
            why = _WHY.import_type if wanted.module == ABI.module else _WHY.wasi_type
            raise ModuleRefused(why(name=wanted.name, found=found, expected=expected))
    for name, types in _EXPORTS.items():
        export = draft.exports.get(name)
        if export is None:
            continue
        if export.kind != "func":
            raise ModuleRefused(_WHY.export_kind(name=name, found=export.kind))
        declared = draft.types[draft.functions[export.index]]
        if declared not in types:
            raise ModuleRefused(_WHY.export_type(name=name, found=declared, expected=types[0]))
    if not any(name in draft.exports for name in ABI.pod_exports):
        raise ModuleRefused(_WHY.no_export(names=", ".join(ABI.pod_exports)))
