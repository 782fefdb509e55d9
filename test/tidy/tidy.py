#!/usr/bin/env python3
"""House rules that no compiler checks: limits, include direction, refused names, mirrored tests, links. Says what to do instead."""

import argparse
import re
import subprocess
import sys
from pathlib import Path

import classes
import wire_layouts
from links import faults_of_links
from words import faults_of_words, legacy_names

ROOT = Path(__file__).resolve().parents[2]
LAYERS = ["messages", "config", "actors", "runtime"]  # each may include itself and those before it
FUNCTION_LINES_MAX = 70
REFUSED_NAMES = {"manager", "service", "impl", "util", "utils", "helper", "helpers", "handler", "processor", "wrapper", "data",
                 "common", "base"}
SHELL_HEADERS = re.compile(r"caf/(event_based_actor|typed_event_based_actor|stateful_actor|actor_system|scoped_actor|"
                           r"blocking_actor|io/|typed_behavior|scheduled_actor)")
IMPURE = re.compile(r"\b(std::this_thread|std::thread\b|std::chrono::(system|steady)_clock::now|::now\(\)|std::random_device|"
                    r"std::getenv|std::ofstream|std::ifstream|std::cout|std::cerr|printf\()")
# The state of the log sink is process-wide by nature; the safe defaults belong to every actor shell.
PURE_EXCEPTIONS = {"actors/support/log.cpp", "actors/support/safe_actor.hpp"}
SHARED = ("actors/support/", "actors/rules/")
ALSO_ALLOWED = [
    ("actors/broker/", ("actors/broker/context/", "actors/broker/protocol/", "actors/broker/shared/")),
    ("actors/broker/", "actors/broker/store/store_view.hpp"),
    ("actors/broker/store/", "actors/broker/store/"),
    (("actors/broker/dispatch/", "actors/broker/groups/"), "actors/broker/lanes/lane_coordinator_actor.hpp"),
    ("actors/broker/dispatch/", ("actors/broker/groups/broker_groups_actor.hpp", "actors/broker/topics/topic_registry_actor.hpp",
                                 "actors/broker/registration/broker_registration_actor.hpp")),
    ("actors/broker/dispatch/", "actors/broker/layouts/layout_coordinator_actor.hpp"),
    ("actors/controller/", "actors/controller/raft/"),
    ("actors/gateway/", "actors/security/"),
    ("actors/gateway/grpc/", "actors/gateway/remoting/client_link.hpp"),
    (("actors/broker/", "actors/controller/", "actors/security/"), "actors/broker/store/store_directory.hpp"),
]
ALL_MESSAGES = "messages/wire/all_messages.hpp"
SIMULATOR_USERS = ("runtime/testing/", "runtime/cli/")
NOT_CODE = re.compile(r"""//[^\n]*|R"(\w*)\(.*?\)\1"|'\\?.'|"(?:[^"\\\n]|\\.)*" """.strip(), re.S)  # comments and literals
# A search in an error's text, or its comparison with a literal. Text that was copied to another name first is not found.
TEXT_MATCH = re.compile(r'(\bsentence(\((?:[^()]|\([^()]*\))*\))?|\bwhat\(\)|\b(problem|refusal|obstacle))'
                        r"""(\s*\.(r?find|starts_with|ends_with|contains)\((?!')| [!=]= "[^"])""")
# The parts of the standard library that GCC 16 has, and GCC 12 lacks.
TOO_NEW = re.compile(r"\branges::(contains|contains_subrange|to|fold_\w+|find_last\w*|starts_with|ends_with|iota|shift_\w+)\b|"
                     r"\bviews::(zip\w*|enumerate|chunk\w*|slide|stride|adjacent\w*|pairwise\w*|join_with|"
                     r"cartesian_product|repeat|as_\w+)\b|"
                     r"\bstd::(print|println|v?format|format_to|flat_\w+|generator|mdspan|from_range|bind_back|forward_like)\b|"
                     r"\.(append|prepend|assign|insert|push)_range\(")

SEVERITIES = ["debug", "info", "warn", "error"]
EVENT_SECTIONS = {"Errors": "error", "Warnings": "warn", "Information": "info", "Details": "debug"}
EVENT = re.compile(r'\b(debug|info|warn|error)[(,]\s*"([a-z]+(?:-[a-z]+)+)"')

