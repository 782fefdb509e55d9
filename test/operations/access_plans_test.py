"""Changes of users and policies do what their plans say, and touch nothing else."""

import pytest
from harness.commands import secret_setting
from harness.loopback import LoopbackCluster
from harness.plans import plan_of
from harness.waiting import wait_for

USERS = {"aclEnable": True, "initAuthenticationUser": "admin:first"}


def start(cluster, *replicas):
    """A replica is (broker name, id). Commands come from a trusted address."""
    cluster.trusted_addresses = "127.0.0.1"
    cluster.add_name_server().start()
    for name, number in replicas:
        role = "SLAVE" if number else "ASYNC_MASTER"
        cluster.add_replica(f"{name}-{number}", {"mappedFileSizeCommitLog": 1 << 24, "maxHashSlotNum": 5000, "maxIndexNum": 20000},
                            brokerName=name, brokerId=number, brokerRole=role, **USERS).start()
    wait_for(lambda: cluster.run("user create first --password-file -", text="p", code=None).returncode == 0, "a first change")


@pytest.fixture(scope="module")
def users():
    with LoopbackCluster() as cluster:
        start(cluster, ("broker-a", 0))
        yield cluster


def state(cluster):
    return cluster.ask("user list"), cluster.ask("acl list")


def change(cluster, line, password=""):
    """Returns the plan, after checking that a dry run changes nothing, and that the change shows the same plan."""
    before = state(cluster)
    plan = plan_of(cluster, line, text=password)
    assert state(cluster) == before
    done = cluster.ask(line, text=password)[0]
    assert (done["plan"], done["result"]["state"]) == (plan, "done")
    return plan


def steps(plan):
    return [(one["field"], one["before"], one["after"]) for one in plan["steps"]]


def policies(cluster, user):
    return [(one["decision"], ",".join(one["actions"]), one["resource"], *one["sourceIps"]) for one in cluster.ask("acl list", user)]


def listed(cluster, user):
    return [(one["userType"], one["userStatus"]) for one in cluster.ask("user list") if one["username"] == user]


def as_user(name, password):
    return "--set", f"accessKey={name}", "--set", secret_setting(password)


def test_a_user_from_creation_to_deletion(users):
    create = "user create anna --password-file -"
    assert steps(change(users, create, "one")) == [("", "", "normal, enabled")]
    assert listed(users, "anna") == [("Normal", "enable")]
    assert steps(change(users, create, "one")) == []
    assert "already exists" in users.run(create, "--dry-run", text="two", code=1).stderr

    plan = change(users, "user update anna --disable")
    assert steps(plan) == [("status", "enabled", "disabled")]
    assert plan["needsConfirmation"]
    plan = change(users, "user update anna --password-file -", "two")
    assert steps(plan) == [("password", "the old one", "a new one")]
    assert plan["warnings"] == ["user anna stays disabled"]
    assert listed(users, "anna") == [("Normal", "disable")]
    plan = change(users, "user update anna --enable --type SUPER")
    assert steps(plan) == [("type", "normal", "super"), ("status", "disabled", "enabled")]
    assert listed(users, "anna") == [("Super", "enable")]

    users.run("acl allow anna Group:billing Sub")
    plan = change(users, "user delete anna")
    assert [one["text"] for one in plan["losses"]] == ["1 policy of user anna will be removed (allow Sub on Group:billing)"]
    assert listed(users, "anna") == []
    assert "there is no user anna" in users.run("user delete anna", code=3).stderr
    assert "there is no user anna" in users.run("user update anna --enable", code=3).stderr


def test_a_policy_keeps_the_actions_that_are_not_named(users):
    users.add_user("clerk", "Topic:orders Pub")
    plan = change(users, "acl allow clerk topic:orders sub")
    assert steps(plan) == [("policy for Topic:orders", "allow Pub on Topic:orders", "allow Pub,Sub on Topic:orders")]
    assert policies(users, "clerk") == [("Allow", "Pub,Sub", "Topic:orders")]
    assert steps(change(users, "acl allow clerk Topic:orders Pub")) == []
    for line in ("acl deny clerk Topic:orders Sub", "acl allow clerk Topic:orders Sub --from 10.0.0.0/8"):
        assert '"allow Pub on Topic:orders"' in users.run(line, code=1).stderr
    assert "is not an action" in users.run("acl allow clerk Topic:orders Send", code=2).stderr
    assert policies(users, "clerk") == [("Allow", "Pub,Sub", "Topic:orders")]

    plan = change(users, "acl allow clerk Topic:orders Sub --from 10.0.0.0/8 --replace")
    assert [one["text"] for one in plan["losses"]] == ["1 policy of user clerk will be removed (allow Pub on Topic:orders)"]
    assert policies(users, "clerk") == [("Allow", "Sub", "Topic:orders", "10.0.0.0/8")]
    assert "from 10.0.0.0/8" in users.run("acl allow clerk Topic:orders Pub", code=1).stderr
    assert change(users, "acl allow clerk Topic:orders Sub")["warnings"] == ["the policy will no longer be limited to 10.0.0.0/8"]

    change(users, "acl deny clerk Topic:wages Pub")
    assert steps(change(users, "acl deny clerk Topic:wages Sub"))[0][2] == "deny Pub,Sub on Topic:wages"
    assert steps(change(users, "acl remove clerk Topic:orders")) == [("policy for Topic:orders", "allow Sub on Topic:orders", "")]
    assert policies(users, "clerk") == [("Deny", "Pub,Sub", "Topic:wages")]
    users.run("acl remove clerk Topic:orders", code=3)
    users.run("acl remove clerk Topic:wages --type default", code=3)


def test_the_last_super_user_stays(users):
    removals = ("user delete {}", "user update {} --disable", "user update {} --type normal")
    for line in removals:
        for options in ((), ("--dry-run",), as_user("admin", "first")):
            assert "last enabled super user" in users.run(line.format("admin"), *options, code=1).stderr
    users.run("user create root --super --password-file -", text="second")
    assert "you are this user" in users.run("user update admin --disable", *as_user("admin", "first")).stderr
    for line in removals:
        assert "last enabled super user" in users.run(line.format("root"), *as_user("root", "second"), code=1).stderr
    assert listed(users, "root") == [("Super", "enable")]


def test_absent_brokers_are_named_and_a_repeat_is_safe():
    with LoopbackCluster() as cluster:
        start(cluster, ("broker-a", 0), ("broker-a", 1), ("broker-b", 0))
        create = "user create shop --password-file -"
        cluster.nodes["broker-a-1"].kill()
        wait_for(lambda: any("missingMs" in one for one in cluster.show()), "the slave is missing")
        wait_for(lambda: cluster.run("user update first --enable", code=None).returncode == 0, "broker-a has noticed it")
        for _ in range(2):
            result = cluster.ask(create, text="p")[0]["result"]
            assert result["state"] == "partly-done"
            assert "is offline; it takes the change" in result["problems"][0]

        cluster.nodes["broker-b-0"].kill()
        wait_for(lambda: sum("missingMs" in one for one in cluster.show()) == 2, "broker-b is missing")
        for _ in range(2):
            result = cluster.ask("acl allow shop Topic:orders Pub", code=1)[0]["result"]
            assert result["state"] == "partly-done"
            assert "broker-b" in " ".join(result["problems"])
        cluster.nodes["broker-b-0"].start()
        wait_for(lambda: cluster.run("acl allow shop Topic:orders Pub", code=None).returncode == 0, "the repeat succeeds")
        assert policies(cluster, "shop") == [("Allow", "Pub", "Topic:orders")]
