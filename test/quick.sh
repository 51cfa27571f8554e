#!/usr/bin/env bash
# Runs the tests of `make test`, and ends with one line of totals: quick.sh TRIAL PACKAGE...
# TRIAL is the test in e2e/firstday that needs a real Cassandra. It mostly waits, so it runs beside the packages.
set -euo pipefail
cd "$(dirname "$0")/.."
log=build/test.log trial=$1
shift

echo "testing $# packages, and the README's trial on a real Cassandra"
go run ./test/harness/ring/prepare

raft='/controller/platform/consensus$'
mapfile -t agent < <(printf '%s\n' "$@" | grep /csm/agent/)
mapfile -t others < <(printf '%s\n' "$@" | grep -v -e /csm/agent/ -e "$raft")

# in_process NICENESS PACKAGE... Without the build tag, tests need only Go. They run with all threads, and collect their garbage.
in_process() {
  . test/compilers.env
  nice -n "$1" go test -tags= -vet=off -short -timeout 15m -p 3 -exec 'env -u GOMAXPROCS -u GOMEMLIMIT GOGC=400' "${@:2}"
}

# The agent looks for Cassandra among the host's processes, so its tests must not meet the trial's.
trial_then_agent() {
  local status=0
  go test -vet=off -count=1 -timeout 15m -run "^$trial\$" ./test/e2e/firstday || status=$?
  in_process 0 "${agent[@]}" && return $status
}

# Raft and the agent wait on real timers, so the other packages yield the processor to them.
# A pipeline, because Ctrl-C would not reach a job in the background.
status=0
{
  trial_then_agent >&3 | in_process 0 "$(printf '%s\n' "$@" | grep "$raft")" >&3 | in_process 10 "${others[@]}"
} 3>&1 | tee "$log" || status=$?

passed=$(grep -c '^ok ' "$log" || true)
printf '%d of %d packages passed in %d:%02d\n' "$passed" $(($# + 1)) $((SECONDS / 60)) $((SECONDS % 60))
exit $status
