"""Refuses the project's former private vocabulary in new file names and declarations."""

import re
from collections.abc import Iterator
from pathlib import Path

STANDARD_TERMS = {
    "reigns?": "master epoch", "dut(y|ies)": "role", "keepers?": "coordinator", "desks?": "registry", "doors?": "adapter",
    "slips?": "context", "stor(y|ies)": "scenario", "performances?": "run", "deeds?": "step", "chronicles?": "history",
    "judge(s|d|ments?)?": "check", "letters?": "message", "questions?": "request", "wish(es)?": "option", "sentences?": "text",
    "figures?": "metrics", "news": "event", "(mend|heal)(s|ed|er|ing)?": "repair",
}
PRIVATE_WORD = re.compile(rf"(?<![a-z])(?<!dead_)({'|'.join(STANDARD_TERMS)})(?![a-z])")
# A name after a type or a keyword such as `struct`. The format puts no space before the & or * of a type.
DECLARATION = re.compile(r"(\w+|(?<![- >])>+)[&*]*\s+(?=(\w+)\s*(?:[;,=(){\[]|:(?!:)|final\b))")
BEFORE_A_USE = {"return", "else", "case", "throw", "new", "delete", "const", "public", "private", "do"}
LIST = Path(__file__).with_name("legacy_names.txt")


def private_names(path: str, code: str) -> set[str]:
    """`code` has neither comments nor literals. Uses of older names do not count."""
    names = {Path(path).stem}
    if PRIVATE_WORD.search(code):
        names |= {name for before, name in DECLARATION.findall(code) if before not in BEFORE_A_USE}
        for listed in re.findall(r"\benum\b[^;{]*\{([^}]*)\}|\bauto&*\s*\[([^]]*)\]", code):
            names.update(re.findall(r"(?:^|,)\s*(\w+)", "".join(listed)))
    return {name for name in names if PRIVATE_WORD.search(name)}


def legacy_names() -> dict[str, set[str]]:
    rows = [line.split() for line in LIST.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]
    return {path: set(names) for path, *names in rows}


def faults_of_words(sources: dict[str, str], legacy: dict[str, set[str]]) -> Iterator[str]:
    for path in sorted(sources.keys() | legacy.keys()):
        found = private_names(path, sources[path]) if path in sources else set()
        allowed = legacy.get(path, set())
        for name in sorted(found - allowed):
            word = PRIVATE_WORD.findall(name)[0][0]
            term = next(term for pattern, term in STANDARD_TERMS.items() if re.fullmatch(pattern, word))
            yield f"{path}: the name {name} has the private word '{word}': use a standard term, such as '{term}'"
        for name in sorted(allowed - found):
            yield f"test/tidy/{LIST.name}: {path} no longer declares {name}: remove it there"
