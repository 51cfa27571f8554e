#!/usr/bin/env bash
# Runs the tests of `make test`, and ends with one line of totals: quick.sh TRIAL PACKAGE...
# TRIAL is the test in e2e/firstday that needs a real Cassandra. It mostly waits, so it runs beside the packages.
set -euo pipefail
cd "$(dirname "$0")/.."
log=build/test.log trial=$1
shift

echo "testing $# packages, and the README's trial on a real Cassandra"
go run ./test/harness/ring/prepare

# These packages wait on real timers. They run beside the others, which yield the processor to them and to the trial.
on_timers='/(agent/agenttest|controller/platform/consensus)$'
mapfile -t waiting < <(printf '%s\n' "$@" | grep -E "$on_timers")
mapfile -t computing < <(printf '%s\n' "$@" | grep -vE "$on_timers")

# in_process NICENESS PACKAGE... Without the build tag, tests need only Go. They run with all threads, and collect their garbage.
in_process() {
  . test/compilers.env
  nice -n "$1" go test -tags= -vet=off -short -timeout 15m -p 3 -exec 'env -u GOMAXPROCS -u GOMEMLIMIT GOGC=400' "${@:2}"
}

# A pipeline, because Ctrl-C would not reach a job in the background.
status=0
{
  go test -vet=off -count=1 -timeout 15m -run "^$trial\$" ./test/e2e/firstday >&3 | in_process 0 "${waiting[@]}" >&3 |
    in_process 10 "${computing[@]}"
} 3>&1 | tee "$log" || status=$?

passed=$(grep -c '^ok ' "$log" || true)
printf '%d of %d packages passed in %d:%02d\n' "$passed" $(($# + 1)) $((SECONDS / 60)) $((SECONDS % 60))
exit $status
