"""Finds the classes, functions and aliases of a C++ file. It relies on the project's format, and needs no compiler."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

Scope = tuple[str, ...]

# Preprocessor lines, macro calls on a line of their own, attributes and access labels.
IGNORED = re.compile(r"^#(?:.*\\\n)*.*|^ *[A-Z][A-Z_]+\([^;{}]*\)$|\[\[[^]]*\]\]|^ *(?:public|protected|private):", re.M)
TEMPLATE_ARGUMENTS = re.compile(r"(?:(?<=\w)|(?<=template ))<[^<>;]*>")
CLASS_HEAD = re.compile(r"(?:template\s+)?(?:class|struct|union)\s+(?:alignas\S+\s+)?([\w:]*\w)(?:\s+final)?\s*(?::[^:].*)?", re.S)
NO_MEMBER = re.compile(r"(?:template\s+)?(?:using|typedef|friend|enum|static_assert)\b|(?:class|struct)\s+\w+$")
BRACKET = re.compile(r"[(){}\[\]]")
BRACKET_OR_END = re.compile(r"[({\[;]")


@dataclass
class Class:
    scope: Scope  # with its own name
    fields: int = 0
    functions: int = 0


@dataclass
class Function:
    scope: Scope  # of a member function: its class
    name: str
    head: str
    parameters: list[str]
    body: str


@dataclass
class Outline:
    """An anonymous namespace is named by its file."""
    classes: list[Class] = field(default_factory=list)
    functions: list[Function] = field(default_factory=list)  # those with a body
    aliases: dict[Scope, str] = field(default_factory=dict)
    used_namespaces: list[Scope] = field(default_factory=list)


def end_of_brackets(code: str, start: int) -> int:
    """The position after the bracket that closes the one at `start`."""
    depth = 0
    for bracket in BRACKET.finditer(code, start):
        depth += 1 if bracket.group() in "({[" else -1
        if depth == 0:
            return bracket.end()
    return len(code)


def without_template_arguments(text: str) -> str:
    text = re.sub(r"\boperator\s*(\(\)|[^\w\s(]+)", "operator", text).replace("->", "  ")
    while (shorter := TEMPLATE_ARGUMENTS.sub("", text)) != text:
        text = shorter
    return text


def split_list(text: str) -> list[str]:
    """Splits at the commas that are outside of all brackets."""
    items, start, position, angles = [], 0, 0, 0
    while found := re.compile(r"[({\[,]|(?<=\w)<|(?<![- ])>").search(text, position):
        position = end_of_brackets(text, found.start()) if found.group() in "({[" else found.end()
        angles = max(angles + (found.group() == "<") - (found.group() == ">"), 0)
        if found.group() == "," and angles == 0:
            items.append(text[start:found.start()])
            start = position
    return [item.strip() for item in [*items, text[start:]] if item.strip()]


def declarations(code: str) -> Iterator[tuple[str, str | None]]:
    """(head, body). The format puts a space before the brace of a body, and none before that of an initializer."""
    start = position = 0
    while found := BRACKET_OR_END.search(code, position):
        head = code[start:found.start()]
        position = found.end() if found.group() == ";" else end_of_brackets(code, found.start())
        if found.group() == ";":
            yield head.strip(), None
        elif found.group() == "{" and head[-1:].isspace() and not head.rstrip().endswith(("=", "requires")):
            yield head.strip(), code[found.end():position - 1]
        else:
            continue
        start = position


def function_name(plain_head: str) -> str | None:
    found = re.match(r"[^=({]*?([\w:~]+)\((?!\w*:*\*)", re.sub(r"\b(decltype|alignas)\(", "(", plain_head).replace("requires(", ""))
    return found.group(1) if found else None


def count_member(owner: Class, plain_head: str) -> None:
    if not plain_head or NO_MEMBER.match(plain_head) or re.search(r"=\s*(delete|default)$", plain_head):
        return
    if function_name(plain_head):
        owner.functions += 1
    elif not plain_head.startswith("static "):
        owner.fields += len(split_list(plain_head))


def function_of(scope: Scope, name: str, head: str, body: str) -> Function:
    *owner, own_name = name.split("::")
    found = re.search(rf"\b{re.escape(own_name.lstrip('~'))}\(", head)
    parameters = split_list(head[found.end():end_of_brackets(head, found.end() - 1) - 1]) if found else []
    return Function((*scope, *owner), own_name, head, parameters, body)


def add_scope(result: Outline, path: str, code: str, scope: Scope, owner: Class | None) -> None:
    for head, body in declarations(code):
        plain = without_template_arguments(head)
        if body is not None and (found := re.fullmatch(r"(?:inline )?namespace\s*([\w:]*)", head)):
            add_scope(result, path, body, (*scope, *(found.group(1) or path).split("::")), None)
        elif body is not None and (found := CLASS_HEAD.fullmatch(plain)):
            result.classes.append(Class((*scope, *found.group(1).split("::"))))
            add_scope(result, path, body, result.classes[-1].scope, result.classes[-1])
        elif found := re.match(r"using (\w+)\s*=\s*(.*)", head, re.S):
            result.aliases[(*scope, found.group(1))] = found.group(2)
        elif found := re.match(r"using namespace ([\w:]+)", head):
            result.used_namespaces.append(tuple(found.group(1).split("::")))
        else:
            if owner:
                count_member(owner, plain)
            if body is not None and (name := function_name(plain)):
                result.functions.append(function_of(scope, name, head, body))


def outline_of(path: str, code: str) -> Outline:
    """`code` has neither comments nor literals."""
    result = Outline()
    add_scope(result, path, IGNORED.sub("", code), (), None)
    return result
