package term

import (
	"slices"
	"strings"
)

// kinds gives the noun for a resource by the collections in its full name. Other resources keep their full names.
var kinds = map[string]string{
	"tenants":                     "tenant",
	"tenants/acmeDirectories":     "ACME directory",
	"tenants/applications":        "application",
	"tenants/approvals":           "approval",
	"tenants/authorities":         "CA",
	"tenants/authorities/issuers": "issuer",
	"tenants/bundles":             "bundle",
	"tenants/certificates":        "certificate",
	"tenants/channels":            "channel",
	"tenants/clusters":            "cluster",
	"tenants/clusters/gateways":   "gateway",
	"tenants/clusters/nodes":      "node",
	"tenants/jobs":                "job",
	"tenants/policies":            "policy",
	"tenants/reportSchedules":     "schedule",
	"tenants/reports":             "report",
	"tenants/requests":            "request",
	"tenants/roles":               "role",
	"tenants/scans":               "scan",
	"tenants/templates":           "template",
	"tenants/trustDomains":        "trust domain",
	"tenants/trustRules":          "trust rule",
	"admins":                      "administrator",
	"apiKeys":                     "API key",
	"backups":                     "backup",
	"controllers":                 "controller",
	"jobs":                        "job",
	"regions":                     "region",
}

// processes are named by their ID and -c.
var processes = map[string]string{
	"tenants/clusters/migrations": "migration", "tenants/clusters/rollouts": "rollout", "tenants/trustDomains/rotations": "rotation",
}

// shortName returns a resource's name as a user of the tenant types it. A resource of another tenant has no short name.
func shortName(tenant, name string) (kind, short string, ok bool) {
	name, ofSystem := strings.CutPrefix(name, "system/")
	if tenant == "" || !ofSystem && !strings.HasPrefix(name, "tenants/") || strings.Count(name, "/")%2 == 0 {
		return "", "", false
	}
	var collections, ids []string
	for pair := range slices.Chunk(strings.Split(name, "/"), 2) {
		collections, ids = append(collections, pair[0]), append(ids, pair[1])
	}
	path := strings.Join(collections, "/")
	if kind, ok := processes[path]; ok {
		return kind, ids[2] + " of " + ids[1], ids[0] == tenant
	}
	kind, ok = kinds[path]
	ok = ok && !slices.Contains(ids, "-") && !slices.Contains(ids, "")
	if len(ids) > 1 {
		ok, ids = ok && ids[0] == tenant, ids[1:]
	}
	return kind, strings.Join(ids, "/"), ok
}

// endsWithKind reports whether a text says already what kind of resource follows.
func endsWithKind(text, kind string) bool {
	last := func(s string) string { return strings.ToLower(s[strings.LastIndexAny(s, " \n")+1:]) }
	return slices.Contains([]string{last(kind), "name", "authority", "ca"}, last(strings.TrimRight(text, " :")))
}