PUBLIC_HEADERS = ["runtime/node/node.hpp", "runtime/admin/admin.hpp", "runtime/testing/scenario/test_cluster.hpp"] + [
    f"runtime/client/{name}.hpp" for name in ("client", "producer", "pull_consumer", "push_consumer")]


def tracked(*patterns):
    listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard", "--", *patterns], cwd=ROOT,
                            capture_output=True, text=True, check=True).stdout.split()
    return [path for path in listed if (ROOT / path).exists()]


def strip_comments(text):
    return re.sub(r"/\*.*?\*/", lambda m: "\n" * m.group().count("\n"), re.sub(r"//[^\n]*", "", text), flags=re.S)


def without_text(text):
    return NOT_CODE.sub(lambda m: "" if m.group().startswith("//") else '""', text)


def long_functions(text):
    """Yields (first line, length) of bodies that open at the start of a line's declaration; braces are counted."""
    lines = NOT_CODE.sub(lambda m: "\n" * m.group().count("\n"), text).split("\n")
    start, depth = None, 0
    for number, line in enumerate(lines, 1):
        if start is None and re.match(r"^[A-Za-z_].*\)\s*(const|noexcept|override|->.*)*\s*\{$", line):
            start, depth = number, 0
        if start is not None:
            depth += line.count("{") - line.count("}")
            if depth <= 0:
                if number - start + 1 > FUNCTION_LINES_MAX:
                    yield start, number - start + 1
                start = None


def may_include(path, include):
    """A folder of actors/ may use the shared folders, its own files, and those of its parent folders."""
    return (include.startswith(SHARED) or Path(include).parent in Path(path).parents
            or any(path.startswith(user) and include.startswith(used) for user, used in ALSO_ALLOWED))


def faults_of(path):
    text = (ROOT / path).read_text(encoding="utf-8")
    code = strip_comments(text)
    layer = path.split("/")[0]
    for start, length in long_functions(text):
        yield f"{path}:{start}: a function of {length} lines, more than {FUNCTION_LINES_MAX}: extract a named step"
    for word in re.split(r"[/_.]", path):
        if word in REFUSED_NAMES and layer in LAYERS:
            yield f"{path}: the name says '{word}', which says nothing: name its duty"
    if re.search(r"\b(FIXME|TODO|HACK)\b", text):
        yield f"{path}: an open mark in the code: do it, or file it"
    if "using namespace" in code and path.endswith(".hpp"):
        yield f"{path}: 'using namespace' in a header reaches every includer: qualify instead"
    for include in re.findall(r'#include\s+[<"]([^>"]+)[>"]', code):
        target = include.split("/")[0]
        if layer in LAYERS and target in LAYERS and LAYERS.index(target) > LAYERS.index(layer):
            yield f"{path}: includes {include}: {layer} may not know {target}; move the declaration down or pass it in"
        if include in ("caf/all.hpp", "caf/io/all.hpp"):
            yield f"{path}: includes {include}, which costs seconds: include what is used"
        if include == ALL_MESSAGES and layer in LAYERS and path.endswith(".hpp"):
            yield f"{path}: includes {include}, so each message rebuilds it: include messages/handles/ROLE.hpp and the messages used"
        if include == "nlohmann/json.hpp" and path.endswith(".hpp") and layer in LAYERS:
            yield f"{path}: nlohmann/json.hpp in a header costs every includer two seconds: keep it in the .cpp"
        shell = re.search(r"_actor\.(hpp|cpp)$", path)
        if layer == "actors" and SHELL_HEADERS.search(include) and not shell and path not in PURE_EXCEPTIONS:
            yield f"{path}: includes {include}: only *_actor files touch CAF's actors; move the decision out of the shell"
        if layer == "actors" and target == "actors" and not may_include(path, include):
            yield f"{path}: includes {include}: roles meet through messages/; a rule that several need goes to actors/rules/"
        if include.startswith("runtime/testing/") and layer == "runtime" and not path.startswith(SIMULATOR_USERS):
            yield f"{path}: includes {include}: only commands and tests may depend on the simulator"
    if re.match(r"actors/gateway/[^/]+/", path) and re.search(r"parts->broker|\bunrestricted\(", code):
        yield f"{path}: bypasses authorization: an adapter reaches the broker through broker_port, as the request's principal"
    if re.fullmatch(r"actors/gateway/[^/]+", path) and "messages/remoting/" in code:
        yield f"{path}: knows one protocol, but serves all: move that part into the protocol's folder"
    for match in TEXT_MATCH.finditer(code) if layer in LAYERS else ():
        yield f"{path}: '{match.group()}' recognizes an error by its text: use code_of, reason_of or a field"
    for match in TOO_NEW.finditer(code) if layer in LAYERS else ():
        yield f"{path}: '{match.group()}' is not in GCC 12, which builds the packages: use its equivalent in C++20"
    if re.fullmatch(r"(actors|runtime)/[^/]+", path):
        yield f"{path}: belongs to no subsystem: move it into a folder"
    if layer == "actors" and path not in PURE_EXCEPTIONS and not re.search(r"_actor\.(hpp|cpp)$", path):
        for match in IMPURE.finditer(code):
            line = code[:match.start()].count("\n") + 1
            yield f"{path}:{line}: '{match.group()}' below runtime/: take time, chance and the world as arguments"
    if layer in ("test", "actors") and re.search(r"sleep_for|sleep_until|\busleep\(|[^a-z_]sleep\(", code):
        yield f"{path}: sleeps: wait for the condition, or use virtual time"
    if layer in ("messages", "config", "actors") and path.endswith(".cpp") and not path.endswith("_actor.cpp"):
        if len(code.split("\n")) > 40 and not mirrored(path):
            yield f"{path}: has no test: add test/{path[:-4]}_test.cpp"


