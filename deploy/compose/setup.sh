#!/bin/bash
# Does for the trial what an administrator does after `csm-controller init`. It can be repeated.
set -euo pipefail
umask 027
admin=$HOME/admin.pem
join=/var/lib/csm-join
[ ! -s "$join/pin" ] || exit 0

# patiently repeats a command for up to five minutes, and shows only its last error.
patiently() {
  for _ in $(seq 300); do
    "$@" >/dev/null 2>&1 && return
    sleep 1
  done
  "$@"
}

patiently test -s "$admin"
# The pin is the SHA-256 of the system CA, which is the last certificate in the administrator's file.
digest=$(awk '/BEGIN CERTIFICATE/ { body = ""; next } /END CERTIFICATE/ { last = body } { body = body $0 } END { print last }' "$admin" |
  base64 -d | sha256sum)
pin=sha256:${digest%% *}
csm context set trial --server controller --ca-pin "$pin" --cert "$admin" --key "$admin" --cluster trial
patiently csm cluster list --consistent

csm cluster get trial >/dev/null 2>&1 || csm cluster create trial --ca root
csm cluster join-command trial/n1 --dns cassandra,localhost --ip 127.0.0.1 -o json | grep -o 'csmt_[A-Za-z0-9_-]*' >"$join/token"
echo "$pin" >"$join/pin"
