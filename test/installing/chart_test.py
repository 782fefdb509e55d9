"""Renders the Helm chart with other values than the defaults. Needs helm, and build/cafmq or CAFMQ, but no cluster."""

import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml
from harness.commands import PROGRAM, ROOT

CHART = ROOT / "config/kubernetes/chart"


def template(*values: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["helm", "template", "cafmq", str(CHART), *(one if one[0] == "-" else f"--set={one}" for one in values)],
                          capture_output=True, text=True, check=False)


def render(*values: str) -> dict[str, Any]:
    """The objects by KIND/NAME."""
    done = template(*values)
    assert done.returncode == 0, done.stderr
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in yaml.safe_load_all(done.stdout) if one}


def pod(objects: dict[str, Any], name: str) -> Any:
    return objects[f"StatefulSet/cafmq-{name}"]["spec"]["template"]


def configuration(objects: dict[str, Any], role: str) -> Any:
    return json.loads(objects["ConfigMap/cafmq"]["data"][f"{role}.json"])


class Chart(unittest.TestCase):
    def test_it_passes_the_linter_and_has_the_version_of_the_program(self) -> None:
        subprocess.run(["helm", "lint", "--quiet", "--strict", CHART], check=True)
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        version = re.findall(r"project\(cafmq VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_each_broker_name_gets_its_replicas_and_storage(self) -> None:
        objects = render("brokers.names={east,west}", "brokers.replicas=5", "brokers.storage.size=1Ti", "brokers.storage.className=fast")
        self.assertNotIn("StatefulSet/cafmq-broker-a", objects)
        for name in ("east", "west"):
            spec = objects[f"StatefulSet/cafmq-{name}"]["spec"]
            claim = spec["volumeClaimTemplates"][0]["spec"]
            self.assertEqual((spec["replicas"], claim["storageClassName"], claim["resources"]["requests"]["storage"]), (5, "fast", "1Ti"))
            self.assertIn(f"broker.brokerName={name} ", pod(objects, name)["spec"]["containers"][0]["args"][0])
            self.assertIn(f"PodDisruptionBudget/cafmq-{name}", objects)

    def test_all_nodes_know_all_controllers(self) -> None:
        objects = render("nameServers.replicas=5")
        peers = configuration(objects, "name-server")["controller"]["controllerPeers"]
        self.assertEqual(len(set(peers)), 5)
        self.assertEqual(configuration(objects, "broker")["broker"]["controllerAddr"], peers)

    def test_an_open_cluster_needs_no_secrets_and_is_a_valid_configuration(self) -> None:
        objects = render("tls.enabled=false", "authentication.enabled=false", "trustedNetwork=true",
                         "brokers.settings.store.mappedFileSizeCommitLog=1073741824")
        for name, role, own in (("name-server", "name-server", {"controller": {"controllerId": 1}}),
                                ("broker-a", "broker", {"broker": {"brokerId": 1, "brokerIP1": "192.0.2.20"}})):
            spec = pod(objects, name)["spec"]
            self.assertEqual([one["name"] for one in spec["volumes"]], ["configuration"])
            self.assertEqual([one["name"] for one in spec["containers"][0]["volumeMounts"]], ["configuration", "store"])
            self.assertNotIn("password", spec["containers"][0]["args"][0])
            with tempfile.NamedTemporaryFile("w", suffix=".json") as file, tempfile.NamedTemporaryFile() as users:
                settings = {section: keys | own.get(section, {}) for section, keys in configuration(objects, role).items()}
                file.write(json.dumps(settings).replace("/etc/cafmq/console-users", users.name))
                file.flush()
                subprocess.run([PROGRAM, "config", "check", "--syntax-only", file.name], check=True, stdout=subprocess.DEVNULL)

    def test_the_console_takes_the_users_of_the_cluster_if_it_has_any(self) -> None:
        self.assertTrue(configuration(render(), "name-server")["console"]["clusterUsers"])
        without_users = render("authentication.enabled=false", "trustedNetwork=true")
        self.assertNotIn("clusterUsers", configuration(without_users, "name-server")["console"])

    def test_only_the_user_opens_the_cluster(self) -> None:
        for off in (["tls.enabled=false"], ["authentication.enabled=false"], ["tls.enabled=false", "authentication.enabled=false"]):
            with self.subTest(off):
                self.assertIn("trustedNetwork=true", template(*off).stderr)
        self.assertNotIn("trustedNetwork", json.dumps(render()))

    def test_the_console_takes_passwords_only_with_tls_and_the_probes_follow(self) -> None:
        listed = [f"{role}.settings.node.trustedAddresses=10.0.0.0/8" for role in ("nameServers", "brokers")]
        for scheme, objects in (("HTTPS", render()), ("HTTP", render("tls.enabled=false", *listed))):
            for name, role in (("name-server", "name-server"), ("broker-a", "broker")):
                console, container = configuration(objects, role)["console"], pod(objects, name)["spec"]["containers"][0]
                self.assertEqual(console.get("useTLS", False), scheme == "HTTPS")
                self.assertTrue(scheme == "HTTPS" or not {"usersFile", "clusterUsers"} & console.keys())
                for kind in ("startup", "liveness", "readiness"):
                    self.assertEqual(container[f"{kind}Probe"]["httpGet"]["scheme"], scheme)

    def test_prometheus_gets_the_token_that_the_nodes_read(self) -> None:
        objects = render("monitoring.podMonitor.enabled=true", "monitoring.secretName=scrape")
        endpoint, = objects["PodMonitor/cafmq"]["spec"]["podMetricsEndpoints"]
        self.assertEqual((endpoint["scheme"], endpoint["tlsConfig"]["serverName"]), ("https", "cafmq-node"))
        self.assertEqual(endpoint["authorization"]["credentials"], {"name": "scrape", "key": "metrics-token"})
        for name, role in (("name-server", "name-server"), ("broker-a", "broker")):
            self.assertEqual(configuration(objects, role)["console"]["metricsTokenFile"], "/etc/cafmq/metrics-token")
            sources = pod(objects, name)["spec"]["volumes"][-1]["projected"]["sources"]
            self.assertIn({"secret": {"name": "scrape", "optional": True}}, sources)

    def test_settings_override_defaults_and_restart_only_their_role(self) -> None:
        before, after = render(), render("brokers.settings.broker.aclEnable=false")
        self.assertEqual(configuration(after, "broker")["broker"], configuration(before, "broker")["broker"] | {"aclEnable": False})
        self.assertNotEqual(pod(before, "broker-a"), pod(after, "broker-a"))
        self.assertEqual(pod(before, "name-server"), pod(after, "name-server"))

    def test_monitoring_reaches_only_the_metrics_port(self) -> None:
        objects = render("monitoring.podMonitor.enabled=true", "monitoring.podMonitor.labels.release=prometheus",
                         "monitoring.annotations=true", "monitoring.namespaces={metrics}", "networkPolicy.clientNamespaces={shop}")
        self.assertEqual(objects["PodMonitor/cafmq"]["metadata"]["labels"]["release"], "prometheus")
        self.assertEqual(pod(objects, "broker-a")["metadata"]["annotations"]["prometheus.io/port"], "9880")
        ports = {rule["from"][0]["namespaceSelector"]["matchExpressions"][0]["values"][0]: {one["port"] for one in rule["ports"]}
                 for rule in objects["NetworkPolicy/cafmq"]["spec"]["ingress"][1:]}
        self.assertEqual(ports, {"metrics": {9880}, "shop": {9876, 8080, 10909, 10911}})

    def test_the_values_for_production_give_the_recommended_cluster(self) -> None:
        objects = render(f"--values={CHART}/values-production.yaml")
        self.assertFalse(configuration(objects, "broker")["broker"]["autoCreateTopicEnable"])
        self.assertTrue(configuration(objects, "name-server")["controller"]["balanceMasters"])
        container = pod(objects, "broker-a")["spec"]["containers"][0]
        self.assertIn(" --set broker.machineName=$NODE_NAME", container["args"][0])
        self.assertIn({"name": "NODE_NAME", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}, container["env"])
        for name in ("broker-a", "name-server"):
            self.assertEqual(objects[f"StatefulSet/cafmq-{name}"]["spec"]["replicas"], 3)
            rules = pod(objects, name)["spec"]["affinity"]["podAntiAffinity"]
            own = {"matchLabels": {"app.kubernetes.io/instance": f"cafmq-{name}"}}
            self.assertEqual(rules["requiredDuringSchedulingIgnoredDuringExecution"],
                             [{"topologyKey": "kubernetes.io/hostname", "labelSelector": own}])
            self.assertIn({"topologyKey": "topology.kubernetes.io/zone", "labelSelector": own},
                          [one["podAffinityTerm"] for one in rules["preferredDuringSchedulingIgnoredDuringExecution"]])

    def test_neither_the_defaults_nor_the_values_for_production_weaken_an_acknowledgement(self) -> None:
        for objects in (render(), render(f"--values={CHART}/values-production.yaml")):
            settings = configuration(objects, "broker")
            self.assertEqual(objects["StatefulSet/cafmq-broker-a"]["spec"]["replicas"], 3)
            self.assertEqual(configuration(objects, "name-server")["controller"]["initialReplicas"], 3)
            self.assertEqual(settings["broker"]["brokerRole"], "SYNC_MASTER")
            self.assertNotIn("minInSyncReplicas", settings["broker"])
            self.assertNotIn("flushDiskType", settings["store"])

    def test_too_few_replicas_for_a_send_are_refused(self) -> None:
        needed = "brokers.settings.broker.minInSyncReplicas"
        for values, problem in ((["brokers.replicas=1"], f"{needed}=1"), (["brokers.replicas=1", f"{needed}=0"], f"{needed}=1"),
                                ([f"{needed}=4"], "at least minInSyncReplicas, which is 4")):
            with self.subTest(values):
                self.assertIn(problem, template(*values).stderr)
        for replicas, values in ((1, [f"{needed}=1"]), (1, ["brokers.settings.broker.brokerRole=ASYNC_MASTER"]), (2, []),
                                 (3, [f"{needed}=3"]), (5, [])):
            objects = render(f"brokers.replicas={replicas}", *values)
            self.assertEqual(configuration(objects, "name-server")["controller"]["initialReplicas"], replicas)

    def test_a_value_that_the_user_wrote_stands(self) -> None:
        broker, store = {"brokerRole": "ASYNC_MASTER", "minInSyncReplicas": 1}, {"flushDiskType": "ASYNC_FLUSH"}
        for initial in (0, 1):
            objects = render(f"--set-json=brokers.settings={json.dumps({'broker': broker, 'store': store})}",
                             f"nameServers.settings.controller.initialReplicas={initial}")
            self.assertLessEqual(broker.items(), configuration(objects, "broker")["broker"].items())
            self.assertLessEqual(store.items(), configuration(objects, "broker")["store"].items())
            self.assertEqual(configuration(objects, "name-server")["controller"]["initialReplicas"], initial)

    def test_brokers_and_backups_get_what_a_bucket_needs(self) -> None:
        extra = {"env": [{"name": "AWS_REGION", "value": "a: #b"}], "envFrom": [{"secretRef": {"name": "keys"}}],
                 "volumes": [{"name": "nfs", "emptyDir": {}}], "volumeMounts": [{"name": "nfs", "mountPath": "/nfs"}],
                 "annotations": {"a/b": True}, "priorityClassName": "high"}
        objects = render(f"--set-json=brokers={json.dumps(extra)}", "serviceAccount.name=123a", "serviceAccount.create=true",
                         "serviceAccount.annotations.role=7", "service.type=LoadBalancer", "service.annotations.internal=true",
                         "backup.destination=/nfs/$(x)/", "backup.keep=3")
        job = objects["CronJob/cafmq-copy-broker-a"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        for spec in (pod(objects, "broker-a")["spec"], job):
            self.assertEqual((spec["serviceAccountName"], spec["priorityClassName"]), ("123a", "high"))
            self.assertIn(extra["volumes"][0], spec["volumes"])
            for key in ("env", "envFrom", "volumeMounts"):
                self.assertIn(extra[key][0], spec["containers"][0][key])
        self.assertEqual(job["containers"][0]["args"],
                         ["backup", "create", "/nfs/$$(x)/broker-a", "--store", "/var/lib/cafmq/store", "--keep", "3"])
        self.assertEqual(pod(objects, "broker-a")["metadata"]["annotations"]["a/b"], "true")
        self.assertEqual(objects["ServiceAccount/123a"]["metadata"]["annotations"], {"role": "7"})
        service = objects["Service/cafmq"]
        self.assertEqual((service["spec"]["type"], service["metadata"]["annotations"]), ("LoadBalancer", {"internal": "true"}))
        self.assertNotIn("envFrom", pod(objects, "name-server")["spec"]["containers"][0])

    def test_it_has_our_alert_rules_also_as_a_subchart(self) -> None:
        with tempfile.TemporaryDirectory() as parent:
            shutil.copytree(CHART, Path(parent, "charts/cafmq"))
            dependency = {"name": "cafmq", "version": "*", "condition": "cafmq.enabled"}
            chart = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
            Path(parent, "Chart.yaml").write_text(json.dumps(chart))
            Path(parent, "values.yaml").write_text("{global: {a: b}, cafmq: {enabled: true, monitoring: {rules: {enabled: true}}}}")
            text = subprocess.run(["helm", "template", "shop", parent], stdout=subprocess.PIPE, text=True, check=True).stdout
        rules = [one["spec"] for one in yaml.safe_load_all(text) if one and one["kind"] == "PrometheusRule"]
        self.assertEqual(rules, [yaml.safe_load((ROOT / "config/monitoring/alerts.yml").read_text())])

    def test_names_stay_text(self) -> None:
        for name in ("123", "no", "1e3"):
            objects = render(*(f"--set-string={key}={name}" for key in ("tls.secretName", "authentication.secretName", "image.name")))
            spec = pod(objects, "broker-a")["spec"]
            self.assertEqual([one["secret"]["secretName"] for one in spec["volumes"][:2]] + [spec["containers"][0]["image"]], [name] * 3)

    def test_each_password_reaches_the_broker_unchanged(self) -> None:
        objects = render()
        container = pod(objects, "broker-a")["spec"]["containers"][0]
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "broker.json").write_text(objects["ConfigMap/cafmq"]["data"]["broker.json"])
            Path(folder, "cafmq").write_text("#!/bin/sh\nexec cat\n")
            Path(folder, "cafmq").chmod(0o755)
            script = re.sub("/etc/cafmq(-admin)?", folder, container["args"][0])
            for password in ("plain", "\"'\"", "\\u0022\\", "a&b $(id) `id` * ?", "tab\tline\nend:ü"):
                Path(folder, "password").write_text(password, encoding="utf-8")
                variables = {"PATH": f"{folder}:/usr/bin:/bin", "POD_NAME": "a-0", "POD_IP": "192.0.2.1"}
                text = subprocess.run([*container["command"], script], env=variables, stdout=subprocess.PIPE, check=True).stdout
                self.assertEqual(json.loads(text)["broker"]["initAuthenticationUser"], f"admin:{password}")

    def test_wrong_values_are_refused(self) -> None:
        for value in ("nameServers.replicas=2", "brokers.replicas=0", "brokers.names={a,a}", "brokers.names={Broker_A}",
                      "brokers.names={name-server}", "tls.enable=false"):
            with self.subTest(value):
                self.assertIn("schema", template(value).stderr)
