"""`cluster restart` upgrades a master and a slave and takes them back, while both releases send. Nothing may be lost."""

from harness.commands import PROGRAM as NEW
from harness.commands import call
from harness.ports import free_port

LINES = 3000  # 15 seconds, in which all nodes are restarted twice


def test_one_store_serves_both_releases(cluster, old):
    port = free_port()
    cluster.environment["NAMESRV_ADDR"] = f"127.0.0.1:{port}"
    cluster.add("name-server", {"namesrv": {"listenPort": port}})
    for number, name in enumerate(("broker-a", "broker-a-slave")):
        cluster.add(name, {"broker": {"brokerName": "broker-a", "brokerId": number, "listenPort": free_port(), "vipListenPort": 0,
                                      "namesrvAddr": f"127.0.0.1:{port}", "brokerRole": "SLAVE" if number else "SYNC_MASTER"},
                           "store": {"storePathRootDir": f"store-{name}"}})

    def command(program, line, code=0):
        return call(program, *line.split(), cwd=cluster.folder, env=cluster.environment, code=code)

    for program in (old, NEW):
        cluster.callback(command, program, "cluster stop nodes --data data", None)
    command(old, "cluster start nodes --data data")
    command(old, "topic create orders")
    senders = []
    for first, program in enumerate((old, NEW)):
        (cluster.folder / f"lines-{first}").write_text("".join(f"{number}\n" for number in range(first, LINES, 2)))
        senders.append(cluster.spawn(program, "produce", "orders", "--file", f"lines-{first}", "--rate", 100, "--json", name="senders"))
    for program in (NEW, old):
        command(program, "cluster restart nodes --data data")
        command(program, "cluster show")
    assert [one.wait(300) for one in senders] == [0, 0]

    for number, program in enumerate((old, NEW)):
        consumed = command(program, f"consume orders --group mail-{number} --from first --idle-exit 3")
        assert set(map(int, consumed.split())) == set(range(LINES)), f"{program} has not consumed all messages"
    command(NEW, "cluster restart nodes --data data")  # the store has been with the old program again
    command(NEW, "message find orders --queue 0 --offset 0 --count 1")
