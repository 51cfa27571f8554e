# Stores the kinds of data that came with the seventh release. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail

# A sealed password hash, and a checkpoint by a sealed audit key
echo 'a sentence that the release stored' >password
csm user create ada --password-stdin <password
until csm audit checkpoint >audit.checkpoint; do sleep 1; done
csm audit keys >audit.keys

# A signer with a subject, which may add a name
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -noenc -sha384 -days 5500 -subj '/CN=Corp Root' \
  -addext keyUsage=critical,keyCertSign,cRLSign -keyout /dev/null -out corp.pem
csm ca set-signer corp --root corp.pem --signer person --subject 'C=DE,O=Acme' --allow-name cql.example --reason 'change 4711' --yes

# holds CONDITION: tests the run by a condition of jq.
holds() { [ "$(csm migration status -c shop -o json | jq "$1")" = true ]; }

# A run by whole racks, which stops after its first restart
run='-c shop --goal restart --whole-racks'
until csm migration start $run --reason yearly --plan "$(csm migration plan $run -o json | jq -r '.planHash // .hash')"; do sleep 1; done
until holds 'any(.nodes[]; .phase == "restarting" or .phase == "done")'; do sleep 0.2; done
csm migration pause -c shop --reason 'upgrade of CSM' --yes
until holds 'any(.nodes[]; .phase == "done") and all(.nodes[]; .phase != "restarting")'; do sleep 1; done

# The settings cause the first backup.
csm backup settings --to "$PWD/backups" --every 1d --keep 14 --yes
until csm backup list -o json | grep verifyTime; do sleep 1; done
