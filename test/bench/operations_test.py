"""The rows and the arithmetic of bench/operations."""

import dataclasses

import pytest
from operations_clients import command_words, job_line
from operations_cluster import CHANGES, Job, metric_sum
from operations_results import BYTES_MAX, FIRST_COUNT, PARTS, STEP_MAX, Result, Round, costly, next_count, passes, report
from operations_table import BATCH_SIZE, COMMANDS, INTERFACES, OPERATIONS, SIZES, Effect, Kind, all_rows, select

ROWS = {row.name: row for row in all_rows()}


def cost(servers, client, messages=1000):
    """A round with these microseconds for each message."""
    return Round(messages, elapsed=1, master=servers * messages / 1e6, name_server=0, client=client * messages / 1e6)


def result(name, servers, client):
    return Result(ROWS[name], [(cost(1, 1), cost(servers, client))])


def job_of(row):
    return Job(row.operation, row.call, "orders", "billing", 64, row.size, row.width)


def test_each_row_has_its_own_name_and_a_baseline_of_the_same_load():
    assert len(ROWS) == len(list(all_rows()))
    for row in ROWS.values():
        baseline = ROWS[row.baseline.name]
        assert baseline.call and (baseline.interface, baseline.size, baseline.width) == (row.interface, row.size, row.width)
        assert baseline.operation.name == ("send" if row.operation.kind is Kind.SEND else "consume")


def test_each_operation_and_each_call_is_measured():
    present = [row for row in ROWS.values() if row.call]
    assert {row.operation.name for row in present} == {one.name for one in OPERATIONS}
    for interface in INTERFACES:
        for size in SIZES:
            assert set(interface.calls) <= {row.operation.call for row in present if (row.interface, row.size) == (interface, size)}


def test_an_interface_lacks_calls_options_and_properties():
    for name in ("grpc/oneway/100", "grpc/traced/100", "grpc/level-delivered/100", "blocking/transaction/100/pipelined"):
        assert ROWS[name].call is None
    assert ROWS["blocking/keys/100/pipelined"].call == "async"


def test_the_broker_confirms_each_send_and_each_command_that_prints_no_bodies():
    for operation in OPERATIONS:
        assert operation.effects or (operation.prints and operation.kind is not Kind.SEND), operation.name
    assert set(Effect) - set(CHANGES) == {Effect.COMPRESSED, Effect.TRACED, Effect.ACKNOWLEDGED, Effect.SETTLED}  # with checks of their own


def test_a_pattern_names_whole_parts():
    assert [row.name for row in select(["java,grpc/pop/100"])] == ["java/pop/100", "grpc/pop/100"]
    assert [row.name for row in select(["actors/send/100/waiting", "exec/commands/100"])] == ["commands/exec/100", "actors/send/100"]


@pytest.mark.parametrize("pattern", ["po", "java,grcp/pop", "commands/pipelined"])
def test_a_mistyped_pattern_is_refused(pattern):
    with pytest.raises(ValueError, match="no row matches"):
        select(["send", pattern])


def test_each_row_of_the_commands_has_a_command_line():
    lines = {row.operation.name: " ".join(command_words(job_of(row))) for row in ROWS.values() if row.interface is COMMANDS and row.call}
    assert lines["priority"] == "produce orders --priority=1"
    assert lines["timer-pending"] == "produce orders --delay=3600s"
    assert lines["pop"] == "consume orders --group billing --count 64 --pop --tags *"
    assert lines["resend-dead-letters"] == "dead-letter resend billing"


def test_a_job_is_one_line_with_its_properties():
    fields = job_line(job_of(ROWS["java/priority/100"]), "127.0.0.1:1").split("\t")
    assert {"role=producer", "call=send", "count=64", "+_SYS_MSG_PRIORITY_=#4"} <= set(fields)


def settled_count(name, start_seconds, micros, seconds=1):
    """The count at which the rounds of a job with these costs stop growing."""
    rounds, count = [], FIRST_COUNT
    while not rounds or rounds[-1].messages != count:
        rounds.append(cost(start_seconds * 1e6 / count, micros, count))
        count = next_count(ROWS[name], rounds, seconds)
        assert count % BATCH_SIZE == 0 and count <= STEP_MAX * rounds[-1].messages and len(rounds) < 8
    return count


def test_a_round_grows_up_to_its_time_or_its_bytes():
    assert 6_000 < settled_count("java/send/100", 0, 100) < 14_000
    assert settled_count("java/send/16384", 0, 1) == BYTES_MAX >> 14
    assert settled_count("java/send/100", 0, 1e6) == 2 * FIRST_COUNT


def test_a_costly_start_does_not_pass_for_costly_messages():
    assert settled_count("commands/send/100", 0.09, 10, seconds=0.1) * 10e-6 > 2 * 0.09


def test_a_ratio_compares_single_messages_of_neighbouring_rounds():
    rounds = [(cost(1, 4, 9000), cost(2, 4)), (cost(10, 4, 9000), cost(20, 4)), (cost(1, 4, 9000), cost(50, 4))]
    found = Result(ROWS["java/pop/100"], rounds)
    assert [found.ratio(part) for part in PARTS.values()] == pytest.approx([2, 1, 24 / 14])
    assert found.micros(PARTS["servers"]) == pytest.approx(20)


def test_the_worst_side_ranks_a_row_and_only_a_reason_excuses_it():
    cheap, by_client, by_server = result("java/keys/100", 2.9, 1), result("java/poll/100", 1, 9), result("java/lane/100", 4, 1)
    assert costly([cheap, by_server, by_client]) == [by_client, by_server]
    assert passes([cheap]) and not passes([cheap, by_server])
    excused = dataclasses.replace(by_server.row, operation=dataclasses.replace(by_server.row.operation, reason="two deliveries"))
    assert passes([Result(excused, by_server.rounds)])
    assert report([Result(excused, by_server.rounds)]).endswith("two deliveries")


def test_absent_and_failed_rows_have_no_numbers():
    absent, failed = Result(ROWS["grpc/oneway/100"]), Result(ROWS["grpc/send/100"], failure="refused")
    first, second = report([absent, failed]).splitlines()[2:4]
    assert first.split()[1:] == [*"-" * 8, "absent"] and second.split()[1:] == [*"-" * 8, "failed:", "refused"]
    assert passes([absent]) and not passes([failed])


def test_a_metric_is_summed_over_the_lines_with_its_label():
    metrics = '# HELP in\nin{topic="a",type="x"} 2\nin{topic="a",type="y"} 3\nin{topic="ab"} 7\nin_total{topic="a"} 11\n'
    assert (metric_sum(metrics, 'in topic="a"'), metric_sum(metrics, "in"), metric_sum(metrics, "out")) == (5, 12, 0)
