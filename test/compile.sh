#!/usr/bin/env bash
# Builds programs and shows the progress: compile.sh [--cassandra] FOLDER PACKAGE...
# With --cassandra it fetches Cassandra meanwhile. GO_LDFLAGS has the linker's flags.
set -euo pipefail
cd "$(dirname "$0")/.."
. test/compilers.env

say() { printf '%3d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# progress counts the modules and packages that Go names, and passes on all other lines. It reports every ten seconds.
progress() {
  local line part='' modules=0 compiled=0 total=0 next=$((SECONDS + 10))
  while true; do
    if IFS= read -r -t 1 line; then
      line=$part$line part=''
      case $line in
      'go: downloading '*) modules=$((modules + 1)) ;;
      'to compile: '*) total=${line##* } ;;
      'Cassandra: '*) say "${line#* }" ;;
      *[[:space:]]*) echo "$line" >&2 ;;
      *) compiled=$((compiled + 1)) ;;
      esac
    elif (($? > 128)); then # timed out, perhaps within a line
      part+=$line
    else
      return 0
    fi

    ((SECONDS >= next)) || continue
    next=$((SECONDS + 10))
    if ((total == 0)); then
      say "reading the sources; $modules Go modules downloaded"
    elif ((compiled < total)); then
      say "compiling package $compiled of $total"
    else
      say "finishing"
    fi
  done
}

build() { # FOLDER PACKAGE...
  local stale
  # Go downloads as many modules at once as it has processors.
  stale=$(GOMAXPROCS=16 go list -deps -f '{{if .Stale}}{{.ImportPath}}{{end}}' "${@:2}" | wc -l)
  echo "to compile: $stale"

  if $cassandra; then
    go build -v -ldflags '-s -w' -o build/tools/ ./test/harness/ring/prepare
    build/tools/prepare > >(sed -u 's/^/Cassandra: /') &
    fetching=$!
    trap 'kill "$fetching" 2>/dev/null || true' EXIT
  fi

  go build -v -ldflags "${GO_LDFLAGS:-}" -o "$1/" "${@:2}"

  if $cassandra; then
    wait "$fetching"
    trap - EXIT
  fi
}

cassandra=false
if [ "$1" = --cassandra ]; then
  cassandra=true
  shift
fi

if $cassandra; then test/setup.sh run; fi
names=("${@:2}")
say "building ${names[*]##*/}; the first build takes minutes"

build "$@" 2>&1 | progress
say "built into $1"
