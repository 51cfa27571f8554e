//go:build linux

package main

// history lists what a system must still show years later.
var history = []string{
	"/v1/system/auditEntries?pageSize=500",
	"/v1/system/backups",
	"/v1/tenants/default/authorities",
	"/v1/tenants/default/certificates?pageSize=500",
	"/v1/tenants/default/clusters",
	"/v1/tenants/default/clusters/idle/joinTokens",
	"/v1/tenants/default/clusters/prod/nodes",
	"/v1/tenants/default/clusters/prod/nodes/n00001/moves",
	"/v1/tenants/default/clusters/prod/nodes/n00001/proofs",
	"/v1/tenants/default/clusters/prod/rollouts",
	"/v1/tenants/default/clusters/stage/nodes",
	"/v1/tenants/default/clusters/stage/rollouts",
	"/v1/tenants/default/trustDomains",
	"/v1/tenants/default/trustDomains/prod/rotations",
}

// featureHistory is the same for what came with the fixture of 18a3b28.
var featureHistory = []string{
	"/v1/system/users",
	"/v1/system/users/ada/apiKeys",
	"/v1/system/groups",
	"/v1/system/roleBindings",
	"/v1/system/channels",
	"/v1/system/notificationSettings",
	"/v1/system/archiveSegments",
	"/v1/tenants",
	"/v1/tenants/acme/approvals",
	"/v1/tenants/acme/approvalRules",
	"/v1/tenants/acme/legalHolds",
	"/v1/tenants/acme/retention",
	"/v1/tenants/acme/certificates",
	"/v1/tenants/bound/authorities",
	"/v1/tenants/bound/certificates",
	"/v1/tenants/bound/auditEntries",
	"/v1/tenants/default/acmeDirectories",
	"/v1/tenants/default/acmeDirectories/open/acmeAccounts",
	"/v1/tenants/default/acmeDirectories/server/acmeKeys",
	"/v1/tenants/default/applications",
	"/v1/tenants/default/channels",
	"/v1/tenants/default/clusters/idle/pushTargets",
	"/v1/tenants/default/clusters/prod/gateways",
	"/v1/tenants/default/clusters/prod/migrations",
	"/v1/tenants/default/clusters/prod/podRules",
	"/v1/tenants/default/clusters/prod/roleBindings",
	"/v1/tenants/default/complianceProfiles/internal",
	"/v1/tenants/default/reports",
	"/v1/tenants/default/reportSchedules",
	"/v1/tenants/default/roles",
	"/v1/tenants/default/scanRanges",
	"/v1/tenants/default/scans",
	"/v1/tenants/default/scans/controllers/endpoints",
	"/v1/tenants/default/trustRules",
}
