"""Reports results: as progress lines with a summary, and as JUnit XML."""

import re
import textwrap
from collections import defaultdict
from collections.abc import Iterator, Sequence
from xml.etree import ElementTree

from kube32.conformance._evidence import participation
from kube32.conformance.runner import Result

_NAMES_COLUMNS = 96
# Responses may contain anything. These would be commands to a terminal, or invalid in XML.
_UNPRINTABLE = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff]")


def _printable(text: str) -> str:
    return _UNPRINTABLE.sub(lambda match: ascii(match[0]).strip("'"), text)


def verdict(result: Result) -> str:
    """The end of a scenario's progress line, its differences, and the crashes of its pods."""
    if result.problems:
        word = "RESTARTED" if result.restarts else "FAILED ON BOTH" if result.failed_alike else "DIFFERENT"
    else:
        word = f"skipped: {result.skipped}" if result.skipped else f"ok ({result.seconds:.1f} s)"
    details = [textwrap.indent(_printable(text), "    ") for text in (*result.problems, *_crashes(result))]
    return "\n".join([word, *details])


def _crashes(result: Result) -> list[str]:
    return [
        f"{'both clusters' if labels[1:] else f'{labels[0]} cluster'}: {crash}"
        for crash, labels in result.crashes.items()
    ]


def summary(results: Sequence[Result]) -> str:
    """The accepted differences that occurred, the skipped scenarios, the part of each node, and the totals."""
    absent = [problem for result in results if not result._is_scenario for problem in result.problems]
    results = [result for result in results if result._is_scenario]
    accepted = sorted({reason for result in results for reason in result.accepted})
    failed, skipped = _counts(results)
    alike = sum(bool(result.problems and result.failed_alike) for result in results)
    restarted = sum(bool(result.restarts) for result in results)
    totals = (
        f"{len(results)} scenario{'s' * (len(results) != 1)}, {sum(r.compared for r in results)} comparisons: "
        f"{len(results) - failed - skipped} matching, {failed - alike - restarted} different, "
        f"{f'{alike} failed on both, ' if alike else ''}{skipped} skipped"
    )
    if restarted:
        totals += f", {restarted} with an unexpected restart"
    lines = [f"Accepted difference: {reason}" for reason in accepted]
    lines += _skipped_by_reason(results)
    lines += _node_lines(results)
    return _printable("\n".join([*lines, totals, *(f"FAILED: {problem}" for problem in absent)]))


def _node_lines(results: Sequence[Result]) -> Iterator[str]:
    software, part = _software(results), participation.of(results)
    for node, names in part.pods_ran.items():
        yield f"Tested node {node}: {software[node]}"
        ran = f"Pods ran on it in {len(names)} scenario{'s' * (len(names) != 1)}"
        yield _indented(f"{ran}: {', '.join(names)}" if names else "No pod ran on it")
    for node, reason in part.untested.items():
        yield f"Node {node} runs the firmware, but was not tested: {reason}"
    if part.is_simulator_alone:
        yield participation.SIMULATOR_ALONE


def _indented(text: str) -> str:
    return textwrap.indent(textwrap.fill(text, _NAMES_COLUMNS, break_on_hyphens=False), "    ")


def _node_properties(members: Sequence[Result], results: Sequence[Result]) -> dict[str, str]:
    """The properties of the suite with these members. Which nodes were not tested is said of the whole run."""
    part, pods_ran = participation.of(results), participation.of(members).pods_ran
    return {
        **{f"node.{node}": software for node, software in _software(members).items()},
        **{f"pods-ran.{node}": " ".join(names) for node, names in pods_ran.items() if names},
        **{f"untested.{node}": reason for node, reason in part.untested.items()},
        **({"untested": participation.SIMULATOR_ALONE} if part.is_simulator_alone else {}),
    }


def _add_properties(parent: ElementTree.Element, values: dict[str, str]) -> None:
    if values:
        properties = ElementTree.SubElement(parent, "properties")
        for name, value in values.items():
            ElementTree.SubElement(properties, "property", name=_printable(name), value=_printable(value))


def _skipped_by_reason(results: Sequence[Result]) -> Iterator[str]:
    names: defaultdict[str, list[str]] = defaultdict(list)
    for result in results:
        if result.skipped and not result.problems:
            names[result.skipped].append(result.name)
    for reason, skipped in names.items():
        yield f"Skipped {len(skipped)}: {reason}"
        yield _indented(", ".join(skipped))


def _software(results: Sequence[Result]) -> dict[str, str]:
    return {node: software for result in results for node, software in result.software.items()}


def _counts(results: Sequence[Result]) -> tuple[int, int]:
    return sum(bool(r.problems) for r in results), sum(bool(r.skipped and not r.problems) for r in results)


def _totals(results: Sequence[Result]) -> dict[str, str]:
    different, skipped = _counts(results)
    counts = {"tests": len(results), "failures": different, "errors": 0, "skipped": skipped}
    return {**{key: str(n) for key, n in counts.items()}, "time": f"{sum(r.seconds for r in results):.3f}"}


def junit(results: Sequence[Result], error: str = "", name: str = "kube32-conformance") -> bytes:
    """A suite per area and a case per scenario. `error` is why the run did not finish."""
    root = ElementTree.Element("testsuites", _totals(results), name=name)
    for area in dict.fromkeys(result.name.partition("/")[0] for result in results):
        members = [result for result in results if result.name.startswith(f"{area}/")]
        suite = ElementTree.SubElement(root, "testsuite", _totals(members), name=area)
        _add_properties(suite, _node_properties(members, results))
        for result in members:
            case = ElementTree.SubElement(
                suite, "testcase", classname=area, name=_printable(result.name), time=f"{result.seconds:.3f}"
            )
            if result.place:
                case.attrib.update(file=_printable(result.place[0]), line=str(result.place[1]))
            listed = {"routes": result.routes, "pods-ran": result.pod_nodes}
            _add_properties(case, {key: " ".join(sorted(values)) for key, values in listed.items() if values})
            if result.problems:
                text = _printable("\n".join([*result.problems, *_crashes(result)]))
                ElementTree.SubElement(case, "failure", message=text.partition("\n")[0]).text = text
            elif result.skipped:
                ElementTree.SubElement(case, "skipped", message=_printable(result.skipped))
            if output := [*sorted(result.accepted), *filter(None, [result.console])]:
                ElementTree.SubElement(case, "system-out").text = _printable("\n".join(output))
            if result.warnings:
                ElementTree.SubElement(case, "system-err").text = _printable("\n".join(result.warnings))
    if error:
        root.attrib.update(tests=str(len(results) + 1), errors="1")
        suite = ElementTree.SubElement(root, "testsuite", name="run", tests="1", failures="0", errors="1")
        case = ElementTree.SubElement(suite, "testcase", classname="run", name="run")
        ElementTree.SubElement(case, "error", message=_printable(error))
    ElementTree.indent(root)
    return bytes(ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)) + b"\n"
