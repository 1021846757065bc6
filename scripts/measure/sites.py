"""Finds the `if` statements of C++ source, and routes each condition through sites.cpp. No line moves."""

import re
from array import array
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

LIMIT = 8192
_DECLARATION = 'extern "C" bool kube32_site(unsigned, bool);'
_NOT_CODE = re.compile(
    r"""//[^\n]* | /\*.*?\*/ | R"(\w*)\(.*?\)\1" | "(?:\\.|[^"\\])*" | (?<!\w)'(?:\\.|[^'\\])+'
    | ^[ ]*\#(?:\\\n|[^\n])*""",
    re.VERBOSE | re.DOTALL | re.MULTILINE,
)
_CONSTANT_FUNCTION = re.compile(r"\bconstexpr [^=;{(]*\([^=;{]*\) *(?:const *)?\{")
_VARIABLE = re.compile(r"\s*[\w:<>, ]+[ *&]+(\w+) =[^=]")
# A branch is a refusal if its first statement returns, sends or records an error.
_REFUSAL = re.compile(
    r"""\b(?: (?:bad|refuse|reject|forbidden|invalid|unsupported|wrong|too|fail|not)(?:_\w+)? | \w*conflict
    | Error | Failure | K32_ERR_\w+ | wasi::(?!success)\w+ | denied | required | expected | duplicate | internal
    | out_of_memory | method_not_allowed | does_not_apply | join_needs | unauthorized | broken | causes | problems
    )\b | return[ ](?:error|failure)\b | \bobstacle(?=[ ]=)""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class Site:
    """One `if`. Its mutant removes the branch if that is a refusal, and otherwise inverts the condition."""

    number: int
    path: str
    line: int
    condition: str
    is_refusal: bool

    @property
    def switch(self) -> str:
        """Its entry in KUBE32_MUTANTS."""
        return f"{self.number}{'r' if self.is_refusal else 'i'}"

    def changes(self, counts: tuple[int, int]) -> bool:
        """Whether the mutant changes a decision, given how often the condition was false and true."""
        return bool(counts[1] if self.is_refusal else sum(counts))

    def __str__(self) -> str:
        return f"{self.path}:{self.line}: {'remove' if self.is_refusal else 'invert'} if ({self.condition})"


def _top_level(code: str, opening: int) -> Iterator[int]:
    """The positions directly within the bracket at `opening`. The last is that of its closing bracket."""
    depth = 0
    for position in range(opening, len(code)):
        if depth == 1:
            yield position
        depth += (code[position] in "([{") - (code[position] in ")]}")
        if depth == 0:
            return


def instrument(path: str, text: str, number_of: Callable[[str], int]) -> tuple[str, list[Site]]:
    """The changed text and its sites. `number_of` numbers a key that stays the same when other lines change."""
    code = _NOT_CODE.sub(lambda found: re.sub(r"[^\n]", " ", found[0]), text)
    constant = [
        range(found.start(), max(_top_level(code, found.end() - 1)))
        for found in _CONSTANT_FUNCTION.finditer(code)
    ]
    sites: list[Site] = []
    insertions: list[tuple[int, str]] = []
    for found in re.finditer(r"\bif \(", code):
        if any(found.start() in function for function in constant):
            continue
        *inside, end = _top_level(code, found.end() - 1)
        start = max((position + 1 for position in inside if code[position] == ";"), default=found.end())
        condition = " ".join(text[found.end() : end].split())
        number = number_of(f"{path} {sum(one.condition == condition for one in sites)} {condition}")
        if variable := _VARIABLE.match(code, start, end):
            insertions.append((end, f"; kube32_site({number}, static_cast<bool>({variable[1]}))"))
        else:
            insertions += [(start, f"kube32_site({number}, static_cast<bool>("), (end, "))")]
        is_refusal = bool(_REFUSAL.search(re.split(r";|\bif \(|\bfor \(", code[end:], maxsplit=1)[0]))
        sites.append(Site(number, path, text.count("\n", 0, found.start()) + 1, condition, is_refusal))
    if sites:
        insertions.append((text.index("\n\n") + 1, _DECLARATION))
    for position, addition in sorted(insertions, reverse=True):
        text = text[:position] + addition + text[position:]
    return text, sites


class Counts:
    """The file in which the nodes of one cluster count their conditions."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._before = array("I", [0]) * (2 * LIMIT)
        path.write_bytes(self._before)

    def take(self) -> dict[int, tuple[int, int]]:
        """For each site that was reached since the last call, how often its condition was false and true."""
        now = array("I", self.path.read_bytes())
        added = [max(0, new - old) for new, old in zip(now, self._before, strict=True)]
        self._before = now
        return {
            site: pair for site, pair in enumerate(zip(added[::2], added[1::2], strict=True)) if any(pair)
        }
