"""Stands in for cass-operator's controller, and keeps the rules that a procedure must survive:

- It updates the template of one rack at a time, and then rests for 20 seconds.
- It updates none while a pod is not ready or not available, except those of forceUpgradeRacks.
- It scales racks before it updates them.
- It starts Cassandra through the management API, which it dials as the resource says, whatever the pod has.
- Only ready pods are seeds, or else the first one that starts.
- It sets observedGeneration and the conditions only when all racks are done.

It never forces a rack by itself. The tests create its superuser, and decommission nodes.
While a resource has the annotation "fail-starts", Cassandra starts in none of its pods.
"""

import functools
import hashlib
import json
import pathlib
import ssl
import subprocess
import tempfile
import time
import urllib.request
from base64 import b64decode

FILES = pathlib.Path(__file__).parent
API = "https://10.244.0.1:6443"
TLS = ssl.create_default_context(cafile="api.crt")
TOKEN = pathlib.Path("token").read_text().strip()
DATACENTERS = "/apis/cassandra.datastax.com/v1beta1"
REST_SECONDS = 20
MAX_SEEDS = 3
# The name of a new seed must resolve before its Cassandra starts.
DNS_SECONDS = 5


def call(path, method="GET", body=None, kind="merge-patch+json"):
    headers = {"Authorization": "Bearer " + TOKEN, "Content-Type": "application/" + kind}
    request = urllib.request.Request(API + path, body and json.dumps(body).encode(), headers, method=method)
    with urllib.request.urlopen(request, context=TLS, timeout=30) as response:
        return json.load(response)


def path_of(prefix, plural, item):
    return f"{prefix}/namespaces/{item['metadata']['namespace']}/{plural}/{item['metadata']['name']}"


def apply(prefix, plural, item):
    call(path_of(prefix, plural, item) + "?fieldManager=cass-operator&force=true", "PATCH", item, "apply-patch+yaml")


@functools.lru_cache
def render(resource):
    """Creates the Services of a resource, and returns the StatefulSets that its racks should have."""
    jq = subprocess.run(["jq", "-c", "-f", FILES / "cass-operator.jq"], input=resource, text=True, stdout=subprocess.PIPE, check=True)
    racks = []
    for item in map(json.loads, jq.stdout.splitlines()):
        if item["kind"] == "Service":
            apply("/api/v1", "services", item)
            continue

        template = json.dumps([item["spec"]["template"], item["spec"]["minReadySeconds"]])
        item["metadata"]["annotations"] = {"template": hashlib.sha256(template.encode()).hexdigest()}
        racks.append(item)
    return racks


def label_of(item, key):
    return item["metadata"].get("labels", {}).get(key)


def set_label(pod, key, value):
    if label_of(pod, key) != value:
        call(path_of("/api/v1", "pods", pod), "PATCH", {"metadata": {"labels": {key: value}}})


def is_ready(pod):
    has_condition = any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))
    return has_condition and "deletionTimestamp" not in pod["metadata"]


