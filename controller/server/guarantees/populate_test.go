package guarantees

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
)

// firstID is the ID of the first resource of each kind. The second is r2.
const firstID = "r1"

// connects lists the operations that would connect to the addresses of a resource. The tests never send them.
var connects = exceptions{
	"issueSelfRenewal confirmSelfRenewal reportSelfRenewal": "they need a connection with the certificate itself",
	"proposeDatabaseRoles": "it needs a ring",
	"connectDatabase checkDatabase planDatabase applyDatabase disconnectDatabase": "they need a ring",
	"createDatabaseRole updateDatabaseRole deleteDatabaseRole":                    "they need a ring",
	"createAccessRequest revokeAccessRequest":                                     "they need a ring",
	"createAccessReview closeAccessReview decideAccessReview":                     "they need a ring",
	"runScan forgetScanResults runPush installPushedAgents":                       "they need hosts",
}

// notCreated lists the other collections that the fixture leaves empty.
var notCreated = exceptions{
	"startRotation startSystemRotation startDrillRun": "it takes a plan and holds up other changes",
	"createOwnApiKey":     "it takes a login",
	"createBackup":        "it copies the whole state",
	"addCrossCertificate": "it takes an external CA that signs one of ours",
}

// prerequisites are the operations that others need, in order.
var prerequisites = []string{"createTenant", "createUser", "createAuthority", "createCluster", "createApplication"}

// publicKeys is the example of RFC 7517, A.1.
const publicKeys = `{"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",` +
	`"y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}]}`

// body returns a valid body for the nth resource of an operation, or nil if it takes none.
func (f *fixture) body(op *spec.Operation, n int) object {
	s := f.doc.BodySchema(op)
	if s == nil {
		return nil
	}
	id, address, hash := fmt.Sprint("r", n), f.sink.Listener.Addr().String(), strings.Repeat("0", 64)
	body := f.doc.Sample(s, "", object{"id": id, "username": id, "node": id, "authority": firstID, "application": firstID,
		"cluster": firstID, "tenant": firstID, "reason": "test", "url": "https://" + address, "address": address, "role": "viewer",
		"subject": "user:" + id, "region": id, "planHash": hash, "fingerprint": hash, "set": hash[:32],
		"expireTime": "2026-04-01T00:00:00Z"}).(object)
	if s.Properties["csr"] != nil && (body["csr"] != nil || op.ID == "issueCertificate") {
		body["csr"] = f.world.CSR(id + ".example")
	}
	if body["pem"] != nil {
		body["pem"] = string(f.world.ForeignCA())
	}
	if reason := s.Properties["reason"]; reason != nil && reason.IsText() && body["reason"] == nil {
		body["reason"] = "test"
	}
	channel := object{"type": "syslog", "url": "tls://" + address}
	silence := object{"alertType": "agent-away", "resource": "", "until": "30d"}
	role := object{"permissions": []string{"node:list"}, "description": id}
	directory := object{"authority": firstID, "domains": []string{id + ".example"}, "challenges": []string{"dns-01"}}
	maps.Copy(body, map[string]object{
		"createAuthority":            {"regions": []string{"eu"}},
		"createJoinToken":            {"node": "spare", "dns": []string{"spare.example"}},
		"createApplication":          {"dns": []string{id + ".example", "app-" + id + ".example"}, "authority": firstID},
		"createBundle":               {"id": id, "allowUnrevocable": true},
		"setNodeNames":               {"dns": []string{id + ".example"}},
		"createGateway":              {"host": id + ".example"},
		"createScan":                 {"targets": []string{"192.0.2.1"}},
		"allowScanRange":             {"range": "192.0.2.0/24"},
		"setPodRule":                 {"keys": publicKeys},
		"setPushTarget":              {"node": "pushed-" + id, "dns": []string{"pushed-" + id + ".example"}},
		"updatePushSettings":         {"user": id, "newKey": true},
		"updateNotificationSettings": {"allowedDestinations": []string{address}},
		"setTemplate":                {"text": "base: server\ndescription: " + id + "\n", "after": n - 1},
		"setPolicy":                  {"text": "rules:\n- {name: " + id + ", require: 'true', message: never}\n", "after": n - 1},
		"createSystemChannel":        channel, "createTenantChannel": channel,
		"createSystemRole": role, "updateSystemRole": role, "updateTenantRole": role,
		"createTenantRole":    {"permissions": []string{"node:list"}, "id": "own-" + id},
		"createAcmeDirectory": directory, "updateAcmeDirectory": directory,
		"createSystemSilence": silence, "createTenantSilence": silence,
	}[op.ID])
	return body
}

func (f *fixture) populate() {
	for _, id := range prerequisites {
		f.createTwo(f.operation(id))
	}
	const tenant = "/v1/tenants/{tenant}"
	for _, node := range []string{firstID, "r2"} {
		agent := f.world.Join("tenants/r1/clusters/r1", node)
		agent.Instance.Authenticator = "AllowAllAuthenticator" // a bundle then needs no login to the ring
		agent.HangUpOnCQL()                                    // also reports the facts above
	}
	for _, id := range []string{"allowScanRange", "updateNotificationSettings", "updatePushSettings"} {
		f.mustCall(id, 1, nil)
	}
	for collection, id := range map[string]string{"complianceProfiles": "setComplianceProfile", "reports": "saveReport",
		"reportSchedules": "saveReportSchedule", "templates": "", "policies": ""} {
		f.created[tenant+"/"+collection] = []string{"tenants/r1/" + collection + "/r1"}
		if id != "" {
			f.mustCall(id, 1, nil)
		}
	}
	for _, op := range f.ops {
		if f.creates(op) && !slices.Contains(prerequisites, op.ID) && !connects.has(op) && !notCreated.has(op) {
			f.createTwo(op)
		}
	}
	f.note(tenant+"/certificates", func() {
		f.mustCall("issueCertificate", 1, object{"authority": firstID, "csr": nil, "serverKey": "P-384", "dns": []string{"app-r1.example"}})
	})
}

func (f *fixture) createTwo(op *spec.Operation) {
	f.note(op.Path, func() {
		f.mustCall(op.ID, 1, nil)
		f.mustCall(op.ID, 2, nil)
	})
}

// note records the names that create adds to a collection.
func (f *fixture) note(collection string, create func()) {
	url := f.fill(collection)
	before := f.names(url)
	create()
	if !strings.HasSuffix(collection, "/versions") { // versions have their rule's name
		f.created[collection] = slices.DeleteFunc(f.names(url), func(name string) bool { return slices.Contains(before, name) })
	}
}
