"""The retries of the gRPC SDKs on a topic that does not deduplicate, with two broker names and two proxies."""

import time

import pytest
from producers import BROKERS, COMMAND_SECONDS, GRPC_SDKS, TwoBrokers, command_of

SENDS = 16
BEYOND_TIMEOUT_SECONDS = 4  # the SDKs wait 3 s for the response to an attempt


@pytest.fixture(scope="session")
def built_sdks():
    for name in GRPC_SDKS:
        command_of(name)


@pytest.fixture(scope="module")
def site(built_sdks, private_network):
    with TwoBrokers() as result:
        result.start_lone_brokers()
        yield result


@pytest.fixture(scope="module", params=GRPC_SDKS)
def sdk(request, site):
    topics = {fate: f"{request.param.replace('.', '_')}-{fate}" for fate in ("lost", "late", "meant")}
    for topic in topics.values():
        site.run("topic create", topic)
    producer = site.start_producer(request.param, *topics.values())
    yield producer, topics
    producer.driver.kill()


@pytest.mark.parametrize("fate", ["lost", "late"])
def test_a_retry_is_stored_once(site, sdk, fate):
    """No first response arrives in time, so each success is that of a retry. After a loss, the retry goes through the other proxy."""
    producer, topic, relay = sdk[0], sdk[1][fate], site.relays["gRPC"]
    producer.send("sync", topic, "connects")
    bodies = [f"order-{number}" for number in range(SENDS)]
    relay.withhold_responses()
    try:
        results = [producer.start_send("sync", topic, body) for body in bodies]
        site.await_count(topic, SENDS + 1)
        if fate == "late":
            time.sleep(BEYOND_TIMEOUT_SECONDS)
        assert not any(one.done() for one in results)
    finally:
        relay.lose_responses() if fate == "lost" else relay.deliver_responses()
    assert [one.result(COMMAND_SECONDS) for one in results] == [""] * SENDS
    stored = site.stored(topic)
    assert sorted(one["body"] for one in stored) == sorted(["connects", *bodies])
    assert {one["brokerName"] for one in stored} == set(BROKERS)


def test_two_sends_with_one_body_and_key_are_both_stored(site, sdk):
    producer, topic = sdk[0], sdk[1]["meant"]
    ids = [producer.send("keyed", topic, "order", "key").first_id for _ in range(2)]
    assert sorted(one["msgId"] for one in site.stored(topic)) == sorted(set(ids))
    assert ids[0] != ids[1]


def test_another_body_is_refused(site, sdk):
    producer, topic = sdk[0], f"{sdk[1]['meant']}-keys"
    site.run(f"topic create {topic} --deduplicate 1h")
    producer.send("keyed", topic, "ten euros", "payment-1")
    problem = producer.try_send("keyed", topic, "twenty euros", "payment-1")
    assert "payment-1" in problem and "another body" in problem
    assert site.bodies(topic) == ["ten euros"]
