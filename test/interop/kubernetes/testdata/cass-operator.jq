# Stands in for cass-operator: turns a CassandraDatacenter into its Services and a StatefulSet for each rack.
# As there, an init container writes /config, and Cassandra runs from a copy of it, out of the agent's sight.
# A resource in Kubernetes gets rolling updates, the management API and the operators' seeds, for cass-operator.py.
# With one from a file, Cassandra starts by itself, and the test replaces the pods.
(.metadata.uid != null) as $live |
.metadata as {name: $dc, $namespace} | .spec as $spec | "\($spec.clusterName)-\($dc)" as $name | {cluster: $spec.clusterName, datacenter: $name} as $labels |
"\($spec.clusterName)-seed-service" as $seeds | "\($name)-additional-seed-service" as $additional |

def service($name; $selector; $unready): {
  apiVersion: "v1", kind: "Service", metadata: {$name, $namespace},
  spec: {clusterIP: "None", $selector, publishNotReadyAddresses: $unready, ports: [{port: 9042}]}
};

def seed_provider:
  if $live then {class_name: "org.apache.cassandra.locator.K8SeedProvider", parameters: [{seeds: "\($seeds),\($additional)"}]}
  else {class_name: "org.apache.cassandra.locator.SimpleSeedProvider", parameters: [{seeds: "$(POD_IP),\($name)-service"}]} end;

def cassandra_yaml: {
  cluster_name: $spec.clusterName, listen_address: "$(POD_IP)", rpc_address: "0.0.0.0", broadcast_rpc_address: "$(POD_IP)",
  partitioner: "org.apache.cassandra.dht.Murmur3Partitioner", endpoint_snitch: "GossipingPropertyFileSnitch",
  commitlog_sync: "periodic", commitlog_sync_period: "10s", seed_provider: [seed_provider]
} + $spec.config["cassandra-yaml"] | to_entries | map("\(.key): \(.value | tojson)") | join("\n");

def cassandra_env: ["-XX:CompileCommandFile=/dev/null"] + $spec.config["cassandra-env-sh"]["additional-jvm-opts"]
  | map("JVM_OPTS=\"$JVM_OPTS \(.)\"") | join("\n");

def config_init($rack): {
  name: "server-config-init",
  image: $spec.serverImage,
  env: [{name: "POD_IP", valueFrom: {fieldRef: {fieldPath: "status.podIP"}}}, {name: "YAML", value: cassandra_yaml},
    {name: "SCRIPT", value: cassandra_env}],
  workingDir: "/config",
  command: ["sh", "-ec",
    "printenv YAML > cassandra.yaml; printenv SCRIPT > cassandra-env.sh; printf 'dc=\($dc)\nrack=\($rack)\n' > cassandra-rackdc.properties"],
  volumeMounts: [{name: "server-config", mountPath: "/config"}]
};

def await_start: if $live then "trap exit TERM; until [ -e /config/started ]; do sleep 1; done; " else "" end;

def cassandra: {
  name: "cassandra",
  image: $spec.serverImage,
  env: [{name: "MAX_HEAP_SIZE", value: "512m"}, {name: "CASSANDRA_LOG_DIR", value: "/var/log/cassandra"}],
  command: ["sh", "-ec",
    await_start + "cp /config/* /tmp; . /tmp/cassandra-env.sh; exec cassandra -f $JVM_OPTS \"$@\" >> $CASSANDRA_LOG_DIR/system.log 2>&1",
    "sh", "-Dcassandra.config=file:///tmp/cassandra.yaml",
    "-Dcassandra-rackdc.properties=file:///tmp/cassandra-rackdc.properties", "-Dcassandra.ring_delay_ms=5000",
    "-Djava.net.preferIPv4Stack=true", "-Dchronicle.analytics.disable=true"],
  # Port 9042 listens. A connection would count as a client.
  readinessProbe: {exec: {command: ["grep", "-q", ":2352 00000000:0000 0A", "/proc/net/tcp"]}, periodSeconds: 3, timeoutSeconds: 20},
  volumeMounts: [{name: "server-config", mountPath: "/config"}, {name: "server-data", mountPath: "/var/lib/cassandra"},
    {name: "server-logs", mountPath: "/var/log/cassandra"}]
};

def with_management_api: {
  name: "management-api", image: "localhost/test/management-api:1", volumeMounts: [{name: "server-config", mountPath: "/config"}]
} as $container
  | if $spec.managementApiAuth.manual then
      .containers += [$container | .env = [{name: "CERTIFICATES", value: "/tls"}] | .volumeMounts += [{name: "management-api", mountPath: "/tls"}]]
      | .volumes += [{name: "management-api", secret: {secretName: $spec.managementApiAuth.manual.serverSecretName}}]
    else .containers += [$container] end;

def pod($rack): $spec.podTemplateSpec.spec
  | .serviceAccountName = $spec.serviceAccountName
  | .securityContext = {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
  | .terminationGracePeriodSeconds = 120
  | .initContainers[0] += config_init($rack)
  | .containers[0] += cassandra
  | .volumes += [{name: "server-config", emptyDir: {}}, {name: "server-logs", emptyDir: {}}]
  | if $live then with_management_api else . end;

# The first racks get the pods that remain.
def replicas($index): ($spec.racks | length) as $count | if $spec.stopped then 0 else ($spec.size + $count - 1 - $index) / $count | floor end;

def stateful_set($index): $spec.racks[$index].name as $rack | ($labels + {$rack}) as $labels | {
  apiVersion: "apps/v1", kind: "StatefulSet", metadata: {name: "\($name)-\($rack)-sts", $namespace, $labels},
  spec: {
    replicas: replicas($index), serviceName: "\($name)-all-pods-service", selector: {matchLabels: $labels},
    podManagementPolicy: (if $live then "Parallel" else "OrderedReady" end),
    updateStrategy: {type: (if $live then "RollingUpdate" else "OnDelete" end)}, minReadySeconds: ($spec.minReadySeconds // 0),
    template: {metadata: {$labels}, spec: pod($rack)},
    volumeClaimTemplates: [{metadata: {name: "server-data"}, spec: {accessModes: ["ReadWriteOnce"], resources: {requests: {storage: "1Gi"}}}}]
  }
};

service("\($name)-service"; $labels; false), service("\($name)-all-pods-service"; $labels; true),
service($seeds; {cluster: $spec.clusterName, seed: "true"}; true), service($additional; null; true),
stateful_set($spec.racks | keys[])
