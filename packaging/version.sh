#!/usr/bin/env bash
# The version of packages, from git: v1.2.3 is 1.2.3; v1.2.3-rc1 is 1.2.3~rc1, which sorts before it; what comes after a
# tag is 1.2.3+5.gabc. Without a tag: packaging/VERSION and the number of commits, 1.0.0~12.gabc.
set -euo pipefail
cd "$(dirname "$0")/.."
tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*' 2>/dev/null || true)
commit=$(git rev-parse --short=8 HEAD)
if [ -z "$tag" ]; then
  echo "$(cat packaging/VERSION)~$(git rev-list --count HEAD).g$commit"
  exit
fi
base=${tag#v}
after=$(git rev-list --count "$tag..HEAD")
[ "$after" = 0 ] && echo "${base/-/\~}" || echo "${base/-/\~}+$after.g$commit"