def promises_shown():
    """{promise: files below test/ with a test whose name begins with it}."""
    shown = {}
    for path in tracked("test/*_test.cpp"):
        text = (ROOT / path).read_text(encoding="utf-8")
        for name in re.findall(r'TEST_CASE(?:_FIXTURE)?\(\s*(?:\w+,\s*)?"([^":]*)', text):
            for promise in re.findall(r"\b[DLCOMTX]\d+\b", name):
                shown.setdefault(promise, set()).add(path[len("test/"):])
    return shown


def faults_of_invariants():
    """The table of promises must name the tests that there are."""
    shown = promises_shown()
    text = (ROOT / "docs/internals/invariants.md").read_text(encoding="utf-8")
    for promise, cell in re.findall(r"^\| ([A-Z]\d+) \|.*\| ([^|]*) \|$", text, re.M):
        listed = set(re.findall(r"`([^`]+)`", cell))
        for file in sorted(listed ^ shown.get(promise, set())):
            yield f"docs/internals/invariants.md: {promise}: {'remove' if file in listed else 'add'} {file}"


def faults_of_allowances():
    """docs/internals/allowances.md has one row for each allowance of the checkers, in the table of its kind."""
    code = (ROOT / "runtime/testing/scenario/judge/allowance.hpp").read_text(encoding="utf-8")
    rows = re.findall(r'allowance_row\{\s*allowance::\w+,\s*"([a-z-]+)"(,\s*true)?\}', code)
    page = (ROOT / "docs/internals/allowances.md").read_text(encoding="utf-8")
    for heading, is_loss in (("Losses", True), ("Other allowances", False)):
        section = re.search(rf"^## {heading}$(.*?)(?=^#|\Z)", page, re.M | re.S)
        listed = set(re.findall(r"^\| `([a-z-]+)` \|", section.group(1) if section else "", re.M))
        for name in sorted(listed ^ {name for name, loss in rows if bool(loss) == is_loss}):
            yield f"docs/internals/allowances.md: {heading}: {'remove' if name in listed else 'add'} the row of {name}"


def events_in_code():
    """{event id: its most severe use} of all log lines."""
    found = {}
    for path in tracked("actors/*", "runtime/*"):
        code = strip_comments((ROOT / path).read_text(encoding="utf-8"))
        for severity, event in EVENT.findall(code):
            found[event] = max(found.get(event, 0), SEVERITIES.index(severity))
    return found


