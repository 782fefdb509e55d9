#!/usr/bin/env python3
"""Writes the manual pages of cafmq from what its --help says: manual.py [--markdown] PROGRAM DIRECTORY

There is a page for the program, one for each command, with its subcommands in it, and one for the keys of configuration files.
With --markdown it writes commands.md and configuration.md instead."""

import re
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

TEXT_COLUMN = " " * 30
HELP_OPTIONS = ("-h,--help", "--help-all")
FILES = [
    ("/etc/cafmq/NAME.json", "The configuration of node NAME, see cafmq.json(5). The service cafmq@NAME runs it."),
    ("/var/lib/cafmq", "Stores with a relative path are here, when a service runs the node."),
]


@dataclass
class Entry:
    """An option, an argument or a command."""
    name: str
    text: str


@dataclass
class Help:
    """What one --help says."""
    words: list[str]  # the command: ["cafmq", "topic", "create"]
    about: list[str]
    usage: str
    sections: dict[str, list[Entry]] = field(default_factory=dict)  # title: entries
    closing: list[str] = field(default_factory=list)


@dataclass
class Option:
    """An option or argument, with its constraints and default described in the text."""
    names: str
    value: str
    text: str


@dataclass
class Setting:
    """A configuration key. The default includes the unit."""
    key: str
    default: str
    text: str


def ask(program: str, *words: str) -> str:
    return subprocess.run([program, *words], capture_output=True, text=True, check=True).stdout


def read_help(program: str, words: list[str]) -> Help:
    """Reads the help text as CLI11 prints it: the text of an entry is in a column, beside a short name or below a long one."""
    lines = ask(program, *words, "--help").splitlines()
    usage = next(number for number, line in enumerate(lines) if line.startswith("Usage:"))
    found = Help(["cafmq", *words], lines[:usage], lines[usage].removeprefix("Usage: "))
    entries = None
    for line, following in zip(lines[usage + 1:], [*lines[usage + 2:], ""], strict=True):
        title = re.fullmatch(r"([A-Z]\w+):", line)
        if title:
            entries = found.sections.setdefault(title.group(1), [])
        elif line.startswith(TEXT_COLUMN) and entries:
            entries[-1].text = line.strip()
        elif line.startswith("  ") and entries is not None:
            name_end = len(line) if following.startswith(TEXT_COLUMN) else len(TEXT_COLUMN)
            entries.append(Entry(line[:name_end].strip(), line[name_end:].strip()))
        else:
            entries = None
            found.closing += [line] if line else []
    return found


def read_subcommands(program: str, whole: Help) -> list[Help]:
    return [read_help(program, [*whole.words[1:], entry.name.split(",")[0]]) for entry in whole.sections.get("Subcommands", [])]


def read_settings(program: str) -> dict[str, list[Setting]]:
    """The keys of each section, from the table that `config show` prints."""
    sections: dict[str, list[Setting]] = {}
    for line in ask(program, "config", "show").splitlines():
        if re.fullmatch(r"\w+", line):
            settings = sections.setdefault(line, [])
        elif line and not line.startswith("  key "):
            key, *default, meaning = [cell for cell in re.split(r"  +", line.strip()) if cell != "set"]
            settings.append(Setting(key, " ".join(default), meaning))
    return sections


def sentence(text: str) -> str:
    return text if not text or text[-1] in ".:;!?" else text + "."


