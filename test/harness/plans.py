"""Compares the plan of a changing command with what the command then does."""

from collections.abc import Callable, Mapping
from typing import Any

from harness.cluster import Cluster
from harness.commands import Json, expect

# (broker, subject, field) -> value, in the words of a plan's steps. A subject itself has the field "" and the value "exists".
State = Mapping[tuple[str, str, str], str]


def plan_of(cluster: Cluster, line: str, *words: object, **options: Any) -> Json:
    """The plan that --dry-run shows."""
    plan: Json = cluster.ask(line, *words, "--dry-run", **options)[0]["plan"]
    return plan


def losses_of(plan: Json) -> dict[str, int | None]:
    """The count of each kind of loss; None is unknown."""
    counts: dict[str, int | None] = {}
    for loss in plan["losses"]:
        known = counts.get(loss["kind"], 0)
        counts[loss["kind"]] = None if known is None or loss["count"] is None else known + loss["count"]
    return counts


def expect_steps(plan: Json, before: State, after: State) -> None:
    """Each step has happened, and nothing else. The fields of a subject that appears or disappears need no step of their own."""
    steps = {(step["broker"], step["subject"], step["field"]): (step["before"], step["after"]) for step in plan["steps"]}
    for key, planned in steps.items():
        seen = before.get(key, ""), after.get(key, "")
        expect(seen == planned, f"{key}: the plan has {planned}, but it went {seen}")
    for key in (before.keys() | after.keys()) - steps.keys():
        expect(before.get(key, "") == after.get(key, "") or (*key[:2], "") in steps,
               f"{key} went from {before.get(key)} to {after.get(key)}, which the plan lacks")


def run_as_planned(cluster: Cluster, observe: Callable[[], State], line: str, *words: object, state: str = "done", **options: Any) -> Json:
    """Runs the command with and without --dry-run, and returns its plan. `observe` reads the cluster without the planner."""
    before = observe()
    plan = plan_of(cluster, line, *words, **options)
    expect(observe() == before, f"{line} --dry-run changed the cluster")
    first = cluster.ask(line, *words, code=0 if state == "done" else (1, 3), **options)[0]
    expect(first["plan"]["steps"] == plan["steps"] and losses_of(first["plan"]) == losses_of(plan),
           f"{line} applied {first['plan']}, but --dry-run showed {plan}")
    expect(first["result"]["state"] == state, f"{line}: {first['result']}")
    expect_steps(plan, before, observe())
    return plan
