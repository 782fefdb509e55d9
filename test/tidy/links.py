"""Checks the links of the Markdown pages, and the paths of pages that programs and packages name."""

import re
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path

FENCED_CODE = re.compile(r"^ *```.*?^ *```", re.M | re.S)
INLINE_CODE = re.compile(r"`[^`\n]*`")
LINK = re.compile(r"\]\(([^)\s]+)\)")
NAMED_PAGE = re.compile(r"(?<![\w/])docs/[\w/-]+\.md")


@cache
def prose_of(page: Path) -> str:
    return FENCED_CODE.sub("", page.read_text(encoding="utf-8"))


@cache
def anchors_of(page: Path) -> set[str]:
    """The anchors that GitHub gives the headings. A repeated one gets a number."""
    headings = re.findall(r"^#+ (.*)", prose_of(page), re.M)
    counts = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{number}" if number else name for name, count in counts.items() for number in range(count)}


def faults_of_page(root: Path, path: str) -> Iterator[str]:
    page = root / path
    for link in LINK.findall(INLINE_CODE.sub("", prose_of(page))):
        if re.match(r"[a-z]+:", link):
            continue  # tests do not use the network
        file, _, anchor = link.partition("#")
        target = page.parent / file if file else page
        if not target.exists():
            yield f"{path}: the link {link} leads to no file: correct it"
        elif target.suffix == ".md" and anchor and anchor not in anchors_of(target):
            yield f"{path}: the link {link} leads to no heading: correct it"


def faults_of_source(root: Path, path: str) -> Iterator[str]:
    text = (root / path).read_text(encoding="utf-8", errors="replace")
    for named in sorted(set(NAMED_PAGE.findall(text))):
        if not (root / named).exists():
            yield f"{path}: names {named}, which does not exist: name the page that has the subject now"


def faults_of_links(root: Path, paths: list[str]) -> Iterator[str]:
    for path in paths:
        yield from faults_of_page(root, path) if path.endswith(".md") else faults_of_source(root, path)
