#!/bin/sh
# A signer of CSM for an ACME server, with lego 4 and dns-01. docs/guides/signers.md explains it.
# The file beside it, with the suffix .conf, sets SERVER, EMAIL, DNS and STATE, and the variables of lego's DNS provider.
set -au
. "$0.conf"

work=$(mktemp -d) || exit 3
trap 'rm -rf "$work"' EXIT
cat >"$work/input"

acme() {
	# shellcheck disable=SC2086 # OPTIONS holds several words
	lego --server "$SERVER" --email "$EMAIL" --accept-tos --path "$STATE" ${OPTIONS:-} "$@" >"$work/log" 2>&1 && return
	tail -n 3 "$work/log" | tr '\n' ' ' >&2
	grep -q 'Could not create client' "$work/log" && exit 3
	grep -q 'acme:error:rateLimited' "$work/log" && echo 3600 && exit 3
	exit 2
}

case $CSM_OPERATION in
submit)
	acme --csr "$work/input" --filename "$CSM_ORDER" --dns "$DNS" run
	cat "$STATE/certificates/$CSM_ORDER.crt" && rm -f "$STATE/certificates/$CSM_ORDER".*
	;;
revoke)
	name=revoke-$CSM_SERIAL
	mkdir -p "$STATE/certificates" && cp "$work/input" "$STATE/certificates/$name.crt" || exit 3
	acme --domains "$name" revoke --keep
	rm -f "$STATE/certificates/$name.crt"
	;;
*) exit 6 ;;
esac
