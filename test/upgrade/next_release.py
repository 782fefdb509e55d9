"""Builds the working tree with what a later release would add: fields at the end of messages, and a request."""

from pathlib import Path

from harness.commands import ROOT, call

TREE = ROOT / "build/next-release"
SOURCES = ("CMakeLists.txt", ".ci", "actors", "cmake", "config", "docs", "messages", "runtime")
FIELD = "  std::int32_t added = 0;\n"
REQUEST = """
struct added_request {};
CAFMQ_WIRE(added_request)
struct added_response {};
CAFMQ_WIRE(added_response)
"""
ASKING = """request.added = 7;
  broker_.request(to.handle, added_request{})
    .then([](const added_response&) { log::info("added-request", "it is served"); },
          [](const caf::error& why) {
            if (code_of(why) == errc::not_supported) log::info("added-request", "it is not supported");
          });
  """
ANSWERING = "[](const added_request&) { return added_response{}; },\n    "
REPORTING = 'log::info("added-field", "its value is ", broker.added);\n  '

# A file, a text that stands in it once, and what is inserted before that text.
INSERTIONS = [
    ("messages/producing.hpp", "};\nCAFMQ_WIRE(send_batch)", FIELD),
    ("messages/replication.hpp", "};\nCAFMQ_WIRE(get_records)", FIELD),
    ("messages/name_server.hpp", "};\nCAFMQ_WIRE(register_broker)", FIELD),
    ("messages/name_server.hpp", "};\nCAFMQ_WIRE(broker_registered)", FIELD),
    ("messages/name_server.hpp", "struct get_topic_route {", REQUEST),
    ("messages/handles/name_server.hpp", "struct topic_route(struct get_topic_route)", "struct added_response(struct added_request), "),
    ("actors/broker/registration/broker_registration_actor.cpp", "broker_.request(to.handle, std::move(request))", ASKING),
    ("actors/name_server/name_server_actor.cpp", "[=](const register_broker& broker)", ANSWERING),
    ("actors/name_server/name_server_actor.cpp", "const bool is_disputed =", REPORTING),
]


def with_insertions(path: str) -> bytes:
    content = (ROOT / path).read_bytes()
    for file, place, text in INSERTIONS:
        if file == path:
            assert content.count(place.encode()) == 1, f"{path} must have this once: {place}"
            content = content.replace(place.encode(), (text + place).encode())
    return content


def build_next_release() -> Path:
    """Returns its program. A second call compiles only what has changed."""
    paths = call("git", "ls-files", "--cached", "--others", "--exclude-standard", *SOURCES, cwd=ROOT).splitlines()
    wanted = {TREE / path: with_insertions(path) for path in paths if (ROOT / path).is_file()}
    for stale in {file for name in SOURCES for file in (TREE / name).rglob("*") if file.is_file()} - wanted.keys():
        stale.unlink()
    for file, content in wanted.items():
        if not file.exists() or file.read_bytes() != content:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
    call("bash", "-ec", "source .ci/setup; build build -DCAFMQ_TESTS=OFF -- cafmq_program", cwd=TREE, seconds=3600)
    return TREE / "build/cafmq"
