// Package plan defines what a controller says about a change before it makes it. The controller computes the plan, and
// every client shows the same one and confirms it by its hash.
//
// The package has no dependencies, because both the REST layer and csm import it.
package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Names in the REST API.
const (
	// Query is the query parameter that asks a write for its plan. The write then changes nothing.
	Query = "planOnly"
	// MediaType is the content type of a plan.
	MediaType = "application/vnd.csm.plan+json"
	// Header carries the hash of the plan that the caller has confirmed.
	Header = "CSM-Plan"
	// ApprovalHeader carries the name of an approval. A response sets it if the request waits for that approval. A
	// request sets it to use that approval.
	ApprovalHeader = "CSM-Approval"
	// WarningHeader carries a sentence about a successful request that the client shows to the user.
	WarningHeader = "CSM-Warning"
)

// Actions are the kinds of requests for which a tenant can require a second person.
const (
	// Issue is a request for an application's certificate. Tenants choose it by template.
	Issue        = "issue"
	RetireRoot   = "retire-root"
	Shred        = "shred"
	ExportKey    = "export-key"
	ChangePolicy = "change-policy"
	SignCA       = "sign-ca"
	Remediate    = "remediate"
	GrantRole    = "grant-role"
	ImportCA     = "import-ca"
	Revoke       = "revoke"
	// AddNode lets a host get the certificates of a node, or changes their names.
	AddNode = "add-node"
	// ReachData gives lasting access to the data of a ring.
	ReachData = "reach-data"
	// RelaxApprovals is a change that weakens the approval rules. It needs approval while the tenant has any rule.
	RelaxApprovals = "relax-approvals"
	// GrantAccess is temporary access to a ring, and RemoveAccess the removal of many members of a directory group. Both
	// always need approval.
	GrantAccess  = "grant-access"
	RemoveAccess = "remove-access"
)

// Plan describes a change.
type Plan struct {
	Verb    string   `json:"verb" example:"freeze" doc:"what is done; verb and name together are the plan's title"`
	Name    string   `json:"name" example:"tenants/default/clusters/prod-eu" doc:"resource that changes"`
	Effects []string `json:"effects" doc:"what the change does, one plain-text line each"`
	Grave   bool     `json:"grave" doc:"a click or --yes is not enough: the user types the resource's short name"`
	Hash    string   `json:"hash" example:"8c1f0e5a99d0b3c7" doc:"send it in the header CSM-Plan to confirm this plan"`
	Action  string   `json:"action,omitempty" example:"shred" doc:"kind of request, if a tenant can require approval for it"`
	// Template is set for requests with the action Issue.
	Template      string `json:"template,omitempty" example:"payments" doc:"template of the requested certificate"`
	NeedsApproval bool   `json:"needsApproval,omitempty" doc:"a second person must approve the request"`
	Secret        bool   `json:"secret,omitempty" doc:"the request or its response holds a secret: once it is approved, repeat the original request"`
	// Also lists the actions that the request has besides Action. A rule for any of them makes it wait.
	Also []string `json:"-"`
	// Version is what the plan depends on, usually the resource's ETag. The hash changes when it does.
	// Approvals store the hash, so a released plan with an Action must keep the wording of its Verb, Name and Version.
	Version string `json:"-"`
}

// Add appends an effect.
func (p *Plan) Add(format string, args ...any) {
	p.Effects = append(p.Effects, fmt.Sprintf(format, args...))
}

// Hash returns the hash of a plan. The formula never changes, so a hash stays valid during an upgrade.
func Hash(verb, name, version string) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{verb, name, version}, "\x00")))
	return hex.EncodeToString(sum[:8])
}
