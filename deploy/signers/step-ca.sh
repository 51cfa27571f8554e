#!/bin/sh
# A signer of CSM for step-ca, with the step CLI and a JWK provisioner. docs/guides/signers.md explains it.
# The file beside it, with the suffix .conf, sets SERVER, ROOT, PROVISIONER and PASSWORD_FILE, and optionally LIFETIME.
set -au
. "$0.conf"

work=$(mktemp -d) || exit 3
trap 'rm -rf "$work"' EXIT
cat >"$work/input"
export STEPPATH="$work"

ca() {
	step ca "$@" --ca-url "$SERVER" --root "$ROOT" >"$work/output" 2>"$work/log" && return
	grep -q 'is already revoked' "$work/log" && return
	grep -v '^Re-run with' "$work/log" | tail -n 1 >&2

	# A GET changes nothing at the CA, and a revocation can be repeated.
	grep -q 'client GET .* failed\|client POST .*/revoke failed' "$work/log" && exit 3
	grep -q '^The request \(was forbidden\|lacked\|could not be completed\)' "$work/log" && exit 2
	grep -q 'client POST\|certificate authority' "$work/log" && exit 7 # the CA may have signed
	exit 4
}

case $CSM_OPERATION in
submit)
	ca sign "$work/input" "$work/chain" --provisioner "$PROVISIONER" --provisioner-password-file "$PASSWORD_FILE" \
		${LIFETIME:+--not-after "$LIFETIME"}
	cat "$work/chain"
	;;
revoke)
	ca token "$CSM_SERIAL" --revoke --provisioner "$PROVISIONER" --provisioner-password-file "$PASSWORD_FILE"
	ca revoke "$CSM_SERIAL" --token "$(cat "$work/output")" --reasonCode "$CSM_REASON"
	;;
*) exit 6 ;;
esac
