package lifecycle

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Each node with Medusa has a bundle of its own, so that its key stays on the node and its access ends with the node.

const (
	medusaRole = "medusa"
	// medusaOverlap lets a restore finish with the login that it started with.
	medusaOverlap = 24 * time.Hour
	// unusedFor is how long a node may take to report that Medusa uses its new bundle.
	unusedFor = 15 * time.Minute
)

// nodeBundleName has a hash, because the IDs of a cluster and a node do not fit into one.
func nodeBundleName(node string) string {
	sum := sha256.Sum256([]byte(node))
	return bundle.Name(resource.Segment(node, "tenants"), fmt.Sprintf("medusa-%.40s-%x", resource.Last(node), sum[:5]))
}

// medusaTerms are what a node's bundle must have now.
type medusaTerms struct {
	spec      bundle.Spec
	authority string
	// anchors are SHA-256 sums in hex.
	anchors   []string
	securing  securing.Secured
	departure trust.Departure
}

// isOutdated reports whether a version lacks a CA or a login that the cluster has or is about to get, or has one too many.
// So is one that would expire soon after a release.
func (t medusaTerms) isOutdated(v bundle.Version) bool {
	if t.departure.Outdates(v.CreateTime, v.NotAfter) {
		return true
	}

	hasOtherCAs := v.Authority != t.authority || !v.Trusts(t.anchors) || slices.ContainsFunc(v.Anchors, func(sum string) bool {
		return !slices.Contains(t.anchors, sum)
	})
	return hasOtherCAs || t.securing.HasLogins && v.Login == database.LoginNone
}

// isCurrent reports whether a node can keep the version that it holds, which is zero if it has none.
func (t medusaTerms) isCurrent(held bundle.Version, now time.Time) bool {
	if held.Number == 0 || t.isOutdated(held) {
		return false
	}
	lead := held.RenewTime.Sub(held.CreateTime) / 10 // alerts start at RenewTime
	return now.Before(held.RenewTime.Add(-lead))
}

// MedusaFiles answers the agent of a node. The caller has verified that the agent is active, and has caught up with the leader.
func (s *Service) MedusaFiles(ctx context.Context, node, actor string, r *agentv1.GetMedusaFilesRequest) (*agentv1.GetMedusaFilesResponse, error) {
	none := &agentv1.GetMedusaFilesResponse{}
	if !s.Store.InForce(state.Release13) {
		return none, nil
	}
	ctx = approval.Exempt(ctx) // decided with the securing of the cluster, and no person gets the key

	terms, err := s.medusaTerms(ctx, node, r.HasOwnLogin)
	if err != nil {
		return nil, fmt.Errorf("read the CAs and the migrations of the cluster: %w", err)
	}
	b, err := s.Get(ctx, nodeBundleName(node))
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	if b.Name != "" && b.Owner != node {
		return nil, fault.New(fault.Conflict, "bundle-exists", "another bundle has the ID %s", resource.Last(b.Name)).
			Do("give Medusa a bundle by hand (docs/guides/tools.md#medusa)")
	}

	held := heldVersion(b, r.HeldSha256)
	if !terms.securing.HasRoles && held.Number == 0 {
		return none, nil
	}

	if !slices.Equal(b.Roles, terms.spec.Roles) { // all versions have the same roles, so the bundle must start again
		held = bundle.Version{}
	}
	if terms.isCurrent(held, s.Clock.Now()) {
		holdsRotation := func(v bundle.Version) bool { return v.Number < held.Number && terms.isOutdated(v) }
		return none, s.revokeWhere(ctx, b, actor, holdsRotation)
	}
	if len(r.Csr) == 0 {
		return &agentv1.GetMedusaFilesResponse{IsDue: true}, nil
	}

	d, err := s.checkMedusaOrder(ctx, Order{Name: nodeBundleName(node), Spec: terms.spec, Renew: held.Number != 0, Overlap: medusaOverlap,
		CSR: r.Csr, AllowUnrevocable: true, Actor: actor})
	if err != nil {
		return nil, err
	}
	if terms.securing.HasLogins = d.Login != database.LoginNone; terms.isCurrent(held, s.Clock.Now()) { // logins were turned off again
		return none, nil
	}

	// A node that loses its answers must not pile up versions.
	if err := s.revokeWhere(ctx, b, actor, func(v bundle.Version) bool { return v.Number != held.Number }); err != nil {
		return nil, err
	}
	return s.makeMedusaFiles(ctx, d)
}

// heldVersion returns the zero Version unless the certificate is that of an active one.
func heldVersion(b bundle.Bundle, sum []byte) bundle.Version {
	for _, v := range b.Versions {
		if v.State == bundle.Active && resource.Last(v.Certificate) == hex.EncodeToString(sum) {
			return v
		}
	}
	return bundle.Version{}
}

func (s *Service) medusaTerms(ctx context.Context, node string, hasOwnLogin bool) (medusaTerms, error) {
	cluster := resource.Parent(node)
	t := medusaTerms{spec: bundle.Spec{Cluster: cluster, Owner: node}}
	if !hasOwnLogin {
		t.spec.Roles = []string{medusaRole}
	}

	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (_ medusaTerms, err error) {
		if t.securing, err = s.ReadSecured(ctx, q, cluster); err != nil {
			return t, err
		}
		trusted, err := trust.TrustOf(ctx, q, cluster)
		if err != nil {
			return t, err
		}
		t.authority = trusted.Authority
		if t.departure, err = trust.DepartureOf(ctx, q, cluster, s.Clock.Now()); err != nil {
			return t, err
		}

		anchors, err := gateway.ClientAnchors(ctx, q, cluster)
		for _, der := range anchors {
			t.anchors = append(t.anchors, certificate.Hex(certificate.Fingerprint(der)))
		}
		return t, err
	})
}

