# Stands in for cass-operator's controller: keeps the objects of each CassandraDatacenter. The tests create its superuser.
set -euo pipefail
files=$(dirname "$0")

kubectl apply -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: cassandradatacenters.cassandra.datastax.com}
spec:
  group: cassandra.datastax.com
  scope: Namespaced
  names: {kind: CassandraDatacenter, plural: cassandradatacenters}
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources: {status: {}}
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
END

while sleep 2; do
  kubectl get cassandradatacenters --all-namespaces --watch --output-watch-events -o json |
    jq -c --unbuffered 'select(.type != "DELETED").object' |
    while read -r resource; do jq -f "$files/cass-operator.jq" <<<"$resource" | kubectl apply -f - || true; done || true
done