def read_option(entry: Entry) -> Option:
    """`--batch INT:INT in [1 - 100]=16 Excludes: --at` as names, a value and sentences."""
    rest, notes = entry.name, []
    for word, note in (("Excludes", "Cannot be used with"), ("Needs", "Requires")):
        found = re.search(rf" {word}:((?: --[\w-]+)+)", rest)
        if found:
            notes.append(f"{note} {' or '.join(found.group(1).split())}.")
            rest = rest.replace(found.group(0), "")
    if " REQUIRED" in rest:
        rest = rest.replace(" REQUIRED", "")
        if rest.startswith("-"):
            notes.append("Required.")
    names, _, value = rest.partition(" ")
    match = re.fullmatch(r"(.*?)(?:(?<!KEY)(?<!NAME)(?<!TAG)=(\S+))?(?: \.\.\.)?", value)
    assert match, entry.name
    value, preset = match.groups()
    if " ..." in rest and not entry.text.endswith("repeatable"):
        notes.append("Can be repeated.")
    limits = re.search(r":\w+ in \[(\S+) - (\S+)\]", value)
    if limits:
        notes.append(f"From {limits.group(1)} to {limits.group(2)}.")
        value = value.replace(limits.group(0), "")
    if preset:
        notes.append(f"Default: {preset}.")
    choices = re.search(r":\{(.*)\}", value)
    value = choices.group(1).replace(",", "|") if choices else re.sub(r":.*", "", value) if value.startswith(("TEXT:", "INT:")) else value
    value = {"TEXT": "text", "INT": "number", "UINT": "number", "FLOAT": "number"}.get(value, value)
    return Option(names, value if choices or names.startswith("-") else "", " ".join([sentence(entry.text), *notes]))


def own_entries(part: Help, shared: dict[str, Entry]) -> list[Entry]:
    """Arguments and options of a command, except those that it shares with its sibling commands."""
    entries = part.sections.get("Positionals", []) + part.sections["Options"]
    return [entry for entry in entries if entry.name not in HELP_OPTIONS and bare_name(entry) not in shared]


# --- roff --------------------------------------------------------------------------------------------------------------------------


def plain(text: str) -> str:
    """Text that troff shows as it is."""
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace("`", "\\(ga")
    text = text.replace("^", "\\(ha").replace("~", "\\(ti")
    return "\\&" + text if text.startswith(".") else text


def bold(text: str) -> str:
    return f"\\fB{plain(text)}\\fR"


def italic(text: str) -> str:
    """A list of choices can be longer than a line, so it may break after each."""
    return "\\fI" + plain(text).replace("|", "|\\:") + "\\fR"


def example(lines: list[str]) -> list[str]:
    return [".PP", ".RS 4", ".nf", *[plain(line) for line in lines], ".fi", ".RE"]


def option(entry: Entry) -> list[str]:
    found = read_option(entry)
    if not found.names.startswith("-"):
        tag = italic(found.names) + (f" {plain(found.value)}" if found.value else "")
    else:
        tag = ", ".join(bold(name) for name in found.names.split(",")) + (f" {italic(found.value)}" if found.value else "")
    return [".TP", tag, plain(found.text)]


def options_of(part: Help, shared: dict[str, Entry]) -> list[str]:
    return [line for entry in own_entries(part, shared) for line in option(entry)]


# --- pages -------------------------------------------------------------------------------------------------------------------------


