#!/usr/bin/env bash
# Writes the bill of materials of built images in CycloneDX, as FOLDER/IMAGE-ARCH.cdx.json: sbom.sh ARCH FOLDER IMAGE...
set -euo pipefail
: "${ENGINE:?}" "${IMAGE_PREFIX?}" "${VERSION:?}"
arch=$1 folder=$2
shift 2
export SYFT_CHECK_FOR_APP_UPDATE=false

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for image in "$@"; do
  "$ENGINE" save --output "$work/$image.tar" "$IMAGE_PREFIX$image:$VERSION-$arch"
  syft --quiet "docker-archive:$work/$image.tar" --source-name "$image" --source-version "$VERSION" \
    --output "cyclonedx-json=$folder/$image-$arch.cdx.json"
  rm "$work/$image.tar"
done
