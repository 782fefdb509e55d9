"""Runs Apache RocketMQ's own black-box tests (rocketmq-test 5.5.0) with its client 5.5.1 against a name server and three masters.

It runs the classes of quick.txt, with --all those of classes.txt, or those that --case names. Each of their tests that Apache's own
brokers pass in this way (baseline.txt) must run and pass."""

import subprocess
from pathlib import Path

from harness import sdks

HERE = Path(__file__).resolve().parent
BROKERS = ("broker-a", "broker-b", "broker-c")
LIMIT_SECONDS = 3600


def required_of(name, baseline):
    found = [one for one in baseline if one.startswith(name.rpartition(".")[2] + ".")]
    assert found, f"baseline.txt has no test of {name}"
    return found


def test_baseline(cluster, options):
    classes = options.case or (HERE / ("classes.txt" if options.all else "quick.txt")).read_text().split()
    baseline = (HERE / "baseline.txt").read_text().splitlines()
    required = baseline if options.all else [one for name in classes for one in required_of(name, baseline)]
    (cluster.folder / "required").write_text("".join(f"{one}\n" for one in required))
    compiled = sdks.compile_java(cluster.folder, sdks.project_jars("conformance-5.5.1", HERE / "pom.xml"), *HERE.glob("src/**/*.java"))

    cluster.start("name-server", {"namesrv": {"listenPort": 0}})
    addresses = [cluster.start(name, {"broker": {"brokerName": name, "listenPort": 0, "namesrvAddr": cluster.address},
                                      "store": {"storePathRootDir": name}}).ready["broker"] for name in BROKERS]
    junit = cluster.spawn("java", "-Xmx1g", "-XX:TieredStopAtLevel=1", f"-Dext.ns={cluster.address}", "-Dext.cluster=DefaultCluster",
                          f"-Dext.brokers={','.join(BROKERS)}", f"-Dext.addrs={','.join(addresses)}", *compiled, "Run",
                          *(f"org.apache.rocketmq.test.{name}" for name in classes), name="junit", stdout=subprocess.PIPE)
    verdict = cluster.spawn("awk", "-f", HERE / "verdict.awk", "required", "-", stdin=junit.stdout)
    assert verdict.wait(LIMIT_SECONDS) == 0, "see the lines that begin with FAIL, ASSUME, ERR or MISSING"
    assert junit.wait(cluster.seconds) == 0
