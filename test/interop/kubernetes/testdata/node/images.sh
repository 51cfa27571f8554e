# Builds the images of the test and saves them: images.sh PROGRAMS CASSANDRA-IMAGE ARCHIVE
set -euo pipefail
programs=$1 cassandra=$2 archive=$3
context=$(mktemp -d)
trap 'rm -r "$context"' EXIT

IMAGE_PREFIX=localhost/csm/ VERSION=dev deploy/images/build.sh "$(go env GOHOSTARCH)" "$programs" csm csm-controller csm-agent
if [ -x "$programs/csm-operator" ]; then
  cp "$programs/csm-operator" "$context"
else
  CGO_ENABLED=0 go -C deploy/operator build -ldflags='-s -w' -o "$context/csm-operator" .
fi
podman build --file deploy/operator/Containerfile --tag localhost/csm/csm-operator:dev "$context"
printf 'FROM %s\nENTRYPOINT ["/bin/sleep", "infinity"]\n' "$BASE_IMAGE" >"$context/Containerfile"
podman build --tag localhost/test/pause:1 "$context"
CGO_ENABLED=0 go build -ldflags='-s -w' -o "$context/managementapi" ./test/interop/kubernetes/managementapi
printf 'FROM scratch\nCOPY managementapi /\nENTRYPOINT ["/managementapi"]\n' >"$context/Containerfile"
podman build --tag localhost/test/management-api:1 "$context"
podman save --multi-image-archive --output "$archive" localhost/csm/csm{,-controller,-agent,-operator}:dev \
  localhost/test/{pause,management-api}:1 "$cassandra"
