"""Tries RocketMQ's official gRPC SDKs, with their default settings, against real nodes on loopback."""

import balancer_checks
import grpc_checks
import pytest


def assert_ok(output):
    lines = grpc_checks.verdicts(output)
    print("", *lines, sep="\n", flush=True)
    assert lines, "no result"
    assert [line for line in lines if line.startswith("FAILED")] == []


@pytest.mark.parametrize("check", [
    grpc_checks.schema, grpc_checks.crossing, grpc_checks.enforced_tls, grpc_checks.balanced, grpc_checks.verified_tls,
    pytest.param(grpc_checks.crossing, marks=pytest.mark.single_loop, id="single-loop")])
def test_protocol(check):
    assert_ok(check())


@pytest.mark.parametrize("check", [balancer_checks.features, balancer_checks.restarts, balancer_checks.added_broker])
@pytest.mark.parametrize("balancer", [balancer_checks.nginx, balancer_checks.haproxy])
def test_behind_a_balancer(balancer, check):
    assert_ok(check(balancer))
