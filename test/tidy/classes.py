"""Limits the handlers, fields and functions of a class across its files.

An actor's state is one class with the free functions that take its `self` pointer or a reference to it. Its handlers are those that
these functions put into a behavior. An actor without state has only handlers, and is named by its function.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

from outline import Function, Outline, Scope, declarations, end_of_brackets, outline_of, split_list

Sizes = dict[str, dict[str, int]]  # {class: {measure: count}}

LIMITS = {"handlers": 20, "fields": 30, "functions": 40}
LIST = Path(__file__).with_name("large_classes.txt")
LIST_HEAD = "# Classes above a limit of classes.py, with their counts. Add no row and raise no count; tidy.py --lower updates them.\n"
STATEFUL = re.compile(r"\bstateful_(?:pointer|actor|base)<\s*([\w:]+)")
MAKES_BEHAVIOR = r"[\w:.>()-]*(?:behavior|handlers)\w*(?:<[^()]*>)?\("


class Names:
    """Looks a name up as the compiler does, from the inner scope to the outer one."""

    def __init__(self, outlines: dict[str, Outline]) -> None:
        self.classes = {one.scope for outline in outlines.values() for one in outline.classes}
        self.aliases = {name: (path, text) for path, outline in outlines.items() for name, text in outline.aliases.items()}
        self.outlines = outlines

    def find(self, path: str, scope: Scope, name: str) -> Scope | None:
        for length in range(len(scope), -1, -1):
            for between in ((path,), (), *self.outlines[path].used_namespaces):
                found = (*scope[:length], *between, *name.split("::"))
                if found in self.classes or found in self.aliases:
                    return found
        return None

    def class_of(self, path: str, scope: Scope, type_text: str, depth: int = 0) -> Scope | None:
        """The class behind references, pointers, aliases and CAF's stateful actors."""
        named = STATEFUL.search(type_text) or re.match(r"(?:const\s+)?([\w:]+)(?![\w:<])", type_text)
        found = self.find(path, scope, named.group(1)) if named else None
        if found is None or found in self.classes:
            return found
        alias_path, text = self.aliases[found]
        return self.class_of(alias_path, found[:-1], text, depth + 1) if depth < 4 else None


def actor_states(names: Names) -> set[Scope | None]:
    """The classes that some function takes as `self`, other than by reference."""
    return {names.class_of(path, function.scope, parameter)
            for path, outline in names.outlines.items() for function in outline.functions for parameter in function.parameters
            if re.search(r"[^&] self$", parameter)} - {None}


def handlers_in(function: Function) -> int:
    """The items of the behavior that it returns. A behavior among them counts where it is made."""
    makes_one = re.search(r"behavior|message_handler", function.head.split(f"{function.name}(")[0])
    if not makes_one and not re.search(r"behavior|handlers", function.body):
        return 0
    count = 0
    for statement, _ in declarations(function.body.replace("return {", "return{")):
        if found := re.match(rf"return(?:\s+{MAKES_BEHAVIOR}{r'|[{]' if makes_one else ''})", statement):
            items = split_list(statement[found.end():end_of_brackets(statement, found.end() - 1) - 1])
            count += sum(not re.match(rf"(self|this|.*\.\.\.)$|{MAKES_BEHAVIOR}", item) for item in items)
    return count


def display_name(scope: Scope) -> str:
    """A class of an anonymous namespace is named with its file."""
    files = [index for index, part in enumerate(scope) if "." in part]
    return f"{scope[files[0]]}:{'::'.join(scope[files[0] + 1:])}" if files else "::".join(scope).removeprefix("cafmq::")


def sizes_of(sources: dict[str, str]) -> Sizes:
    """`sources` have neither comments nor literals."""
    names = Names({path: outline_of(path, code) for path, code in sources.items()})
    states = actor_states(names)
    sizes: dict[Scope, Counter[str]] = defaultdict(Counter)
    for outline in names.outlines.values():
        for one in outline.classes:  # the largest of a template's specializations counts
            sizes[one.scope] |= Counter(fields=one.fields, functions=one.functions)
    for path, outline in names.outlines.items():
        for function in outline.functions:
            owner = names.find(path, function.scope[:-1], function.scope[-1]) if function.scope else None
            if owner not in names.classes:
                taken = (names.class_of(path, function.scope, parameter) for parameter in function.parameters)
                owner = next((one for one in taken if one in states), None)
                if owner:
                    sizes[owner]["functions"] += 1
            if handlers := handlers_in(function):
                sizes[owner or (*function.scope, function.name)]["handlers"] += handlers
    return {display_name(scope): dict(counts) for scope, counts in sizes.items()}


def parse_list(text: str) -> Sizes:
    rows = [line.split() for line in text.splitlines() if line and not line.startswith("#")]
    return {name: {measure: int(count) for measure, count in (cell.split("=") for cell in cells)} for name, *cells in rows}


def format_list(listed: Sizes) -> str:
    return LIST_HEAD + "".join(f"{name} {' '.join(f'{measure}={count}' for measure, count in listed[name].items())}\n"
                               for name in sorted(listed))


def lowered(listed: Sizes, sizes: Sizes) -> Sizes:
    """No count grows and none is added. One that is within its limit goes."""
    result: Sizes = defaultdict(dict)
    for name, counts in listed.items():
        for measure, count in counts.items():
            if (lower := min(count, sizes.get(name, {}).get(measure, 0))) > LIMITS[measure]:
                result[name][measure] = lower
    return dict(result)


def faults_of_classes(sizes: Sizes, listed: Sizes) -> Iterator[str]:
    for name in sorted(sizes.keys() | listed.keys()):
        for measure, limit in LIMITS.items():
            count, allowed = sizes.get(name, {}).get(measure, 0), listed.get(name, {}).get(measure)
            if count > max(limit, allowed or 0):
                yield f"{name}: {count} {measure}, more than {max(limit, allowed or 0)}: move one of its jobs into a class of its own"
            elif allowed is not None and (count < allowed or allowed <= limit):
                yield f"test/tidy/{LIST.name}: {name} has {count} {measure} now: run test/tidy/tidy.py --lower"
