"""The verdict of bench/growth."""

from lib.growth import least, worst_thread


def test_a_thread_that_walks_a_table_fails_beside_a_busier_one():
    small = {"loop": 50, "disk": 5000}
    assert worst_thread(small, {"loop": 500, "disk": 5000}, 1) == ("loop", False)
    assert worst_thread(small, {"loop": 80, "disk": 6000}, 1)[1]


def test_a_job_that_grows_may_cost_in_proportion_but_not_its_square():
    assert worst_thread({"loop": 1000}, {"loop": 12_000}, 10)[1]
    assert not worst_thread({"loop": 1000}, {"loop": 100_000}, 10)[1]


def test_a_periodic_task_in_one_round_does_not_count():
    assert least([{"loop": 900, "log": 5}, {"loop": 10, "log": 700}]) == {"loop": 10, "log": 5}