def faults_of_events():
    """docs/events.md explains each event below the heading of its severity."""
    used = events_in_code()
    page = (ROOT / "docs/events.md").read_text(encoding="utf-8")
    explained = {}
    for heading, severity in EVENT_SECTIONS.items():
        section = re.search(rf"^## {heading}$(.*?)(?=^## |\Z)", page, re.M | re.S)
        for event, text in re.findall(r"^### ([a-z-]+)$(.*?)(?=^### |\Z)", section.group(1) if section else "", re.M | re.S):
            if event in explained:
                yield f"docs/events.md: {event} is explained twice"
            if severity in ("warn", "error") and "**To do:**" not in text:
                yield f"docs/events.md: {event} has no way out: add a paragraph that begins with **To do:**"
            if re.search(r"(?<!\()(?<![Ss]ee\s)\[[^]]*\]\(", text):
                yield f"docs/events.md: {event}: cafmq explain prints only the path of a link: put the link after 'See' or in parentheses"
            explained[event] = SEVERITIES.index(severity)
    for event in sorted(used.keys() - explained.keys()):
        yield f"docs/events.md: {event} is logged and not explained: say what it means and what to do"
    for event in sorted(explained.keys() - used.keys()):
        yield f"docs/events.md: {event} is explained, and nothing logs it: ids never change, so look what has become of it"
    for event in sorted(used.keys() & explained.keys()):
        if used[event] != explained[event]:
            yield f"docs/events.md: {event} belongs to the events of severity {SEVERITIES[used[event]]}"


def reached_from(path, seen):
    """The headers of this tree that `path` includes, itself first; each once."""
    if path in seen or not (ROOT / path).exists():
        return
    seen.add(path)
    yield path
    for include in re.findall(r'#include\s+"([^"]+)"', (ROOT / path).read_text(encoding="utf-8")):
        yield from reached_from(include, seen)


def faults_of_public_headers():
    """Programs that do not know CAF include these."""
    for public in PUBLIC_HEADERS:
        for path in reached_from(public, set()):
            found = re.search(r"#include\s+<(caf/[^>]+)>", (ROOT / path).read_text(encoding="utf-8"))
            if found:
                yield f"{path}: includes {found.group(1)}, and {public} leads here: keep CAF out of its reach"


def mirrored(path):
    """A pure .cpp is tested by the file of its name, or by one of its folder that includes its header."""
    if (ROOT / "test" / (path[:-4] + "_test.cpp")).exists():
        return True
    header = path[:-4] + ".hpp"
    return any(f'"{header}"' in (ROOT / test).read_text(encoding="utf-8") for test in tracked("test/*_test.cpp"))


def faults_of_class_sizes(sources, lowers):
    sizes = classes.sizes_of(sources)
    listed = classes.parse_list(classes.LIST.read_text(encoding="utf-8"))
    if lowers:
        listed = classes.lowered(listed, sizes)
        classes.LIST.write_text(classes.format_list(listed), encoding="utf-8")
    return classes.faults_of_classes(sizes, listed)


def faults_of_wire(sources, records):
    present = wire_layouts.layouts_of(sources)
    faults = list(wire_layouts.faults_of_layouts(present, wire_layouts.parse_list(wire_layouts.LIST.read_text(encoding="utf-8"))))
    if records and not faults:
        wire_layouts.LIST.write_text(wire_layouts.format_list(present), encoding="utf-8")
    return faults


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lower", action="store_true", help=f"first lower the counts in {classes.LIST.name} to the present ones")
    parser.add_argument("--record-wire", action="store_true", help=f"add new messages and fields to {wire_layouts.LIST.name}")
    options = parser.parse_args()
    faults = [fault for path in tracked("*.cpp", "*.hpp") for fault in faults_of(path)]
    sources = {path: without_text((ROOT / path).read_text(encoding="utf-8")) for path in tracked("*.cpp", "*.hpp")}
    faults += faults_of_words(sources, legacy_names())
    faults += faults_of_class_sizes(sources, options.lower)
    faults += faults_of_wire(sources, options.record_wire)
    faults += faults_of_invariants()
    faults += faults_of_allowances()
    faults += faults_of_events()
    faults += faults_of_public_headers()
    faults += faults_of_links(ROOT, tracked())
    print("\n".join(faults) if faults else "the house is tidy")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
