#!/usr/bin/env bash
# Runs golangci-lint in each Go module but deploy/kms, on the packages that have changed since the commit in .golangci.yml.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD

since=$(sed -n 's/^ *new-from-rev: //p' .golangci.yml)
if ! git cat-file -e "$since^{commit}" 2>/dev/null; then
  echo "the commit $since is not in this clone: run git fetch --unshallow" >&2
  exit 1
fi

# Without a limit, git finds every moved file, whose lines are not new.
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=0

tool=$(test/tool.sh github.com/golangci/golangci-lint/v2/cmd/golangci-lint 2.16.0)
changed=$({ git diff --name-only "$since" -- '*.go' && git ls-files --others --exclude-standard '*.go'; } |
  sed "s#^#$root/#; s#/[^/]*\$##" | sort -u)

status=0
for file in $(git ls-files go.mod '*/go.mod' ':!deploy/kms'); do
  cd "$root/$(dirname "$file")"
  grep -qF "$PWD" <<<"$changed" || continue

  all=$(go list -e -find -f '{{.Dir}}' ./...)
  mapfile -t packages < <(grep -xF "$changed" <<<"$all")
  ((${#packages[@]} == 0)) || "$tool" run --config "$root/.golangci.yml" "${packages[@]}" || status=1
done
exit $status
