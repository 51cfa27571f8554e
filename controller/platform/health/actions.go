package health

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The kinds of resources that actions apply to. {c} stands for the ID that a given name has in the collection c.
const (
	onSystem    = "system"
	onTenant    = "tenants/{tenants}"
	onAuthority = onTenant + "/authorities/{authorities}"
	onBundle    = onTenant + "/bundles/{bundles}"
	onCluster   = onTenant + "/clusters/{clusters}"
	onNode      = onCluster + "/nodes/{nodes}"
	onAllNodes  = onCluster + "/nodes/-"
	// A cluster's trust domain has the cluster's ID.
	onTrustDomain = onTenant + "/trustDomains/{clusters}"
	onRotation    = onTenant + "/trustDomains/{trustDomains}/rotations/{rotations}"
)

// The actions that carry a remedy out.
var (
	AcceptPort        = action("acceptPort", onCluster)
	AddNodes          = action("createJoinToken", onCluster)
	AdoptCluster      = action("onboardCluster", onCluster)
	ApplyRoles        = action("applyDatabase", onCluster)
	ConnectDatabase   = action("setUpDatabase", onCluster)
	CreateAuthority   = action("createAuthority", onTenant)
	CreateBackup      = action("createBackup", onSystem)
	CreateIssuer      = action("createIssuer", onAuthority)
	DismissReopenings = action("dismissReopenings", onCluster)
	KeepNames         = action("setNodeNames", onAllNodes)
	KeepProtections   = action("keepProtections", onCluster)
	ObserveRoles      = action("observeDatabaseUsage", onCluster)
	ProveProtections  = action("proveProtections", onCluster)
	RejoinNode        = action("rejoinNode", onNode)
	RemoveNode        = action("removeNode", onNode)
	RenewNode         = action("renewNode", onNode)
	RepairProtections = action("repairProtections", onCluster)
	ResumeNode        = action("resumeNode", onNode)
	RetireRotation    = action("retireRotation", onRotation)
	RunPush           = action("runPush", onCluster)
	SecureCluster     = action("secureMigration", onCluster)
	SetNodeNames      = action("setNodeNames", onNode)
	SetUpBackups      = action("updateBackupSettings", onSystem)
	StartRollout      = action("startRollout", onCluster)
	StartRotation     = action("startRotation", onTrustDomain)

	Unfreeze = action("unfreezeNode", onNode).or("unfreezeCluster", onCluster).or("unfreezeTenant", onTenant).
			or("unfreezeSystem", onSystem)
)

// The actions that show the screen on which a person continues.
var (
	OpenApprovals    = action("listApprovals", onTenant)
	OpenAuthority    = action("getAuthority", onAuthority)
	OpenBackups      = action("listBackups", onSystem)
	OpenBundle       = action("getBundle", onBundle)
	OpenCertificates = action("listCertificates", onTenant)
	OpenChannels     = action("listTenantChannels", onTenant).or("listSystemChannels", onSystem)
	OpenCluster      = action("getCluster", onCluster)
	OpenDatabase     = action("getDatabase", onCluster)
	OpenFindings     = action("listFindings", onTenant)
	OpenNode         = action("getNode", onNode)
	OpenOrders       = action("listOrders", onAuthority)
	OpenScans        = action("listScans", onTenant)
)

// An Action is the form that a remedy has in the REST API. The zero Action is for a remedy that has none.
type Action struct {
	// routes has one entry for each kind of resource, the narrowest first.
	routes []Route
	name   string
}

// A Route is an operation ID of the OpenAPI document, and the pattern of the resources that the operation acts on.
type Route struct{ Operation, Pattern string }

// allRoutes is written only while the package is initialised.
var allRoutes []Route

// Routes returns those of all actions.
func Routes() []Route { return slices.Clone(allRoutes) }

func action(operation, pattern string) Action { return Action{}.or(operation, pattern) }

func (a Action) or(operation, pattern string) Action {
	r := Route{operation, pattern}
	allRoutes = append(allRoutes, r)
	return Action{routes: append(a.routes, r)}
}

// On binds the action to the resource with that full name, or to the one that contains it. Use it if that is not the resource
// of the problem.
func (a Action) On(name string) Action {
	a.name = name
	return a
}

// resolve returns empty strings if the name lies in no resource of the action's kinds.
func (a Action) resolve(name string) (operation, target string) {
	if a.name != "" {
		name = a.name
	}

	for _, r := range a.routes {
		if target, ok := r.resourceOf(name); ok {
			return r.Operation, target
		}
	}
	return "", ""
}

func (r Route) resourceOf(name string) (_ string, ok bool) {
	parts := strings.Split(r.Pattern, "/")
	for i, part := range parts {
		if collection := strings.Trim(part, "{}"); collection != part {
			parts[i] = resource.Segment(name, collection)
		}
	}
	return strings.Join(parts, "/"), !slices.Contains(parts, "")
}
