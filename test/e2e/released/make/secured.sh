# Stores the kinds of data that came with the fourth release. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail

# A certificate that has renewed itself once, and a compromised key
csm user create ada --no-password
csm app create orders --owner ada --dns orders.example --ca root --self-renewal
csm certificate issue --app orders --server-key P-384 --dns orders.example --out orders.pem --key-out orders.key
csm app refresh orders.pem orders.key --exec true --once --force
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -sha384 -nodes -keyout /dev/null -subj /CN=leaked.example \
	-addext subjectAltName=DNS:leaked.example -out leaked.csr
csm certificate revoke "$(csm certificate issue --ca root --csr leaked.csr -o name)" --why keyCompromise --yes

# People and rules
csm user update ada --same-person certificate:admin --yes
csm access grant auditor ada --ttl 30d --yes
csm tenant create acme
csm approval require -T acme --action revoke --approvers 2 --yes
csm ca create main -T acme --region eu-west
csm cluster create frozen -T acme --ca main
freeze() { csm tenant freeze acme --reason 'by an administrator' "$@"; }
freeze --plan "$(freeze --dry-run 2>&1 | grep -oP -m1 -- '--plan \K[0-9a-f]+')"
csm compliance assess --wait
csm compliance attest pci-dss 7.2.4 --ttl 180d --evidence 'ticket SEC-412' --yes
echo '{"keys":[{"kty":"EC","crv":"P-256","kid":"1",
	"x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]}' >jwks.json
csm cluster pod-rule set dc1 -c shop --issuer https://kubernetes.default.svc --keys jwks.json --namespace cassandra \
	--service-account cassandra --network 10.244.0.0/16 --pod-prefix shop-dc1- --service cql --yes

# A channel of a new type, at a port where nothing listens, and a silence
csm notify settings --allow 127.0.250.1 --repeat-after 8h --yes
echo https://127.0.250.1:9/teams >teams.url
csm notify create team --type teams --secret-file teams.url --event tenant.delete
csm notify silence create rack-move -c shop --alert agent-away --until 30d --reason 'rack 4 moves'

# A secured cluster whose use is observed
csm cluster secure shop --app shop --quiet-period 5s --yes
csm db observe -c shop --for 7d --yes

# The settings cause the first backup.
csm backup settings --to "$PWD/backups" --every 1d --keep 14 --yes
until csm backup list -o json | grep verifyTime; do sleep 1; done
