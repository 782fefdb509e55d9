"""What happens to clients when a broker dies, freezes or hands over: the stories, and how one run is judged."""

import dataclasses
import json
import math
import threading
import time

from lib import figures

SEND_INTERVAL_MS = 5
WARM_ACKNOWLEDGEMENTS = 400
CALM_SECONDS = 1  # without a gap: clients have got over it
OUTAGE_SECONDS_MAX = 180
BACKLOG_MESSAGES = 30_000
READ_BEFORE_EVENT = 5_000
READ_AFTER_EVENT = 10_000  # more than a consumer holds, so the last ones come from the slave

# Layouts, which each side builds in its own way.
ALONE = "a master without a slave"
COPIED_LATER = "a master with a slave, asynchronous replication"
COPIED = "a master with a slave, synchronous double write"
CONTROLLED = "two members, and controllers that decide who is the master"
TWO_MASTERS = "two masters without slaves"


@dataclasses.dataclass(frozen=True)
class Story:
    key: str
    title: str
    layout: str
    event: str  # what the cluster does: kill_master, freeze_master or hand_over
    target_ms: int  # for the 99th percentile
    watch_seconds: float  # after the event at least
    reads: bool = False  # a consumer is watched instead of a sender


STORIES = [
    Story("slave-read", "master killed, consumer reads from the slave", COPIED, "kill_master", 500, 0, reads=True),
    Story("killed", "master killed, promoted slave acknowledges", CONTROLLED, "kill_master", 1_000, 2),
    Story("frozen", "master frozen, promoted slave acknowledges", CONTROLLED, "freeze_master", 3_500, 4),
    Story("other-killed", "two masters, one killed", TWO_MASTERS, "kill_master", 100, 2),
    Story("other-frozen", "two masters, one frozen", TWO_MASTERS, "freeze_master", 1_000, 5),
    Story("hand-over", "planned hand-over", CONTROLLED, "hand_over", 100, 1),
]


class Arrivals:
    """Messages by the moment at which a client heard of them; filled by the thread that reads its output."""

    def __init__(self):
        self._lock = threading.Lock()
        self._rows = []  # (time.monotonic(), message id), ascending
        self.failed = 0

    def add(self, seconds, message):
        with self._lock:
            self._rows.append((seconds, message))

    def __len__(self):
        return len(self._rows)

    def last(self):
        with self._lock:
            return self._rows[-1][0] if self._rows else 0

    def ids(self):
        with self._lock:
            return {message for _, message in self._rows}

    def repeats(self):
        with self._lock:
            return len(self._rows) - len({message for _, message in self._rows})

    def first_times(self):
        """{message id: when it was first heard of}"""
        with self._lock:
            return {message: seconds for seconds, message in reversed(self._rows)}

    def longest_gap_ms(self, event):
        """The longest time without a message that ended after `event`."""
        with self._lock:
            times = [seconds for seconds, _ in self._rows]
        return max((later - earlier for earlier, later in zip(times, times[1:]) if later > event), default=0) * 1e3


def play(story, cluster):
    """One run on an empty cluster: {'pauseMs', 'lost', 'failed', 'messages'}."""
    cluster.start(story.layout)
    return _read(cluster, story) if story.reads else _send(cluster, story)


def _send(cluster, story):
    sender, acknowledged = cluster.start_sender(SEND_INTERVAL_MS)
    sender.wait_for(lambda: len(acknowledged) >= WARM_ACKNOWLEDGEMENTS, "acknowledgements", 60)
    event = time.monotonic()
    getattr(cluster, story.event)()
    sender.wait_for(lambda: time.monotonic() > event + story.watch_seconds, "the story", story.watch_seconds + 1)
    _await_calm(sender, acknowledged)
    sender.terminate()
    cluster.recover()
    stored = cluster.read_all()
    lost = acknowledged.ids() - stored.ids()
    return {"pauseMs": acknowledged.longest_gap_ms(event), "lost": len(lost), "failed": acknowledged.failed,
            "messages": len(acknowledged), "duplicates": stored.repeats()}


def _await_calm(sender, acknowledged):
    """Until messages have been acknowledged for a second without a longer gap."""
    begin = None

    def is_calm():
        nonlocal begin
        now = time.monotonic()
        if now - acknowledged.last() > CALM_SECONDS / 4:
            begin = None
        elif begin is None:
            begin = now
        return begin is not None and now - begin > CALM_SECONDS

    sender.wait_for(is_calm, "acknowledgements after the event", OUTAGE_SECONDS_MAX)


def _read(cluster, story):
    cluster.fill(BACKLOG_MESSAGES)
    reader, read = cluster.start_reader()
    reader.wait_for(lambda: len(read) >= READ_BEFORE_EVENT, "messages", 60)
    event = time.monotonic()
    getattr(cluster, story.event)()
    wanted = len(read) + READ_AFTER_EVENT
    reader.wait_for(lambda: len(read) >= wanted, "the messages of the slave", OUTAGE_SECONDS_MAX)
    reader.terminate()
    return {"pauseMs": read.longest_gap_ms(event), "lost": 0, "failed": 0, "messages": len(read)}


def percentile(values, share):
    """The smallest value that this share of all does not exceed."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def distribution(story, side, runs):
    """A row of the table: the longest time without a message in each run, then what went wrong in all of them."""
    pauses = [run["pauseMs"] for run in runs]
    shown = [figures.show(value) for value in (min(pauses), percentile(pauses, 0.5), percentile(pauses, 0.9),
                                               percentile(pauses, 0.99), max(pauses))]
    return [story.title, side, len(runs), *shown, f"{story.target_ms:,}", sum(run["lost"] for run in runs),
            sum(run["failed"] for run in runs), sum(run.get("duplicates", 0) for run in runs)]


HEADERS = ["story", "<side", "runs", "min ms", "median", "p90", "p99", "max", "p99 wanted", "lost", "failed sends", "duplicates"]


class RunsFile:
    """One JSON object per run, written as the runs end, so that a stopped benchmark keeps what it has."""

    def __init__(self, path):
        self._path = path

    def add(self, story, side, run):
        with open(self._path, "a", encoding="utf-8") as file:
            file.write(json.dumps({"story": story.key, "side": side, **run}) + "\n")
