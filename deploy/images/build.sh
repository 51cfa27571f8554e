#!/usr/bin/env bash
# Builds images for one architecture from compiled programs: build.sh ARCH PROGRAMS IMAGE...
# Each is tagged NAME:VERSION-ARCH, and for this machine's architecture also NAME:VERSION and NAME:latest.
set -euo pipefail
: "${ENGINE:?}" "${IMAGE_PREFIX?}" "${VERSION:?}"
arch=$1 programs=$2
shift 2
here=$(cd "$(dirname "$0")" && pwd)
native=$(go env GOHOSTARCH)
export BUILDAH_FORMAT=docker DOCKER_BUILDKIT=1 # the OCI format has no health check

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
install -m 644 "$here"/*.yaml "$context"
install -m 755 "$here"/{csm-cassandra,restart-cassandra} "$programs"/csm* "$context"

for image in "$@"; do
  name=$IMAGE_PREFIX$image
  tags=(--tag "$name:$VERSION-$arch")
  [ "$arch" != "$native" ] || tags+=(--tag "$name:$VERSION" --tag "$name:latest")
  "$ENGINE" build --quiet --file "$here/Containerfile" --target "$image" --platform "linux/$arch" "${tags[@]}" \
    --build-arg "NATIVE_PLATFORM=linux/$native" \
    ${BASE_IMAGE:+--build-arg "BASE_IMAGE=$BASE_IMAGE"} ${CASSANDRA_IMAGE:+--build-arg "CASSANDRA_IMAGE=$CASSANDRA_IMAGE"} \
    --label "org.opencontainers.image.title=$image" --label "org.opencontainers.image.version=$VERSION" \
    --label org.opencontainers.image.licenses=Apache-2.0 "$context" >/dev/null
  echo "built $name:$VERSION-$arch"
done
