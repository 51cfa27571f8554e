# Functions of the steps. They act on the ring that these variables name.
set -eEuo pipefail
namespace=cassandra
export CSM_CLUSTER=prod
wait=(--wait --timeout 15m)

# eventually COMMAND... repeats a command until it succeeds.
eventually() {
  local end=$((SECONDS + 600)) output
  echo "waiting for: $*"
  until output=$("$@" 2>&1); do
    [ $SECONDS -lt $end ] || { echo "$output"; kubectl get pods --all-namespaces; return 1; }
    sleep 3
  done
}

# prints TEXT COMMAND... succeeds if the command does, and prints the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]] || { echo "no '$1' in: $output"; return 1; }
}

# confirmed ARGUMENT... runs csm with the hash of its plan.
confirmed() {
  local hash
  hash=$(csm "$@" --reason test --dry-run 2>&1 | grep -oP -- '--plan \K\w+' | tail -1) && csm "$@" --reason test --plan "$hash"
}

# start_rotation TARGET [OPTION...] starts a rotation; TARGET is --to=CA or --system.
start_rotation() { csm rotation start "$@" --reason test --plan "$(csm rotation plan "$1" -o json | jq -r .hash)"; }

# in_phase PHASE [--system] succeeds if the newest rotation is in that phase.
in_phase() { csm rotation explain "${@:2}" -o json | jq -e --arg want "$1" '., .phase == $want'; }

# apply_ring [FILTER] merges the earlier patch into the datacenter, changes it with jq, and writes the objects of one rack.
apply_ring() {
  kubectl patch --local -f testdata/dc1.yaml --type merge --patch-file testdata/earlier-patch.yaml -o json |
    jq '.spec.racks |= .[:1]' | jq "${@:-.}" | jq -f testdata/cass-operator.jq | kubectl apply -f -
}

# The functions below take the number of a pod.
pod() { echo "$CSM_CLUSTER-dc1-r1-sts-$1"; }
address() { kubectl -n $namespace get pod "$(pod "$1")" -o 'jsonpath={.status.podIP}'; }
agent() { kubectl -n $namespace exec "$(pod "$1")" -c csm-agent -- csm-agent "${@:2}"; }
agent_log() { kubectl -n $namespace logs "$(pod "$1")" -c csm-agent; }
node_has() { csm node get "$CSM_CLUSTER/$(pod "$1")" -o json | jq -e "$2"; }
await_ready() { eventually kubectl -n $namespace wait --for=condition=Ready "pod/$(pod "$1")"; }
replace() { kubectl -n $namespace delete pod "$(pod "$1")"; await_ready "$1"; }

# serves POD ROOT [OPTION...] verifies the certificate of the CQL port.
serves() { timeout 60 openssl s_client -brief -connect "$(address "$1"):9042" -CAfile "$2.pem" -verify_return_error "${@:3}" </dev/null; }

# await_proven POD ROOT waits until the pod serves a certificate for its own address, and CSM has proved it.
await_proven() {
  eventually serves "$1" "$2" -verify_ip "$(address "$1")"
  eventually node_has "$1" '[.stores[].state] == ["proven"]'
}