func (s *Service) checkMedusaOrder(ctx context.Context, o Order) (*Draft, error) {
	nodes, err := s.Fleet.Facts(ctx, o.Spec.Cluster)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(nodes, func(n registry.Reported) bool { return n.Name == o.Spec.Owner && n.Instance.GetHasMedusa() })
	if at < 0 {
		return nil, fault.New(fault.Refused, "no-medusa", "%s has not reported Medusa", resource.Last(o.Spec.Owner)).
			Do("wait for the agent's next report")
	}
	o.Spec.Datacenter = nodes[at].Instance.Datacenter

	d, err := s.Check(ctx, o)
	if fault.HasReason(err, "role-impossible") {
		return nil, fault.From(err).Do("run `csm cluster secure %s`; while a run is in progress, add --app medusa", resource.Last(o.Spec.Cluster))
	}
	return d, err
}

func (s *Service) makeMedusaFiles(ctx context.Context, d *Draft) (*agentv1.GetMedusaFilesResponse, error) {
	if err := s.Make(ctx, d); err != nil {
		return nil, err
	}

	b, err := s.Get(ctx, d.Name)
	if err != nil {
		return nil, err
	}
	if b.Newest().Role != d.login.Role {
		return nil, state.Changed(d.Name)
	}

	archive, err := s.Download(ctx, d.Name, b.Newest().Number, d.Actor)
	if err != nil {
		return nil, err
	}
	files, _, err := bundlefile.Unpack(archive)
	if err != nil {
		return nil, fmt.Errorf("read the new bundle: %w", err)
	}

	return &agentv1.GetMedusaFilesResponse{IsDue: true, Chain: files["cert"], Anchors: files["ca.crt"],
		Username: strings.TrimSpace(string(files["username"])), Password: strings.TrimSpace(string(files["password"]))}, nil
}

func (s *Service) revokeWhere(ctx context.Context, b bundle.Bundle, actor string, match func(bundle.Version) bool) error {
	for _, v := range b.Live() {
		if !match(v) {
			continue
		}
		if err := s.RevokeVersion(ctx, b.Name, v.Number, "the agent replaces this version", actor); err != nil {
			return fmt.Errorf("end version %d of %s: %w", v.Number, resource.Last(b.Name), err)
		}
	}
	return nil
}

// SweepNodes revokes the bundles of removed nodes, those that Medusa no longer uses, and the versions that a replaced or stolen
// host has. The leader runs it.
func (s *Service) SweepNodes(ctx context.Context) error {
	all, err := state.Read(ctx, s.Store, bundle.ListOpen)
	if err != nil {
		return fmt.Errorf("list the bundles: %w", err)
	}

	byCluster := map[string][]bundle.Bundle{}
	for _, b := range all {
		if b.IsOfNode() && len(b.Live()) > 0 {
			byCluster[b.Cluster] = append(byCluster[b.Cluster], b)
		}
	}

	for cluster, bundles := range byCluster {
		err = errors.Join(err, s.sweepCluster(approval.Exempt(ctx), cluster, bundles)) // follows from the removal
	}
	return err
}

func (s *Service) sweepCluster(ctx context.Context, cluster string, bundles []bundle.Bundle) error {
	nodes, err := s.Fleet.Facts(ctx, cluster)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return fmt.Errorf("read the nodes of %s: %w", cluster, err)
	}

	byName := map[string]registry.Reported{}
	for _, n := range nodes {
		byName[n.Name] = n
	}

	ends, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]removal.End, error) {
		return removal.Ends(ctx, q, cluster, s.Clock.Now())
	})
	if err != nil {
		return err
	}

	for _, b := range bundles {
		if why := whyUnused(byName[b.Owner], s.Clock.Since(b.Newest().CreateTime)); why != "" {
			err = s.Revoke(ctx, b.Name, why, systemActor)
		} else {
			err = s.revokeEnded(ctx, b, ends)
		}
		if err != nil {
			return fmt.Errorf("revoke %s: %w", b.Name, err)
		}
	}
	return nil
}

// revokeEnded covers a node that lives on under its name. Its agent then asks for new files.
func (s *Service) revokeEnded(ctx context.Context, b bundle.Bundle, ends []removal.End) error {
	for _, v := range b.Live() {
		at := slices.IndexFunc(ends, func(e removal.End) bool { return e.Node == b.Owner && !v.CreateTime.After(e.Time) })
		if at < 0 {
			continue
		}
		if err := s.RevokeVersion(ctx, b.Name, v.Number, "its node was "+string(ends[at].Cause), systemActor); err != nil {
			return err
		}
	}
	return nil
}

// whyUnused returns "" for a node that cannot tell, such as one whose agent cannot read medusa.ini now.
func whyUnused(n registry.Reported, age time.Duration) string {
	if n.State != fleetdb.Active && n.State != fleetdb.Suspended {
		return "its node was removed, or its agent was revoked"
	}

	reported := n.Instance.GetMigration().GetDoors()
	if reported == nil || age < unusedFor {
		return ""
	}
	if reported.Medusa == nil || reported.Medusa.IsRead && !reported.Medusa.UsesAgentFiles {
		return "Medusa no longer uses it"
	}
	return ""
}
