#!/usr/bin/env bash
# Builds kryoptic, a PKCS#11 3.2 token in software that knows ML-DSA, into the folder $1, from its crate. It needs OpenSSL 3.5 or newer: that of the
# system, or one that is built first. Five minutes on two cores; nothing is done again.
set -euo pipefail
kryoptic=1.5.4 openssl=300.5.5

dir=$(mkdir -p "$1" && cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
module=$dir/libkryoptic_pkcs11.so
[ ! -e "$module" ] || exit 0
command -v cargo >/dev/null || { echo "cargo is missing: install Rust 1.85 or newer" >&2; exit 1; }
export OPENSSL_CONF=/dev/null CARGO_TARGET_DIR=$dir/target

# crate copies the source of a crate to a folder that can be written.
crate() {
  (cd "$dir" && cargo info "$1@$2" >/dev/null 2>&1)
  rm -rf "$dir/$1" && cp -r "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$1-$2"* "$dir/$1"
}

if ! pkg-config --atleast-version=3.5 libcrypto 2>/dev/null; then
  prefix=$dir/openssl
  if [ ! -x "$prefix/bin/openssl" ]; then
    crate openssl-src "$openssl"
    cd "$dir/openssl-src/openssl"
    cp "$here/mkdef.pl" util/mkdef.pl # the crate leaves out what shared libraries need
    printf 'OSSL_provider_init                     1\t*\tEXIST::FUNCTION:\n' >util/providers.num
    ./Configure --prefix="$prefix" --libdir=lib shared no-tests no-docs "-Wl,-rpath,$prefix/lib"
    make -s -j"$(nproc)" build_sw
    make -s install_sw
  fi
  export PKG_CONFIG_PATH=$prefix/lib/pkgconfig RUSTFLAGS="-C link-arg=-Wl,-rpath,$prefix/lib"
fi

crate kryoptic "$kryoptic"
cd "$dir/kryoptic"
cargo build -q --release --lib --no-default-features --features standard,pqc,kryoptic-lib/dynamic -j"$(nproc)"
mv "$CARGO_TARGET_DIR/release/libkryoptic_pkcs11.so" "$module"
rm -rf "$dir/openssl-src" "$dir/kryoptic" "$CARGO_TARGET_DIR"
