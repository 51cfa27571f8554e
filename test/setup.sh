#!/usr/bin/env bash
# Installs what a Debian-like machine lacks for one tier, or names the command that does: setup.sh run|sdks|kubernetes|test|e2e|full
# Go itself must be there already, because Debian's own is too old: the message says where to start.
set -euo pipefail

need_go="1.27"
missing=()

say() { printf '%s\n' "$*" >&2; }

# This comes first, because the bash of macOS cannot parse the rest.
if [ "$(uname -s)" != Linux ]; then
  say "The demonstration and the tests need Linux, and this is $(uname -s). Run them in a Linux virtual machine."
  say "With Docker or podman, \`docker compose up\` runs a whole trial here (docs/start/trial.md)."
  say "The command csm works here. It examines a cluster, and manages controllers that run elsewhere:"
  say "  go run ./controller/cmd/csm examine HOST"
  exit 1
fi

if ! command -v go >/dev/null 2>&1; then
  say "Go $need_go or newer is missing. Install it from your distribution's backports or from go.dev/dl, then run this again."
  exit 1
fi
have_go=$(go env GOVERSION | sed 's/^go//')
if [ "$(printf '%s\n%s\n' "$need_go" "$have_go" | sort -V | head -n 1)" != "$need_go" ]; then
  say "Go $have_go is too old: $need_go or newer is needed."
  exit 1
fi

java_home() {
  local d
  for d in "${JAVA_HOME:-}" /usr/lib/jvm/java-17-openjdk-* /usr/lib/jvm/*17* "$(dirname "$(readlink -f "$(command -v java)")")/.."; do
    [ -n "$d" ] && [ -x "$d/bin/java" ] && [ -x "$d/bin/keytool" ] && "$d/bin/java" -version 2>&1 | grep -q '"17\.' && { echo "$d"; return; }
  done
  return 1
}
java_home >/dev/null || missing+=(openjdk-17-jdk-headless)
command -v mvn >/dev/null 2>&1 || missing+=(maven)

# need PROGRAM PACKAGE
need() { command -v "$1" >/dev/null 2>&1 || missing+=("$2"); }

need openssl openssl

# Each tier also needs what the ones below it need.
case "${1:-full}" in
full)
  need cargo cargo-web # this and the next three build kryoptic; the package cargo is too old
  need pkg-config pkg-config
  compgen -G '/usr/lib/llvm-*/lib/libclang.so' >/dev/null || missing+=(libclang-dev)
  [ -e /usr/include/sqlite3.h ] || missing+=(libsqlite3-dev)
  need qemu-aarch64 qemu-user
  need rpm rpm
  need faketime faketime
  need unzip unzip
  need haproxy haproxy
  need podman podman
  [ -x /usr/sbin/dockerd ] || need dockerd docker.io
  need catatonit catatonit # for podman run --init
  need runc runc
  need debootstrap debootstrap
  need systemd-nspawn systemd-container
  need puppet puppet-agent
  need ansible-playbook ansible-core
  need ansible-lint ansible-lint
  need dpkg-scanpackages dpkg-dev
  [ -d /usr/lib/python3/dist-packages/apt ] || missing+=(python3-apt)
  [ -x /usr/lib/podman/aardvark-dns ] || missing+=(netavark aardvark-dns iptables)
  need samba-tool "samba samba-ad-provision samba-dsdb-modules samba-vfs-modules"
  [ -x /usr/sbin/mkfs.ext4 ] || need mkfs.ext4 e2fsprogs
  ;&
e2e)
  need nft nftables
  need spin spin
  need ip iproute2
  need npm npm
  need curl curl
  [ -x /usr/sbin/nginx ] || need nginx nginx-light
  need nmap nmap
  need sudo sudo
  [ -x /usr/sbin/sshd ] || missing+=(openssh-server)
  need lego lego
  need pebble pebble
  need dehydrated dehydrated
  need chromium chromium
  need promtool prometheus
  compgen -G '/usr/lib/*/rsyslog/lmnsd_gtls.so' >/dev/null || missing+=(rsyslog rsyslog-gnutls)
  /usr/bin/python3 -c 'import ensurepip, venv' >/dev/null 2>&1 || missing+=(python3-venv)
  ;&
test)
  need slirp4netns slirp4netns
  need strace strace
  need systemd-analyze systemd
  need git git
  need pdftotext poppler-utils
  need gcc gcc
  need pkcs11-tool opensc
  need p11-kit p11-kit
  [ -x /usr/sbin/slapd ] || missing+=(slapd)
  [ -e /usr/include/stdlib.h ] || missing+=(libc6-dev)
  [ -e /usr/lib/softhsm/libsofthsm2.so ] || missing+=(softhsm2)
  ;;
kubernetes)
  for program in podman runc debootstrap conntrack python3; do need $program $program; done
  need ip iproute2
  need nft nftables
  [ -x /usr/lib/podman/netavark ] || missing+=(netavark iptables)
  ;;
sdks)
  need npm npm
  python3 -c 'import ensurepip, venv' >/dev/null 2>&1 || missing+=(python3-venv)
  ;;
run) ;;
*)
  say "usage: setup.sh run|sdks|kubernetes|test|e2e|full"
  exit 2
  ;;
esac

[ ${#missing[@]} -eq 0 ] && exit 0

if ! command -v apt-get >/dev/null 2>&1; then
  say "Missing, by Debian's names: ${missing[*]}. Install them with your package manager, then run this again."
  exit 1
fi

# Debian 13 has only later JDKs, on which Cassandra 5.0 does not run.
check_jdk_is_offered() {
  if ! java_home >/dev/null && apt-cache show default-jdk-headless &>/dev/null && ! apt-cache show openjdk-17-jdk-headless 2>/dev/null | grep Version >/dev/null; then
    say "Cassandra needs a JDK 17, and this distribution has none. Unpack one, such as Eclipse Temurin 17, and name it in JAVA_HOME."
    exit 1
  fi
}
check_jdk_is_offered

cmd="apt-get install -y --no-install-recommends ${missing[*]}"
if [ "$(id -u)" -ne 0 ]; then
  say "Missing: ${missing[*]}. Install with:"
  say "  sudo apt-get update && sudo $cmd"
  exit 1
fi
say "Installing ${missing[*]} ..."
export DEBIAN_FRONTEND=noninteractive
apt-get update -qq
check_jdk_is_offered
$cmd >&2