class Manual:
    def __init__(self, program: str, directory: str) -> None:
        self._program = program
        self._directory = Path(directory)
        self._version = ask(program, "--version").strip()
        self._top = read_help(program, [])

    def write(self) -> None:
        commands = self._top.sections["Subcommands"]
        self._write_program(commands)
        for command in commands:
            self._write_command(command)
        self._write_configuration()

    def _page(self, name: str, section: int, about: str, lines: list[str], others: list[tuple[str, int]]) -> None:
        head = [f'.TH "{name.upper()}" "{section}" "" "CafMQ {self._version}" "CafMQ"', ".nh", ".ad l",
                ".SH NAME", f"{plain(name)} \\- {plain(about)}"]
        see = [".SH SEE ALSO", ",\n".join(f"{bold(other)}({number})" for other, number in others)]
        path = self._directory / f"man{section}" / f"{name}.{section}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join([*head, *lines, *see]) + "\n", encoding="utf-8")

    def _write_program(self, commands: list[Entry]) -> None:
        about = [line for line in self._top.about if line]
        examples = [line[2:] for line in about if line.startswith("  ")]
        lines = [".SH SYNOPSIS", f"{bold('cafmq')} {italic('command')} [{italic('options')}]", ".SH DESCRIPTION", plain(about[0])]
        lines += [".SH COMMANDS", "Each has a manual page of its own, such as " + bold("cafmq-topic") + "(1)."]
        for command in commands:
            lines += [".TP", bold(command.name), plain(sentence(command.text))]
        lines += [".SH OPTIONS"]
        for entry in self._top.sections["Options"]:
            lines += option(entry)
        lines += [".SH EXAMPLES", *example(examples), ".SH FILES"]
        for path, text in FILES:
            lines += [".TP", italic(path), plain(text)]
        lines += [".SH EXIT STATUS", *self._ends(), ".SH ENVIRONMENT", ".TP", bold("NAMESRV_ADDR"),
                  "The name servers that commands ask, as host:port, several joined by a semicolon. "
                  + f"The option {bold('--name-server')} goes before it."]
        self._page("cafmq", 1, "message broker with the model of Apache RocketMQ", lines,
                   [(f"cafmq-{command.name}", 1) for command in commands] + [("cafmq.json", 5)])

    def _ends(self) -> list[str]:
        """`Exit code 0: success; 1: failure; ...` as a list."""
        line = next(line for line in self._top.closing if " 0: " in line)
        lines = []
        for code, meaning in re.findall(r"(\d): ([^;.]*)", line):
            lines += [".TP", bold(code), sentence(meaning[0].upper() + meaning[1:])]
        return lines

    def _write_command(self, command: Entry) -> None:
        whole = read_help(self._program, [command.name])
        parts = read_subcommands(self._program, whole)
        shared = shared_options(parts)
        lines = [".SH SYNOPSIS"]
        for part in parts or [whole]:
            lines += [synopsis(part), ".br"]
        lines += [".SH DESCRIPTION", plain(sentence(whole.about[0]))]
        if parts:
            lines += [".SH COMMANDS"]
        for part in parts:
            lines += [f".SS {' '.join(part.words)}", ".PP", plain(sentence(part.about[0])), *options_of(part, shared),
                      *self._closing_of(part)]
        if not parts:
            lines += [".SH OPTIONS", *options_of(whole, {})]
            lines += [".SH NOTES", *self._closing_of(whole)] if self._closing_of(whole) else []
        if shared:
            lines += [".SH OPTIONS OF EACH COMMAND"]
            for entry in shared.values():
                lines += option(entry)
        others = [("cafmq", 1)] + ([("cafmq.json", 5)] if command.name in ("node", "standalone", "config") else [])
        self._page(f"cafmq-{command.name}", 1, command.text[0].lower() + command.text[1:], lines, others)

    def _closing_of(self, part: Help) -> list[str]:
        """What the help says below the options, but for what it says of each command."""
        return [item for line in part.closing if line not in self._top.closing for item in (".PP", plain(line))]

    def _write_configuration(self) -> None:
        lines = [".SH DESCRIPTION", "A node reads one JSON file. Its sections " + ", ".join(map(bold, ("namesrv", "broker"))) + " and "
                 + bold("controller") + " each start a role; " + bold("node") + " and " + bold("store")
                 + " are about all of it. A key that is missing has its default.", ".PP", "To validate a file and print its values:",
                 *example(["cafmq config check FILE", "cafmq config show FILE"])]
        for section, settings in read_settings(self._program).items():
            lines += [f".SH SECTION {section}"]
            for setting in settings:
                lines += [".TP", f"{bold(setting.key)} (default {plain(setting.default)})", plain(setting.text)]
        self._page("cafmq.json", 5, "configuration of a CafMQ node", lines, [("cafmq-node", 1), ("cafmq-config", 1)])


def bare_name(entry: Entry) -> str:
    return entry.name.split(" ")[0]


