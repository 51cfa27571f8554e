# Stands in for cass-operator: turns a CassandraDatacenter into its Services and the StatefulSet of one rack.
# As there, an init container writes /config, and Cassandra runs from a copy of it, out of the agent's sight.
# A resource in Kubernetes gets rolling updates and the management API's port. With one from a file, the test replaces the pods.
(.metadata.uid != null) as $live |
.metadata as {name: $dc, $namespace} | .spec as $spec | "\($spec.clusterName)-\($dc)" as $name | {datacenter: $name} as $labels |

def service($suffix; $unready): {
  apiVersion: "v1", kind: "Service", metadata: {name: "\($name)-\($suffix)", $namespace},
  spec: {clusterIP: "None", selector: $labels, publishNotReadyAddresses: $unready, ports: [{port: 9042}]}
};

def cassandra_yaml: {
  cluster_name: $spec.clusterName, listen_address: "$(POD_IP)", rpc_address: "0.0.0.0", broadcast_rpc_address: "$(POD_IP)",
  partitioner: "org.apache.cassandra.dht.Murmur3Partitioner", endpoint_snitch: "GossipingPropertyFileSnitch",
  commitlog_sync: "periodic", commitlog_sync_period: "10s",
  seed_provider: [{class_name: "org.apache.cassandra.locator.SimpleSeedProvider",
    parameters: [{seeds: "$(POD_IP),\($name)-service"}]}]
} + $spec.config["cassandra-yaml"] | to_entries | map("\(.key): \(.value | tojson)") | join("\n");

def cassandra_env: ["-XX:CompileCommandFile=/dev/null"] + $spec.config["cassandra-env-sh"]["additional-jvm-opts"]
  | map("JVM_OPTS=\"$JVM_OPTS \(.)\"") | join("\n");

def config_init: {
  name: "server-config-init",
  image: $spec.serverImage,
  env: [{name: "POD_IP", valueFrom: {fieldRef: {fieldPath: "status.podIP"}}}, {name: "YAML", value: cassandra_yaml},
    {name: "SCRIPT", value: cassandra_env}],
  workingDir: "/config",
  command: ["sh", "-ec",
    "printenv YAML > cassandra.yaml; printenv SCRIPT > cassandra-env.sh; printf 'dc=\($dc)\nrack=r1\n' > cassandra-rackdc.properties"],
  volumeMounts: [{name: "server-config", mountPath: "/config"}]
};

def cassandra: {
  name: "cassandra",
  image: $spec.serverImage,
  env: [{name: "MAX_HEAP_SIZE", value: "512m"}, {name: "CASSANDRA_LOG_DIR", value: "/var/log/cassandra"}],
  command: ["sh", "-ec",
    "cp /config/* /tmp; . /tmp/cassandra-env.sh; exec cassandra -f $JVM_OPTS \"$@\" >> $CASSANDRA_LOG_DIR/system.log 2>&1",
    "sh", "-Dcassandra.config=file:///tmp/cassandra.yaml",
    "-Dcassandra-rackdc.properties=file:///tmp/cassandra-rackdc.properties", "-Dcassandra.ring_delay_ms=5000",
    "-Djava.net.preferIPv4Stack=true", "-Dchronicle.analytics.disable=true"],
  # Port 9042 listens. A connection would count as a client.
  readinessProbe: {exec: {command: ["grep", "-q", ":2352 00000000:0000 0A", "/proc/net/tcp"]}, periodSeconds: 3, timeoutSeconds: 20},
  volumeMounts: [{name: "server-config", mountPath: "/config"}, {name: "server-data", mountPath: "/var/lib/cassandra"},
    {name: "server-logs", mountPath: "/var/log/cassandra"}]
};

def with_management_api: {name: "management-api", image: "localhost/test/management-api:1"} as $container
  | if $spec.managementApiAuth.manual then
      .containers += [$container + {env: [{name: "CERTIFICATES", value: "/tls"}], volumeMounts: [{name: "management-api", mountPath: "/tls"}]}]
      | .volumes += [{name: "management-api", secret: {secretName: $spec.managementApiAuth.manual.serverSecretName}}]
    else .containers += [$container] end;

def pod: $spec.podTemplateSpec.spec
  | .serviceAccountName = $spec.serviceAccountName
  | .securityContext = {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
  | .terminationGracePeriodSeconds = 120
  | .initContainers[0] += config_init
  | .containers[0] += cassandra
  | .volumes += [{name: "server-config", emptyDir: {}}, {name: "server-logs", emptyDir: {}}]
  | if $live then with_management_api else . end;

service("service"; false), service("all-pods-service"; true), {
  apiVersion: "apps/v1", kind: "StatefulSet", metadata: {name: "\($name)-r1-sts", $namespace},
  spec: {
    replicas: (if $spec.stopped then 0 else $spec.size end), serviceName: "\($name)-all-pods-service", selector: {matchLabels: $labels},
    updateStrategy: {type: (if $live then "RollingUpdate" else "OnDelete" end)}, minReadySeconds: ($spec.minReadySeconds // 0),
    template: {metadata: {$labels}, spec: pod},
    volumeClaimTemplates: [{metadata: {name: "server-data"}, spec: {accessModes: ["ReadWriteOnce"], resources: {requests: {storage: "1Gi"}}}}]
  }
}
