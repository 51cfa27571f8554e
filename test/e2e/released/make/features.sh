# Stores one of each kind of data that came with the fixture of 18a3b28. It runs in the fixture's folder, with csm in PATH.
set -euxo pipefail

# planned confirms a change that needs the hash of its plan.
planned() { csm "$@" --plan "$(csm "$@" --dry-run 2>&1 | grep -oP -m1 -- '--plan \K[0-9a-f]+')"; }
# pending makes a request that waits for a second person.
pending() { csm "$@" || [ $? = 9 ]; }

# People
echo 'a sentence that the release stored' >password
csm user create ada --display-name 'Ada Lovelace' --email ada@example.net --password-stdin <password
csm user create bob --no-password
csm user link bob
csm role create night-shift --allow node:renew,node:get,node:list
csm group add dbas ada
csm access grant night-shift group:dbas -c prod
csm access grant auditor ada --system
csm apikey create monitoring --user ada --permission '*:list,*:get' --ttl 365d >monitoring.key
csm trust-rule create deploy --issuer github --claim repository=acme/orders --role developer
echo '{"keys":[{"kty":"EC","crv":"P-256","kid":"1",
	"x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]}' >jwks.json
csm pod-rule set dc1 -c prod --issuer https://kubernetes.default.svc --keys jwks.json --namespace cassandra \
	--service-account cassandra --network 10.244.0.0/16 --yes

# Tenants: one with limits and approvals, one that is bound to a region, one that is deleted
csm tenant create acme --display-name 'Acme AG' --max-clusters 3 --max-certificates-per-day 500
csm ca create main -T acme --region eu-west
csm certificate issue -T acme --ca main --server-key P-384 --dns orders.acme.example
csm approval require -T acme --template server --yes
pending certificate issue -T acme --ca main --template server --server-key P-384 --dns held.acme.example
csm tenant create bound
csm tenant bind bound --regions eu-west --reason contract --yes
csm ca create main -T bound --region eu-west
csm certificate issue -T bound --ca main --server-key P-384 --dns orders.bound.example
csm tenant create gone
planned tenant suspend gone --reason ended
planned tenant delete gone --reason ended

# Applications. Bundles and database roles need a real Cassandra: test/e2e/database has their upgrade.
csm app register orders --owner ada --dns orders.example --ca next
csm gateway create main -c prod --host cql.example
csm acme create server --ca next --domain '*.apps.example' --network 127.0.0.0/8
csm acme key create server
csm acme create open --ca next --domain '*.apps.example' --open

# Fleet
csm migration start -c prod --goal restart --reason yearly \
	--plan "$(csm migration plan -c prod --goal restart -o json | grep -oP -m1 '"(planH|h)ash": "\K[0-9a-f]+')"
csm migration abort -c prod --reason 'another day' --yes
csm push setup -c idle --user deploy --known-hosts /dev/null --yes
csm push add i2 127.0.250.9 -c idle --host-key 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIICG2ZMFdo7kcs0xQaG2dA0XmCDHpo/mkQxv7+LXV8jb'

# Channels, scans, compliance and reports. Nothing listens on the port of the channels.
csm notify settings --allow 127.0.250.1 --expiry-thresholds 60d,7d --yes
csm notify create system/hook --type webhook --url https://127.0.250.1:9/hook --secret-file password --event tenant.delete
csm notify create team --type email --url smtp://127.0.250.1:9 --from csm@example.net --to dba@example.net --severity critical
csm notify rule add team --owner user:ada --severity high
csm scan allow 127.0.250.0/29 --yes
csm scan create controllers 127.0.250.1 --ports 9640
csm scan run controllers --wait
cat >profile.yaml <<'END'
title: Internal standard
rules:
  - {id: never-met, title: A rule that every certificate breaks, subject: certificate, severity: high, advice: Renew it.,
     require: 'certificate.age < duration("0s")'}
controls:
  - {id: K-1, title: Keys are fresh, rules: [never-met]}
END
csm compliance profile set internal -f profile.yaml --yes
csm compliance configure --enforce baseline,pci-dss --yes
csm compliance assess --wait
finding=$(csm finding list -o name | sed -n '1s#.*/##p')
csm finding assign "$finding" dbas
csm finding accept "$finding" --for 30d --reason known --yes
csm report save keys --title 'Certificates by key' --group-by key --chart bar
csm report run keys --out keys.csv
csm report schedule set weekly --report keys --every monday --at 07:00 --send team

# The archive, which takes audit events in blocks of 256
for _ in $(seq 130); do csm group add dbas bob && csm group remove dbas bob; done >/dev/null
csm retention set -T acme --keep-certificates 20y --keep-audit 20y --yes
csm retention hold place case-14 -T acme --reason 'preservation notice' --yes
csm audit checkpoint >audit.checkpoint
csm audit keys >audit.keys
sleep 15 # only events that a checkpoint covers are archived
csm retention run --older-than 1s --wait --yes
csm retention segments --kind audit -o name | grep .
