#!/bin/sh
# Fails if dist/, which the controller embeds, is not what the sources build.
set -eu
cd "$(dirname "$0")/.."
fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
npx vite build --logLevel warn --outDir "$fresh" --emptyOutDir
diff -rq dist "$fresh" || {
	echo "controller/web/dist is out of date: run 'make web' and commit the result" >&2
	exit 1
}
