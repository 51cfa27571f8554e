#!/usr/bin/env bash
# Installs a tool that is written in Go into build/tools, and prints its path: tool.sh PACKAGE VERSION
set -euo pipefail
cd "$(dirname "$0")/.."
package=$1 version=$2
name=${package##*/}
folder=$PWD/build/tools/$name-$version

# conda-forge's build saves minutes of compiling.
if [ ! -x "$folder/bin/$name" ]; then
  { command -v micromamba >/dev/null && micromamba create -q -y -p "$folder" -c conda-forge --no-deps "$name=$version"; } ||
    GOBIN=$folder/bin go install "$package@v$version"
fi >&2

echo "$folder/bin/$name"
