#!/usr/bin/env bash
# Builds the release that packaging/VERSION names into build/release: release.sh OS/ARCH...
# `make release` runs it. It creates no tag and uploads nothing. build/release exists only when it is complete.
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022
version=$(cat packaging/VERSION)
work=$PWD/build/release-work
out=$work/files
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C TZ=UTC SYFT_CHECK_FOR_APP_UPDATE=false

declare -A programs=(
  [linux]="controller/cmd/csm controller/cmd/csm-controller controller/cmd/csm-pkcs11 agent/cmd/csm-agent"
  [darwin]="controller/cmd/csm"
  [windows]="controller/cmd/csm agent/cmd/csm-agent"
)

fail() { echo "cannot build the release: $*" >&2; exit 1; }

check() {
  local platform tool tagged
  [ $# -gt 0 ] || fail "PLATFORMS is empty"
  for platform; do
    [[ $platform =~ ^(linux|darwin|windows)/(amd64|arm64)$ ]] ||
      fail "$platform is not a platform. Write linux, darwin or windows, then /amd64 or /arm64"
  done
  for tool in syft helm zip openssl; do
    command -v $tool >/dev/null || fail "$tool is missing. CONTRIBUTING.md says how to install it"
  done
  [ -z "$(git status --porcelain)" ] || fail "the checkout has changes. Commit or remove what \`git status\` lists"
  if tagged=$(git rev-parse --quiet --verify "refs/tags/v$version^{commit}") && [ "$tagged" != "$(git rev-parse HEAD)" ]; then
    fail "v$version is the tag of another commit. Check it out, or raise packaging/VERSION"
  fi
  [ -n "${SIGNING_KEY:-}" ] || fail "set SIGNING_KEY to the file of the private key, or to none to sign later"
  if [ "$SIGNING_KEY" != none ]; then
    # Finds a wrong key before the long build.
    touch "$work/trial"
    packaging/sign.sh "$SIGNING_KEY" "$work/trial"
  fi
}

# csm-kms is a module of its own, with notices of its own. Its cloud SDKs take minutes, so only a release builds it.
build_kms() {
  local arch=$1 dir=$2
  go build -o "$work/notices" ./packaging/notices
  (cd deploy/kms && CGO_ENABLED=0 GOOS=linux GOARCH=$arch go build -ldflags "$GO_LDFLAGS" -o "$dir/csm-kms" .)
  (cd deploy/kms && "$work/notices" "linux/$arch" .) >"$dir/NOTICES-csm-kms.txt"
}

build_platform() {
  local os=$1 arch=$2 name=csm_${version}_$1_$2 sources source
  local dir=$work/$name
  read -ra sources <<<"${programs[$os]}"
  mkdir "$dir"
  if [ "$os" = linux ]; then
    build_kms "$arch" "$dir"
    KMS_DIR=$dir PACKAGE_OUT=$out make packages VERSION="v$version" PACKAGE_VERSION="$version" PACKAGE_ARCH="$arch"
    for source in "${sources[@]}"; do install "build/bin/$arch/${source##*/}" "$dir"; done
  else
    GOOS=$os GOARCH=$arch go build -ldflags "$GO_LDFLAGS" -o "$dir/" "${sources[@]/#/./}"
  fi
  syft --quiet "dir:$dir" --select-catalogers -file --source-name "csm-$os-$arch" --source-version "$version" \
    --output "cyclonedx-json=$out/$name.cdx.json"
  go run ./packaging/notices "$os/$arch" "${sources[@]/#/./}" >"$dir/NOTICES.txt"
  install -m 644 LICENSE README.md CHANGELOG.md "$dir"

  # With fixed times, owners and order, two builds of one commit give the same archive.
  touch --date "@$SOURCE_DATE_EPOCH" "$dir" "$dir"/*
  if [ "$os" = windows ]; then
    (cd "$work" && zip -qX "$out/$name.zip" "$name"/*)
  else
    tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner -cf - "$name" | gzip -n >"$out/$name.tar.gz"
  fi
}

rm -rf "$work"
mkdir -p "$out"
trap 'rm -rf "$work"' EXIT
check "$@"
rm -rf build/release
for platform; do build_platform "${platform%/*}" "${platform#*/}"; done
for chart in deploy/helm/*/Chart.yaml; do
  helm package "${chart%/*}" --version "$version" --app-version "v$version" --destination "$out" >/dev/null
done
(cd "$out" && sha256sum -- *) >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" "$out"
[ "$SIGNING_KEY" = none ] || packaging/sign.sh "$SIGNING_KEY" "$out/SHA256SUMS"
mv "$out" build/release
ls -1 build/release/*
[ "$SIGNING_KEY" != none ] || echo "not signed; to sign: packaging/sign.sh KEY build/release/SHA256SUMS"
