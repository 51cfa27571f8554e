#!/bin/sh
# A signer of CSM for step-ca, with a JWK provisioner. docs/guides/signers.md explains it.
# The file beside it, with the suffix .conf, sets STEP_CA_URL, STEP_ROOT, PROVISIONER and PASSWORD_FILE.
set -au
. "$0.conf"

STEPPATH=$(mktemp -d) || exit 3
trap 'rm -rf "$STEPPATH"' EXIT
cat >"$STEPPATH/input"

step ca health >&2 || exit 3

case $CSM_OPERATION in
submit)
	step ca sign --provisioner "$PROVISIONER" --provisioner-password-file "$PASSWORD_FILE" \
		"$STEPPATH/input" "$STEPPATH/chain.pem" >&2 || exit 2
	cat "$STEPPATH/chain.pem"
	;;
revoke)
	token=$(step ca token --revoke --provisioner "$PROVISIONER" --provisioner-password-file "$PASSWORD_FILE" "$CSM_SERIAL") || exit 2
	step ca revoke --token "$token" "$CSM_SERIAL" >&2 || exit 2
	;;
*) exit 6 ;;
esac
