"""The harness must report each failure, and leave nothing behind. A shell stands in for the program."""

import os
import socket
import threading

import pytest
from harness import namespaces, remoting
from harness.cluster import Cluster
from harness.commands import bare_environment, run
from harness.ports import accepts, free_port
from harness.process import Child
from harness.waiting import poll, wait_for

READY = """echo '{"event":"ready","nameServer":"'$CAFMQ_TEST_CORES'"}'; exec sleep 600"""


def start(cluster, script, **options):
    return cluster.start("node", program="sh", arguments=["-c", script], **options)


def test_a_wait_returns_the_first_true_result_or_fails():
    assert wait_for(iter([0, None, 7]).__next__, "seven", interval=0) == 7
    assert poll(list, 0) == []
    with pytest.raises(AssertionError, match="the last state"):
        wait_for(list, lambda: "the last state", 0)


def test_a_command_must_exit_as_expected():
    for code in (3, (0, 3), None):
        assert run("sh", "-c", "cat; exit 3", text="in", code=code).stdout == "in"
    for code in (0, (0, 1)):
        with pytest.raises(AssertionError, match="exited with 3"):
            run("sh", "-c", "exit 3", code=code)


def test_no_port_is_given_twice():
    assert len({free_port() for _ in range(500)}) == 500


def test_a_restart_does_not_take_the_former_ready_event(cluster):
    node = start(cluster, f"mkdir once || exit 4; {READY}")
    node.kill()
    with pytest.raises(AssertionError, match="exited with 4"):
        node.start()


def test_a_node_that_does_not_get_ready_is_killed(cluster):
    with pytest.raises(AssertionError, match="timed out"):
        start(cluster, "exec sleep 600", seconds=0.05)
    assert not cluster.nodes["node"].running()


def test_a_stop_must_be_clean(cluster):
    with pytest.raises(AssertionError, match="did not stop cleanly"):
        start(cluster, READY).stop()


def test_a_failure_ends_all_processes_and_shows_the_logs(capsys):
    with pytest.raises(KeyError), Cluster() as cluster:
        node, client = start(cluster, READY), cluster.spawn("sleep", 600)
        child = cluster.start_child(["sleep", 600])
        node.pause()
        raise KeyError
    assert not node.running() and not child.running() and client.poll() is not None and not cluster.folder.exists()
    assert '"event":"ready"' in capsys.readouterr().err


def test_all_lines_of_a_child_have_arrived_after_its_exit():
    heard = []
    child = Child(["sh", "-c", "seq 1000; echo last >&2; exit 3"], on_line=lambda _, line: heard.append(line))
    assert child.wait(60) == 3
    assert len(heard) == 1001 and child.tail(2) == "1000\nlast"


def test_a_child_that_does_not_exit_is_killed():
    child = Child(["sleep", 600])
    with pytest.raises(AssertionError, match="has not exited"):
        child.wait(0.05)
    assert not child.running()


def test_a_wait_fails_with_the_last_lines_of_a_process_that_has_exited():
    child = Child(["sh", "-c", "echo alas; exit 3"])
    with pytest.raises(AssertionError, match="the port: sh exited with 3:\nalas"):
        child.wait_for(list, "the port", 600)
    assert child.wait_for(lambda: 7, "what is true already") == 7


def test_a_signature_covers_the_values_in_the_order_of_their_keys_and_the_body():
    # RFC 2202, test case 2 of HMAC-SHA1.
    fields = remoting.signed({"b": "want ", "a": "do ya "}, b"for nothing?", ("what ", "Jefe"))
    assert fields["Signature"] == "7/zfauXrL6LSdBbV8YTfnCWafHk="


def test_a_connection_repeats_only_busy_requests_and_reports_refusals_and_its_end():
    def serve():
        with server.accept()[0] as line, line.makefile("rb") as reader:
            for code in (remoting.SYSTEM_BUSY, remoting.SUCCESS, 17):
                opaque = remoting.read_frame(reader)[0]["opaque"]
                response = remoting.frame(code, opaque=opaque, answered=code).replace(b'"flag":0', b'"flag":1')
                line.sendall(remoting.frame(40, opaque=opaque) + response)  # the first is a request of the server
            remoting.read_frame(reader)

    with socket.create_server(("127.0.0.1", 0)) as server, remoting.Connection(server.getsockname()[1]) as connection:
        threading.Thread(target=serve, daemon=True).start()
        assert connection.run([remoting.request(10)], attempts=2) == [{"answered": "0"}]
        with pytest.raises(AssertionError, match="request 10 .*'code': 17"):
            connection.run([remoting.request(10)], attempts=2)
        with pytest.raises(ConnectionError):
            connection.must(remoting.request(10))


@pytest.mark.single_loop
def test_the_number_of_cores_reaches_a_bare_environment():
    with Cluster(environment=bare_environment()) as cluster:
        assert start(cluster, READY).ready["nameServer"] == "2"


@pytest.mark.skipif(not (namespaces.IS_ROOT and namespaces.is_available()), reason="needs the privilege to create namespaces")
def test_a_private_network_hides_the_ports_of_the_machine_until_it_ends():
    with socket.create_server(("127.0.0.1", 0)) as server:
        with namespaces.private_network():
            assert not accepts(server.getsockname()[1])
            assert run("readlink", "/proc/self/ns/net").stdout.strip() == os.readlink("/proc/thread-self/ns/net")
        assert accepts(server.getsockname()[1])
