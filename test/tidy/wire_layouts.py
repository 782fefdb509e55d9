"""Wire structs and enums may only grow at their ends. wire_layouts.txt has the members that peers rely on."""

import re
from collections.abc import Iterator
from pathlib import Path

from outline import end_of_brackets

Layouts = dict[str, list[str]]  # {struct or enum: its fields with their types, or its enumerators}

LIST = Path(__file__).with_name("wire_layouts.txt")
LIST_HEAD = "# The members of wire structs and of their enums. Run tidy.py --record-wire for each release.\n"
NOT_A_FIELD = re.compile(r"(enum|struct|using|static|friend)\b|[^={]*\(")


def body_of(code: str, head: str) -> str | None:
    found = re.search(rf"\b{head}\s*(:[^{{;]*)?\{{", code)
    return code[found.end():end_of_brackets(code, found.end() - 1) - 1] if found else None


def fields_of(body: str) -> list[str]:
    """Without their defaults. `body` has no comments."""
    while (flat := re.sub(r"(\)\s*(?:const\s*)?)?\{[^{}]*\}", lambda m: ");" if m.group(1) else "", body)) != body:
        body = flat
    members = (" ".join(one.split()) for one in body.split(";"))
    return [one.split("=")[0].strip() for one in members if one and "operator" not in one and not NOT_A_FIELD.match(one)]


def layouts_of(sources: dict[str, str]) -> Layouts:
    code = "\n".join(text for path, text in sorted(sources.items()) if path.endswith(".hpp") and not path.startswith(("test/", "bench/")))
    layouts = {}
    for marked in re.finditer(r"^CAFMQ_WIRE\((\w+)\)", code, re.M):
        begin = [one.start() for one in re.finditer(rf"^struct {marked.group(1)} \{{", code[:marked.start()], re.M)][-1]
        layouts[marked.group(1)] = fields_of(body_of(code[begin:marked.start()], f"struct {marked.group(1)}") or "")
    messages = "\n".join(text for path, text in sorted(sources.items()) if path.startswith("messages/"))
    types = {"errc", *(word for fields in layouts.values() for field in fields for word in re.findall(r"\w+", field)[:-1])}
    for name in types:
        if body := body_of(messages, f"enum class {name}"):
            layouts[name] = ["".join(one.split()) for one in body.split(",") if one.strip()]
    return layouts


def format_list(layouts: Layouts) -> str:
    return LIST_HEAD + "".join(f"{name}: {'; '.join(members)}".rstrip() + "\n" for name, members in sorted(layouts.items()))


def parse_list(text: str) -> Layouts:
    rows = (line.partition(":") for line in text.splitlines() if not line.startswith("#"))
    return {name: [one.strip() for one in members.split(";") if one.strip()] for name, _, members in rows}


def faults_of_layouts(present: Layouts, recorded: Layouts) -> Iterator[str]:
    for name, members in recorded.items():
        if name not in present:
            yield f"{name} is gone, but nodes of the same protocol version send it"
        elif present[name][:len(members)] != members:
            yield f"{name} must begin with: {'; '.join(members)}. Add at the end, and never remove, move or retype"
