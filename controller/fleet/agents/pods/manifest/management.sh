# It stops the data centres, applies a patch for their management API, and starts them. That is an outage. You can run it again.
#   sh management-api.sh         closes the management API
#   sh management-api.sh undo    opens it again
#
# cass-operator changes one rack at a time, and none while a pod is down. But it dials all pods with the new setting at once,
# and cannot start those that lack it. So every rack must have the patch before any pod starts.
set -eu
folder=$(dirname "$0")

case "${1:-}" in
"") patch=$folder/management-api.yaml secret=SECRET ;;
undo) patch=$folder/undo-management-api.yaml secret= ;;
*) echo "usage: sh $0 [undo]" >&2; exit 2 ;;
esac

FUNCTIONS
# check NAME KUBECTL... fails while nothing has changed, if a data centre or its Secret is missing.
check() {
  name=$1; shift
  "$@" get cassandradatacenter "$name" -o name
  [ -z "$secret" ] || "$@" get secret "$secret" -o name
}

# await FIELD VALUE NAME KUBECTL... waits until a data centre has a value, and cass-operator has finished with all its racks.
await() {
  field=$1 value=$2 name=$3; shift 3
  end=$(($(date +%s) + 3600))
  while [ "$(date +%s)" -lt "$end" ]; do
    seen=$("$@" get cassandradatacenter "$name" --request-timeout 30s \
      -o "jsonpath={.metadata.generation}/{.status.observedGeneration}/{$field}") || seen=
    generation=${seen%%/*}
    [ "${seen%false}" != "$generation/$generation/$value" ] || return 0
    sleep 5
  done
  echo "cass-operator has not finished with $name within an hour; read its log, and run this script again" >&2
  return 1
}

each_datacenter check
patch_resource --type merge --patch-file "$patch" --dry-run=server >/dev/null

echo "stopping all pods"
set_stopped true
each_datacenter await .spec.stopped true

echo "all pods are stopped; applying $patch"
patch_resource --type merge --patch-file "$patch"
each_datacenter await .spec.managementApiAuth.manual.serverSecretName "$secret"

echo "every rack has the patch; starting the pods"
set_stopped false
each_datacenter await .spec.stopped ""

echo "all pods are ready; add $patch to your manifest"
