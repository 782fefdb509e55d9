"""What a drill says of its programs' messages, in each form of the result. These tests need no official client."""

import html
import os
import re
from xml.etree import ElementTree

import pytest
from drill import SHOP, failures, init_cluster, play, write
from harness.commands import PROGRAM, run

ONE_BROKER = {"brokers": {"broker-a": {}}, "lasts": "3s"}
NATIVE = 'unset CAFMQ_CONFIG; '
PROTOCOLS = pytest.mark.parametrize("start", ["", NATIVE], ids=["remoting", "native"])


def program(script, **keys):
    return {"run": ["sh", "-c", script, PROGRAM]} | keys


def consumer(start="", options=""):
    return program(f'{start}exec "$0" consume orders --group mail --from first {options} >>got', group="mail", consumes="orders")


def real(file, *options):
    return play(file, "--real", *options, env=os.environ | {"TMPDIR": str(file.parent)})


def detail(result, promise):
    return next(one["detail"] for one in result["verdicts"] if one["promise"] == promise)


def page_figures(file):
    return dict(re.findall(r"<dt>(.*?)</dt><dd[^>]*>(.*?)</dd>", file.read_text()))


@PROTOCOLS
def test_all_forms_of_the_result_agree_with_programs_alone(tmp_path, start):
    clients = {"shop": program(f'{start}"$0" produce orders --count 40 --batch 4'), "app": consumer(start)}
    check = ["sh", "-c", "echo first; echo second; exit 1"]
    file = write(tmp_path, **ONE_BROKER, clients=clients,
                 expect={"shop": {"lostAtMost": 0, "pauseAtMost": "2s"}, "mail": {"repeatsAtMost": 0}, "app": {"check": check}})
    result = real(file, "--report", tmp_path / "report.html", "--junit", tmp_path / "junit.xml")
    assert list(failures(result)) == ["the check of app passes"]
    assert [result[one] for one in ("sent", "acknowledged", "consumed")] == [40, 40, 40]
    assert [result["summary"][one] for one in ("lost", "repeated", "reordered", "failedSends")] == [0, 0, 0, None]
    assert detail(result, "all that is stored is consumed") == "40 consumed"
    assert detail(result, "mail gets at most 0 messages again") == "0 repeats"
    assert result["faults"] == [], "the stops at the end are no faults"
    figures = page_figures(tmp_path / "report.html")
    assert [figures[one] for one in ("lost", "acknowledged", "consumed", "failed sends")] == ["0", "40", "40", "not measured"]
    assert "app/mail/orders" in html.unescape((tmp_path / "report.html").read_text())
    assert ElementTree.parse(tmp_path / "junit.xml").findtext("testsuite/system-out").startswith(
        f"0 lost, 0 repeated, 0 reordered, longest pause {figures['longest pause']}; not measured: failed sends")


def test_without_traffic_no_figure_is_a_number_and_no_expectation_passes(tmp_path):
    file = write(tmp_path, **ONE_BROKER | {"lasts": "1s"}, clients={"app": program("true")},
                 expect={"app": {"lostAtMost": 0}, "audit": {"lostAtMost": 0}})
    result = real(file, "--report", tmp_path / "report.html")
    assert set(failures(result)) == {"the expectations of app are met", "the expectations of audit are met"}
    assert result["summary"] == dict.fromkeys(["lost", "repeated", "reordered", "failedSends", "longestPauseMs"]) | {"pausesMs": {}}
    assert set(page_figures(tmp_path / "report.html").values()) == {"not measured"}
    text = run(PROGRAM, "scenario", "run", file, "--real", code=1, env=os.environ | {"TMPDIR": str(tmp_path)}).stdout
    assert text.startswith("not measured: losses, repeats, order, failed sends, pauses\n")


@PROTOCOLS
def test_a_wiped_disk_loses_exactly_what_was_acknowledged_before(tmp_path, start):
    shop = program(f'{start}"$0" produce orders --count 7 && "$0" produce orders --count 2 --delay 1h')
    file = write(tmp_path, **ONE_BROKER | {"lasts": "5s"}, clients={"shop": shop}, expect={"shop": {"lostAtMost": 8}},
                 steps=[{"at": "3s", "kill": "broker-a", "for": "1s"}, {"at": "3500ms", "wipeDisk": "broker-a"}])
    result = real(file)
    assert result["summary"]["lost"] == 9
    assert "shop loses at most 8 messages" in failures(result)


@PROTOCOLS
def test_timers_are_consumed_recalled_or_still_waiting(tmp_path, start):
    script = (f'{start}"$0" produce orders --count 3 --delay 1s && "$0" produce orders --count 2 --delay 1h && '
              '"$0" message recall $("$0" produce orders --count 1 --delay 1h --json | sed -n \'s/.*"msgId": *"\\([^"]*\\)".*/\\1/p\')')
    result = real(write(tmp_path, **ONE_BROKER | {"lasts": "5s"}, clients={"shop": program(script), "app": consumer(start)}))
    assert failures(result) == {}
    assert detail(result, "all that is stored is consumed") == "3 consumed, 2 waiting, 1 recalled"


@pytest.mark.parametrize("options", ["", "--orderly", "--pop --invisible 2"])
def test_a_message_in_the_listener_of_a_killed_program_is_a_repeat(tmp_path, options):
    init_cluster(tmp_path)
    listener = "--exec 'cat >>got; echo >>got; test -e stuck || { touch stuck; sleep 60; }'"
    clients = {"shop": program('"$0" produce orders --count 1'), "app": consumer(options=f"{options} {listener}")}
    result = real(write(tmp_path, clients=clients, lasts="6s", steps=[{"at": "4s", "kill": "app", "for": "1s"}]))
    assert failures(result) == {}
    assert len((tmp_path / "got").read_text().splitlines()) == 2
    assert [result["summary"]["lost"], result["summary"]["repeated"]] == [0, 1]


def test_programs_and_built_in_clients_share_one_ledger(tmp_path):
    other_group = program('exec "$0" consume orders --group audit --from first >/dev/null')
    clients = SHOP | {"shop": SHOP["shop"] | {"messages": 20}, "till": program('"$0" produce orders --count 30'), "app": consumer(),
                      "auditor": other_group}
    result = real(write(tmp_path, **ONE_BROKER | {"lasts": "5s"}, clients=clients, expect={"billing": {"lostAtMost": 0}}))
    assert failures(result) == {}
    assert detail(result, "nothing acknowledged is lost") == "50 acknowledged"
    assert detail(result, "all that is stored is consumed") == "150 consumed"
    assert detail(result, "audit catches up") == "lag 0, 0 dead letters"


def test_a_program_that_starts_during_an_outage_has_a_pause(tmp_path):
    shop = program('until "$0" produce orders --count 1; do sleep 0.1; done')
    steps = [{"at": "1s", "kill": "broker-a", "for": "4s"}, {"at": "2s", "start": "shop"}]
    result = real(write(tmp_path, **ONE_BROKER | {"lasts": "8s"}, clients={"shop": shop}, steps=steps,
                        expect={"shop": {"pauseAtMost": "2s"}}))
    assert list(failures(result)) == ["shop waits at most 2 s for an acknowledgement"]