def shared_options(parts: list[Help]) -> dict[str, Entry]:
    """Those that all commands of a page have with the same text: {name: entry}."""
    if len(parts) < 2:
        return {}
    each = [{bare_name(entry): entry for entry in part.sections["Options"] if entry.name not in HELP_OPTIONS} for part in parts]
    return {name: min((options[name] for options in each), key=lambda entry: len(entry.name)) for name in each[0]
            if all(name in options and options[name].text == each[0][name].text for options in each)}


def synopsis(part: Help) -> str:
    arguments = part.usage.removeprefix(" ".join(part.words)).replace("[OPTIONS]", "").split()
    return " ".join([bold(" ".join(part.words)), f"[{italic('options')}]", *map(italic, arguments)])


# --- Markdown ------------------------------------------------------------------------------------------------------------------------

GENERATED = "<!-- Generated by .ci/references from the program's help texts. Do not edit. -->"
CONFIGURATION_INTRO = """\
A node reads one JSON file at startup; only the keys that are marked as live can be changed without
a restart. The sections `namesrv`, `broker` and `controller` each start a role. `client` configures
commands and C++ clients. Omitted keys use their defaults, and unknown keys are rejected.
[config/defaults](../config/defaults) has examples.
See [security](security.md) for what the access and TLS settings protect.

```sh
cafmq config check FILE    # validate a file
cafmq config show FILE     # print its effective values
cafmq node --config FILE --set store.fileReservedTime=168
```"""


def escaped(text: str) -> str:
    """Escapes Markdown syntax outside code spans."""
    return re.sub(r"(`[^`]*`)|[\\*<~$]", lambda found: found[1] or "\\" + found[0], text)


def table(titles: list[str], rows: list[list[str]]) -> str:
    if not rows:
        return ""
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in [titles, ["---"] * len(titles), *rows])


def option_table(title: str, entries: list[Entry]) -> str:
    rows = [["`" + f"{one.names.replace(',', ', ')} {one.value}".strip() + "`", escaped(one.text)] for one in map(read_option, entries)]
    return table([title, "Description"], rows)


def command_blocks(program: str, command: Help, parent: Help, inherited: dict[str, Entry]) -> list[str]:
    """The section of a command, followed by those of its subcommands."""
    parts = read_subcommands(program, command)
    shared = shared_options(parts)
    blocks = [f"{'#' * len(command.words)} {' '.join(command.words)}", escaped(sentence(command.about[0])),
              f"```text\n{command.usage}\n```", option_table("Argument or option", own_entries(command, inherited)),
              option_table("Option of every subcommand", list(shared.values())),
              *[escaped(line) for line in command.closing if line not in parent.closing]]
    return blocks + [block for part in parts for block in command_blocks(program, part, command, shared)]


def write_markdown(program: str, directory: str) -> None:
    top = read_help(program, [])
    index = [[f"[{entry.name}](#cafmq-{entry.name})", escaped(entry.text)] for entry in top.sections["Subcommands"]]
    commands = ["# Command reference", GENERATED, table(["Command", "Description"], index),
                option_table("Option", top.sections["Options"]), *map(escaped, top.closing)]
    for command in read_subcommands(program, top):
        commands += command_blocks(program, command, top, {})
    configuration = ["# Configuration reference", GENERATED, CONFIGURATION_INTRO]
    for section, settings in read_settings(program).items():
        rows = [[f"`{setting.key}`", escaped(setting.default), escaped(setting.text)] for setting in settings]
        configuration += [f"## {section}", table(["Key", "Default", "Description"], rows)]
    for name, blocks in (("commands.md", commands), ("configuration.md", configuration)):
        Path(directory, name).write_text("\n\n".join(filter(None, blocks)) + "\n", encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) == 4 and sys.argv[1] == "--markdown":
        write_markdown(sys.argv[2], sys.argv[3])
    elif len(sys.argv) == 3:
        Manual(sys.argv[1], sys.argv[2]).write()
    else:
        sys.exit(__doc__)
