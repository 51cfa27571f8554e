# Stores the kinds of data that came with the fifth release. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail

# A holder that has renewed with a new key, and one whose hook fails
csm app create orders --dns orders.example --ca root --self-renewal
csm certificate issue --app orders --server-key P-384 --out orders.pem --key-out orders.key
csm app refresh orders.pem orders.key --host web1 --exec true --once --force
csm certificate issue --app orders --server-key P-384 --out failing.pem
csm app refresh failing.pem --host web2 --exec false --once --force || test $? = 8

# A cluster with a peer CA and required protections, of which one was lowered
csm cluster secure shop --app shop --quiet-period 5s --yes
csm protection lower shop --protection audit-log --reason 'change 4711' --yes

# The settings cause the first backup.
csm backup settings --to "$PWD/backups" --every 1d --keep 14 --yes
until csm backup list -o json | grep verifyTime; do sleep 1; done
