// Package bundle owns the record of Secure Connect Bundles: which exist, their versions, and when each version ends.
//
// Each version has its own certificate and its own login role, and is recorded before either exists. Every command that
// ends a version also ends its role. A version's file can be downloaded only once. Package lifecycle makes the
// certificate, the role and the file.
package bundle

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// DownloadWithin is how long a version waits for its download. It then ends unused.
	DownloadWithin = 24 * time.Hour
	// createWithin is how long the creation of a version may take. After that its controller must have stopped, so the
	// version ends.
	createWithin = 5 * time.Minute
	// keepEnded is how long an ended version stays on record.
	keepEnded = 90 * 24 * time.Hour

	maxPerTenant = 5000
	// maxLive limits the versions of a bundle that work at once, and maxEnded those that stay on record.
	maxLive, maxEnded = 4, 20
)

// State is the state of a version or a bundle.
type State string

// A version moves through these states in order. It can skip to Ending from each earlier one.
const (
	Creating State = "creating"
	// Waiting means that the file is ready for its download.
	Waiting State = "waiting"
	Active  State = "active"
	// Ending lasts until every node is proved to refuse the version's role. One of the last three states follows.
	Ending  State = "ending"
	Revoked State = "revoked"
	Expired State = "expired"
	Failed  State = "failed"
)

// Works reports whether the file of a version in this state gives access.
func (s State) Works() bool { return s == Waiting || s == Active }

// Live reports whether a version in this state works, or is about to.
func (s State) Live() bool { return s == Creating || s.Works() }

// RolePrefix begins the name of each version's login role.
const RolePrefix = "bundle_"

// Spec is what all versions of a bundle share.
type Spec struct {
	// Cluster and Application are full names. A temporary bundle and a node's have no application.
	Cluster, Application string
	// Owner is a subject, such as user:alice, or the full name of a node.
	Owner string
	// Roles are the database roles that each version's login role is granted.
	Roles                []string
	Keyspace, Datacenter string
	// Gateway is the ID of one of the cluster's gateways, or empty to choose by Datacenter.
	Gateway string
	// Validity is the lifetime of each version, or 0 for that of the template.
	Validity time.Duration
	// Until is when a temporary bundle ends. It is zero for all others.
	Until time.Time
}

// Temporary reports whether the bundle is a person's access for a limited time.
func (s Spec) Temporary() bool { return !s.Until.IsZero() }

// IsOfNode reports whether the agent of the node Owner keeps the bundle, for Medusa.
func (s Spec) IsOfNode() bool { return strings.HasPrefix(s.Owner, s.Cluster+"/nodes/") }

// Bundle is a series of files with which one application or person reaches one cluster.
type Bundle struct {
	// Name is tenants/T/bundles/ID.
	Name string
	Spec
	CreateTime time.Time
	Revision   uint64
	// Versions has at least one entry, oldest first.
	Versions []Version
}

// Version is one file of a bundle.
type Version struct {
	Number uint32
	State  State
	// Outcome is the state that follows Ending. Failure says why it is Failed.
	Outcome State
	Failure string
	// Role is the version's login role, and Identity the SPIFFE ID in its certificate.
	Role, Identity string
	// Login is "certificate", "password" or "none".
	Login string
	// Unrevocable says why the ring cannot end this version's sessions. It is empty if it can.
	Unrevocable string
	// ClientKey is true if the requester made the private key.
	ClientKey bool
	// Leaked is true if its file was reported as leaked. It then cannot renew itself, and its key is blocked when it ends.
	Leaked bool
	// Certificate and Authority are full names. Anchors holds the SHA-256 of each CA that the file trusts, in hex.
	Certificate, Authority string
	Anchors                []string
	// Overlap is how long older versions work after this one is downloaded.
	Overlap time.Duration

	CreateTime, DownloadTime, RenewTime, NotAfter time.Time
	// EndTime is when a live version is due to end. For any other version it is when the version stopped being live.
	EndTime time.Time
}

// Name returns the full name of a bundle.
func Name(tenant, id string) string { return resource.Tenant(tenant) + "/bundles/" + id }

