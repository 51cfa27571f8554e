# Builds the images of the test and saves them: images.sh PROGRAMS CASSANDRA-IMAGE CASSANDRA-JARS ARCHIVE
set -euo pipefail
programs=$1 cassandra=$2 jars=$3 archive=$4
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
javac -proc:none --release 17 -cp "$jars/*" -d "$context/classes" "$(dirname "$0")/K8SeedProvider.java"
jar --create --file "$context/seeds.jar" -C "$context/classes" .
printf 'FROM %s\nCOPY --chmod=644 seeds.jar /opt/cassandra/lib/\n' "$cassandra" >"$context/Containerfile"
podman build --tag localhost/test/operated-cassandra:5.0 "$context"
podman save --multi-image-archive --output "$archive" localhost/csm/csm{,-controller,-agent,-operator}:dev \
  localhost/test/{pause,management-api}:1 localhost/test/operated-cassandra:5.0
