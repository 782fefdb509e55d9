"""The groups that Spring Cloud Stream leaves behind are no trouble."""

from harness.waiting import wait_for

ANONYMOUS = "anonymous_orders_0b9e6c1e-7a4f-4d52-9c3e-2f1d5a8b7c64"


def test_only_a_named_group_without_members_is_a_trouble(cluster):
    cluster.standalone()
    cluster.run("produce orders", text="first")
    for group in (ANONYMOUS, "anonymous_orders"):
        cluster.run(f"consume orders --group {group} --from first --count 1")
    cluster.run("produce orders", text="second")

    def weights():
        return {one["group"]: one["weight"] for one in cluster.ask("doctor", code=None) if one["group"]}

    wait_for(lambda: weights() == {ANONYMOUS: "note", "anonymous_orders": "trouble"}, lambda: str(weights()), 30)
