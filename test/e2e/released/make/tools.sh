# Stores the kinds of data that came with the eighth release. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail

# A cluster whose JMX has a login, and the registered applications with their bundles, of which one may use JMX
csm cluster secure shop --add jmx-login --app orders --jmx-app monitor --quiet-period 5s --yes

# Passwords that have replaced those of the run
csm db change-passwords -c shop --yes

# The settings cause the first backup.
csm backup settings --to "$PWD/backups" --every 1d --keep 14 --yes
until csm backup list -o json | grep verifyTime; do sleep 1; done
