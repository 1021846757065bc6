"""Reports results: as progress lines with a summary, and as JUnit XML."""

import re
import textwrap
from collections import defaultdict
from collections.abc import Iterator, Sequence
from xml.etree import ElementTree

from kube32.conformance.runner import Result

_NAMES_COLUMNS = 96
# Responses may contain anything. These would be commands to a terminal, or invalid in XML.
_UNPRINTABLE = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff]")


def _printable(text: str) -> str:
    return _UNPRINTABLE.sub(lambda match: ascii(match[0]).strip("'"), text)


def verdict(result: Result) -> str:
    """The end of a scenario's progress line, and its differences."""
    if result.problems:
        return "DIFFERENT\n" + textwrap.indent(_printable("\n".join(result.problems)), "    ")
    return f"skipped: {result.skipped}" if result.skipped else f"ok ({result.seconds:.1f} s)"


def summary(results: Sequence[Result]) -> str:
    """The accepted differences that occurred, the skipped scenarios, the tested software, and the totals."""
    accepted = sorted({reason for result in results for reason in result.accepted})
    different, skipped = _counts(results)
    totals = (
        f"{len(results)} scenario{'s' * (len(results) != 1)}, {sum(r.compared for r in results)} comparisons: "
        f"{len(results) - different - skipped} matching, {different} different, {skipped} skipped"
    )
    lines = [f"Accepted difference: {reason}" for reason in accepted]
    lines += _skipped_by_reason(results)
    lines += [f"Tested node {node}: {software}" for node, software in _software(results).items()]
    return _printable("\n".join([*lines, totals]))


def _skipped_by_reason(results: Sequence[Result]) -> Iterator[str]:
    names: defaultdict[str, list[str]] = defaultdict(list)
    for result in results:
        if result.skipped and not result.problems:
            names[result.skipped].append(result.name)
    for reason, skipped in names.items():
        yield f"Skipped {len(skipped)}: {reason}"
        rows = textwrap.fill(", ".join(skipped), _NAMES_COLUMNS, break_on_hyphens=False)
        yield textwrap.indent(rows, "    ")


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
        if nodes := _software(members):
            properties = ElementTree.SubElement(suite, "properties")
            for node, software in nodes.items():
                ElementTree.SubElement(
                    properties, "property", name=f"node.{node}", value=_printable(software)
                )
        for result in members:
            case = ElementTree.SubElement(
                suite, "testcase", classname=area, name=_printable(result.name), time=f"{result.seconds:.3f}"
            )
            if result.routes:
                properties = ElementTree.SubElement(case, "properties")
                routes = _printable(" ".join(sorted(result.routes)))
                ElementTree.SubElement(properties, "property", name="routes", value=routes)
            if result.problems:
                text = _printable("\n".join(result.problems))
                ElementTree.SubElement(case, "failure", message=text.partition("\n")[0]).text = text
            elif result.skipped:
                ElementTree.SubElement(case, "skipped", message=_printable(result.skipped))
            if result.accepted:
                ElementTree.SubElement(case, "system-out").text = "\n".join(sorted(result.accepted))
            if result.warnings:
                ElementTree.SubElement(case, "system-err").text = _printable("\n".join(result.warnings))
    if error:
        root.attrib.update(tests=str(len(results) + 1), errors="1")
        suite = ElementTree.SubElement(root, "testsuite", name="run", tests="1", failures="0", errors="1")
        case = ElementTree.SubElement(suite, "testcase", classname="run", name="run")
        ElementTree.SubElement(case, "error", message=_printable(error))
    ElementTree.indent(root)
    return bytes(ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)) + b"\n"