def is_settled(rack):
    counts = {rack["status"].get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")}
    return counts == {rack["spec"]["replicas"]}


def is_outdated(rack, wanted):
    return rack["metadata"]["annotations"]["template"] != wanted["metadata"]["annotations"]["template"]


def write_rack(wanted, replicas):
    apply("/apis/apps/v1", "statefulsets", wanted | {"spec": wanted["spec"] | {"replicas": replicas}})


class Datacenter:
    """One pass over a CassandraDatacenter."""

    def __init__(self, resource):
        self.resource, self.meta, self.spec = resource, resource["metadata"], resource["spec"]
        self.conditions = {c["type"]: c["status"] for c in resource.get("status", {}).get("conditions", [])}

    def log(self, text):
        print(time.strftime("%T"), self.meta["name"], text, flush=True)

    def list_own(self, prefix, plural):
        selector = f"datacenter={self.spec['clusterName']}-{self.meta['name']}"
        return call(f"{prefix}/namespaces/{self.meta['namespace']}/{plural}?labelSelector={selector}")["items"]

    def report(self, conditions, **fields):
        fields["conditions"] = [{"type": key, "status": value} for key, value in (self.conditions | conditions).items()]
        status = self.resource.get("status", {})
        if status | fields != status:
            call(path_of(DATACENTERS, "cassandradatacenters", self.resource) + "/status", "PATCH", {"status": fields})

    def reconcile(self):
        if time.time() < self.resource.get("status", {}).get("restsUntil", 0):
            return

        identity = {key: self.meta[key] for key in ("name", "namespace", "uid")}
        desired = render(json.dumps({"metadata": identity, "spec": self.spec}))
        if self.spec["size"] < len(desired):
            raise ValueError("there are fewer pods than racks")

        present = {rack["metadata"]["name"]: rack for rack in self.list_own("/apis/apps/v1", "statefulsets")}
        racks = [(present.get(wanted["metadata"]["name"]), wanted) for wanted in desired]
        for step in (self.create_racks, self.force_racks, self.scale_racks, self.start_pods, self.update_racks):
            if step(racks):
                return

        ready = "False" if self.spec.get("stopped") else "True"
        self.report({"Ready": ready, "Updating": "False"}, observedGeneration=self.meta["generation"])

    # Each step returns True if the later ones must wait.

    def create_racks(self, racks):
        for rack, wanted in racks:
            if rack is None:
                write_rack(wanted, 0)
        return any(rack is None or rack["status"].get("observedGeneration") != rack["metadata"]["generation"] for rack, _ in racks)

    def force_racks(self, racks):
        for rack, wanted in racks:
            if label_of(wanted, "rack") in self.spec.get("forceUpgradeRacks", []) and is_outdated(rack, wanted):
                self.update(rack, wanted, 0)
                return True
        return False

    def scale_racks(self, racks):
        changed = [wanted for rack, wanted in racks if rack["spec"]["replicas"] != wanted["spec"]["replicas"]]
        for wanted in changed:
            call(path_of("/apis/apps/v1", "statefulsets", wanted), "PATCH", {"spec": {"replicas": wanted["spec"]["replicas"]}})
        return bool(changed)

    def start_pods(self, _):
        if self.spec.get("stopped"):
            return False

        pods = self.list_own("/api/v1", "pods")
        ready, waiting = [p for p in pods if is_ready(p)], [p for p in pods if not is_ready(p)]
        for pod in ready[:MAX_SEEDS]:
            set_label(pod, "seed", "true")

        is_starting = any(label_of(pod, "started") for pod in waiting)
        if waiting and not is_starting:
            self.start(waiting[0], is_first=not ready)
        return len(ready) != self.spec["size"] or bool(waiting)

    def update_racks(self, racks):
        for rack, wanted in racks:
            if not is_settled(rack):
                return True
            if is_outdated(rack, wanted):
                self.update(rack, wanted, REST_SECONDS)
                return True
        return False

    def update(self, rack, wanted, rest):
        self.log("updates the rack " + label_of(wanted, "rack"))
        self.report({"Updating": "True"}, restsUntil=time.time() + rest)
        write_rack(wanted, rack["spec"]["replicas"])

    def start(self, pod, is_first):
        is_listening = any(c["name"] == "management-api" and c["ready"] for c in pod["status"].get("containerStatuses", []))
        if not is_listening or "deletionTimestamp" in pod["metadata"] or "fail-starts" in self.meta.get("annotations", {}):
            return

        if is_first:
            set_label(pod, "seed", "true")
            time.sleep(DNS_SECONDS)

        tls = self.management_tls()
        url = f"{'https' if tls else 'http'}://{pod['status']['podIP']}:8080/api/v0/lifecycle/start"
        urllib.request.urlopen(url, b"", timeout=10, context=tls).close()
        set_label(pod, "started", "true")
        self.log("has started " + pod["metadata"]["name"])

    def management_tls(self):
        manual = self.spec.get("managementApiAuth", {}).get("manual")
        if not manual:
            return None

        data = call(f"/api/v1/namespaces/{self.meta['namespace']}/secrets/{manual['clientSecretName']}")["data"]
        tls = ssl.create_default_context(cadata=b64decode(data["ca.crt"]).decode())
        tls.check_hostname = False
        with tempfile.NamedTemporaryFile() as pair:
            pair.write(b64decode(data["tls.key"]) + b64decode(data["tls.crt"]))
            pair.flush()
            tls.load_cert_chain(pair.name)
        return tls


def serve():
    subprocess.run(["kubectl", "apply", "-f", FILES / "cassandradatacenters.yaml"], check=True)
    while True:
        time.sleep(2)
        try:
            resources = call(DATACENTERS + "/cassandradatacenters")["items"]
        except OSError as error:  # a test restarts the API server
            print("failed to list the resources:", error, flush=True)
            continue

        for datacenter in map(Datacenter, resources):
            try:
                datacenter.reconcile()
            except Exception as error:  # a controller retries whatever fails
                datacenter.log(f"will retry: {error!r}")


serve()
