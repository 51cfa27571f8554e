# Stores the kinds of data that came with the sixth release. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail
trap 'kill $(jobs -p) 2>/dev/null || true' EXIT

# A company's CA, whose signer is a person
mkdir corp
new_key='-newkey ec -pkeyopt ec_paramgen_curve:P-384 -noenc'
openssl req -x509 $new_key -sha384 -days 5500 -subj '/CN=Corp Root' -addext keyUsage=critical,keyCertSign,cRLSign \
  -keyout corp/root.key -out corp/root.pem
echo extendedKeyUsage=serverAuth > corp/server.ext
csm ca set-signer corp --root corp/root.pem --signer person --yes
csm cluster set-cql-ca shop --ca corp --reason 'change 4711' --yes

# A debugger's port, which n1 opens at its first restart
echo 'JVM_OPTS="$JVM_OPTS -agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=*:5005"' >> ring/n1/conf/cassandra-env.sh

csm cluster secure shop --app shop --quiet-period 5s --yes > secure.out 2>&1 &
securing=$!

# holds CONDITION: tests the run by a condition of jq.
holds() { [ "$(csm migration status -c shop -o json | jq "$1")" = true ]; }

wait_a_second() {
  kill -0 $securing || { cat secure.out; exit 1; }
  sleep 1
}

# Each node orders a certificate before its first restart.
for node in n1 n2; do
  until csm ca orders corp --out-dir corp/$node && [ -e corp/$node/shop_$node.csr ]; do
    rm -rf corp/$node
    wait_a_second
  done
  openssl x509 -req -in corp/$node/shop_$node.csr -copy_extensions copy -extfile corp/server.ext \
    -CA corp/root.pem -CAkey corp/root.key -sha384 -days 365 -out corp/$node.pem
  csm ca answer corp corp/$node.pem --yes
done

# The run stops in its second pass: the roles are written, and one of the two nodes has restarted.
until holds '.secure.rolesWritten and .passes[1].state == "running" and any(.nodes[]; .phase == "restarting")'; do wait_a_second; done
csm migration pause -c shop --reason 'upgrade of CSM' --yes
until holds 'any(.nodes[]; .phase == "done") and all(.nodes[]; .phase != "restarting")'; do sleep 1; done

until csm protection accept shop --port 5005 --reason 'behind a firewall' --yes; do sleep 1; done

# The settings cause the first backup.
csm backup settings --to "$PWD/backups" --every 1d --keep 14 --yes
until csm backup list -o json | grep verifyTime; do sleep 1; done
