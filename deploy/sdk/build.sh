#!/usr/bin/env bash
# Generates, checks and packs one SDK in a copy of its folder: build.sh python|java|typescript FOLDER
set -euo pipefail

language=${1:?usage: build.sh python|java|typescript FOLDER}
out=$(realpath -m "${2:?name the folder that receives the SDK}")/$language
cd "$(dirname "$0")/../.."
root=$PWD
case $language in python | java | typescript) ;; *) echo "there is no SDK to build for $language" >&2; exit 2 ;; esac

rm -rf "$out"
mkdir -p "$out"
cp -R "deploy/sdk/$language/." LICENSE "$out"
go run ./deploy/sdk/generate -simplified "$out/openapi.json"
cd "$out"

case $language in
python)
  tools=$root/build/tools/sdk-python
  # An environment keeps the Python that created it, so another Python needs a new one.
  wanted=$(python3 --version && cat build-requirements.txt)
  if ! cmp -s - "$tools/installed.txt" <<<"$wanted"; then
    python3 -m venv --clear "$tools"
    "$tools/bin/pip" install -q --disable-pip-version-check --no-compile -r build-requirements.txt
    echo "$wanted" >"$tools/installed.txt"
  fi
  # Without --fail-on-warning, the generator leaves out what it cannot express and still succeeds.
  "$tools/bin/openapi-python-client" generate --path openapi.json --config generator.yaml --meta none \
    --output-path csm_sdk/generated --fail-on-warning
  "$tools/bin/python" write_groups.py
  "$tools/bin/mypy" --strict --follow-imports=silent csm_sdk/*.py csm_sdk/generated/groups.py examples write_groups.py
  "$tools/bin/pip" wheel -q --disable-pip-version-check --no-deps --wheel-dir dist .
  ;;
java)
  mvn -B -q package
  ;;
typescript)
  npm ci
  npm pack --silent
  ;;
esac