// Newest returns the latest version, in whatever state.
func (b Bundle) Newest() Version { return b.Versions[len(b.Versions)-1] }

// Current returns the latest version that works. If none does, it returns the latest one.
func (b Bundle) Current() Version {
	for _, v := range slices.Backward(b.Versions) {
		if v.State.Works() {
			return v
		}
	}
	return b.Newest()
}

// Live returns the versions that work, or are about to.
func (b Bundle) Live() []Version {
	return slices.DeleteFunc(slices.Clone(b.Versions), func(v Version) bool { return !v.State.Live() })
}

// State returns Active if any version is live, or else Ending if any is ending. Otherwise it returns the outcome of the
// version that ended last.
func (b Bundle) State() State {
	switch {
	case len(b.Live()) > 0:
		return Active
	case slices.ContainsFunc(b.Versions, func(v Version) bool { return v.State == Ending }):
		return Ending
	}
	return b.outcome()
}

// outcome returns how the last version ended. A renewal that failed does not count.
func (b Bundle) outcome() State {
	last := b.Versions[0]
	for _, v := range b.Versions {
		if last.Outcome == Failed || v.Outcome != Failed && !v.EndTime.Before(last.EndTime) {
			last = v
		}
	}
	return last.Outcome
}

// Version returns the version with this number.
func (b Bundle) Version(number uint32) (Version, error) {
	i := slices.IndexFunc(b.Versions, func(v Version) bool { return v.Number == number })
	if i < 0 {
		id := resource.Last(b.Name)
		return Version{}, fault.New(fault.NotFound, "no-bundle-version", "the bundle %s has no version %d", id, number).
			Do("`csm bundle get %s` shows its versions", id)
	}
	return b.Versions[i], nil
}

// Trusts reports whether the version's file holds all these anchors, given by SHA-256 in hex.
func (v Version) Trusts(anchors []string) bool {
	return !slices.ContainsFunc(anchors, func(a string) bool { return !slices.Contains(v.Anchors, a) })
}

// CheckDownload returns an error unless the file of a version can be downloaded now.
func (b Bundle) CheckDownload(v Version, now time.Time) error {
	id := resource.Last(b.Name)
	remedy := "get a new file with `csm bundle renew " + id + "`"
	if b.Temporary() {
		remedy = "request access again"
	}
	if b.IsOfNode() {
		remedy = "only the node's agent gets this file; to make it fetch a new one, run `csm bundle revoke " + id + "`"
	}

	switch {
	case !v.DownloadTime.IsZero():
		return fault.New(fault.Conflict, "already-downloaded", "version %d of the bundle %s was downloaded at %s, and CSM keeps no copy",
			v.Number, id, v.DownloadTime.UTC().Format(time.RFC3339)).Do("%s", remedy)
	case v.State == Creating:
		return fault.New(fault.Unavailable, "bundle-creating", "version %d of the bundle %s is still being made", v.Number, id).
			Do("try again in a few seconds")
	case v.State != Waiting || !now.Before(v.EndTime):
		return fault.New(fault.Conflict, "bundle-ended", "version %d of the bundle %s has ended", v.Number, id).Do("%s", remedy)
	}
	return nil
}

// CheckRenew returns an error unless the bundle can get another version.
func (b Bundle) CheckRenew() error {
	id := resource.Last(b.Name)
	switch live := len(b.Live()); {
	case b.Temporary():
		return fault.New(fault.Refused, "bundle-temporary", "the bundle %s is temporary and cannot be renewed", id).
			Do("request access again with `csm db access request`")
	case live == 0 && b.outcome() == Revoked:
		return fault.New(fault.Conflict, "bundle-revoked", "the bundle %s is revoked", id).Do("make a new one with `csm bundle create`")
	case live >= maxLive:
		return fault.New(fault.Exhausted, "too-many-versions", "the bundle %s has %d versions that still work", id, live).
			Do("revoke an old one with `csm bundle revoke %s --version NUMBER`", id)
	}
	return nil
}
