"""Checks that the cases vary each header field of each remoting request that CafMQ serves."""

import pathlib
import subprocess
import tempfile

import servers
from wire import Connection, text_of

NOT_SUPPORTED = 3
# Apache's codes are in these ranges. CafMQ's own request, which Apache could not answer, is outside them.
CODES = [*range(6_000), *range(200_000, 201_000)]
# Requests that use the header of another.
SAME_HEADER = {320: 310, 324: 10, 325: 310, 361: 11}


def role_of(server, port):
    return "name server" if port == server.name_server_port else "broker"


def served_requests(server):
    """Asks the running servers, with empty requests. The requests about users are served only where there are users."""
    served = {("broker", code) for code in range(3_001, 3_011)}
    for port in (server.name_server_port, server.port):
        line = Connection(port)
        served |= {(role_of(server, port), code) for code in CODES if line.ask(code, {}).code != NOT_SUPPORTED}
        line.close()
    return served


def header_fields():
    """By request code, as Apache's classes declare them."""
    with tempfile.TemporaryDirectory() as home:
        lines = subprocess.check_output([*servers.JAVA, f"-Duser.home={home}", "-cp", f"{servers.apache_jars()}/*",
                                         pathlib.Path(__file__).with_name("Headers.java")], text=True)
    fields = {int(words[1]): words[2:] for words in map(str.split, lines.splitlines()) if words[:1] == ["request"]}
    assert fields[10] and set(fields) <= set(CODES), "Apache's request codes are not as expected"
    return fields | {code: fields[other] for code, other in SAME_HEADER.items()}


def gaps(served, declared, players):
    """A field is varied if compared requests had two values of it. Its absence is a value."""
    sent = {}
    for player in players:
        for port, code, fields in player.compared:
            sent.setdefault((role_of(player.server, port), code), []).append(fields)
    for role, code in sorted(served):
        if (role, code) not in sent:
            yield f"no case sends request {code} to the {role}"
        elif fixed := [name for name in declared.get(code, []) if len({text_of(one.get(name)) for one in sent[role, code]}) < 2]:
            yield f"no case varies {', '.join(fixed)} of request {code} to the {role}"
