package effect

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// when returns one effect if the condition holds.
func when(condition bool, action, name, permissions string) []effect {
	if !condition {
		return nil
	}
	return always(action, name, permissions)
}

func always(action, name, permissions string) []effect {
	return []effect{{action: action, resource: name, permissions: permissions}}
}

const makeBundle = "bundle:create bundle:renew accessRequest:create"

// effectsOf returns the effects of a command. testdata/unguarded.txt lists the commands that never have one.
func (g guard) effectsOf(ctx context.Context, command proto.Message) ([]effect, error) {
	switch c := command.(type) {
	// Signing a certificate. Nodes and gateways renew unattended, so the effect lies with the command that gives them names.
	case *clusterv1.RecordCertificate:
		if c.Tenant == "" || c.Node != "" || state.OnlyTries(ctx) { // the plans of other routes try one too
			return nil, nil
		}
		if c.Template == issuance.TemplateLoader && authority.IsPeerName(c.Issuer) {
			return always(plan.ReachData, resource.Tenant(c.Tenant), "cluster:load"), nil
		}
		return []effect{{plan.Issue, c.Template, resource.Tenant(c.Tenant), "certificate:issue " + makeBundle}}, nil
	case *clusterv1.CertifyCA:
		return always(plan.SignCA, c.Issuer, "issuer:sign"), nil
	case *clusterv1.CreateGateway:
		return always(plan.Issue, c.Name, "gateway:create"), nil
	case *clusterv1.UpdateGateway:
		old, err := gateway.Kind.Get(ctx, g.store, c.Gateway.GetName())
		return when(old.Host != c.Gateway.GetHost(), plan.Issue, old.Name, "gateway:update"), err
	case *clusterv1.CreateNodeToken:
		return always(plan.AddNode, c.Cluster, "joinToken:create node:rejoin"), nil
	case *clusterv1.CreateNetworkToken:
		return always(plan.AddNode, c.Token.GetCluster(), "joinToken:create"), nil
	case *clusterv1.ReplaceNode:
		return always(plan.AddNode, c.Token.GetCluster(), "node:replace"), nil
	case *clusterv1.DecideJoinRequest:
		return when(c.Approve, plan.AddNode, tenantOf(c.Name), "request:approve node:approve"), nil
	case *clusterv1.SetNodeNames:
		return always(plan.AddNode, c.Node, "node:setNames"), nil
	case *clusterv1.SetPodRule:
		return always(plan.AddNode, c.Name, "podRule:set"), nil
	case *clusterv1.SetPushTarget:
		return always(plan.AddNode, c.Name, "pushTarget:set"), nil

	// Importing a CA.
	case *clusterv1.AddExternalAnchor:
		return slices.Concat(always(plan.ImportCA, c.Cluster, "anchor:add"), always(plan.AddNode, c.Cluster, "anchor:add")), nil
	case *clusterv1.CreateAuthority:
		return when(authority.FromOutside(c.Root), plan.ImportCA, c.Name, "authority:create issuer:create signer:set"), nil
	case *clusterv1.SetSigner:
		return always(plan.ImportCA, c.Authority, "signer:set"), nil

	// Ending a CA, and revoking.
	case *clusterv1.SetIssuerState:
		return g.ofRetirement(ctx, c.Issuer)
	case *clusterv1.StartRotation:
		return when(c.Emergency, plan.RetireRoot, c.Cluster, "rotation:retire"), nil
	case *clusterv1.RetireRotation:
		return always(plan.RetireRoot, c.Name, "rotation:retire"), nil
	case *clusterv1.RevokeCertificate:
		return g.ofRevocation(ctx, tenantOf(c.Name), []string{c.Name}, ledger.Reason(c.Reason))
	case *clusterv1.RevokeCertificates:
		var names []string
		for _, sum := range c.Sha256 {
			names = append(names, ledger.Name(c.Tenant, sum))
		}
		return g.ofRevocation(ctx, resource.Tenant(c.Tenant), names, ledger.Reason(c.Reason))
	case *clusterv1.RevokeSerials:
		if !c.FromKeyspace {
			return g.ofSerials(ctx, c)
		}
	case *clusterv1.DeleteApplication:
		return when(g.store.InForce(state.Release13), plan.Revoke, c.Name, "application:delete"), nil
	case *clusterv1.RevokeBundle:
		b, err := g.bundle(ctx, c.Name)
		return when(!b.Temporary(), plan.Revoke, tenantOf(c.Name), "bundle:revoke accessReview:decide"), err

	// Exporting a key.
	case *clusterv1.TakeKey:
		return always(plan.ExportKey, resource.Tenant(c.Tenant), "certificateKey:take"), nil
	case *clusterv1.LinkBundleVersion:
		return g.ofDownload(ctx, c.Name, c.Number)
	case *clusterv1.DownloadBundleVersion:
		if len(c.LinkSha256) == 0 { // making the link had the effect
			return g.ofDownload(ctx, c.Name, c.Number)
		}

	// Granting a role.
	case *clusterv1.GrantRole:
		return always(plan.GrantRole, c.Scope, "roleBinding:create"), nil
	case *clusterv1.SetRole:
		return when(c.Revision != 0, plan.GrantRole, c.Name, "role:update"), nil
	case *clusterv1.SetTrustRule:
		return slices.Concat(when(c.Role != "", plan.GrantRole, c.Scope, "roleBinding:create"),
			when(c.Revision != 0, plan.GrantRole, c.Name, "trustRule:update")), nil

		// Reaching a ring's data.
	case *clusterv1.StartMigration:
		return when(c.Spec.GetGoal() == securing.Secure, plan.ReachData, c.Spec.GetCluster(), "migration:secure"), nil
	case *clusterv1.TakeOverMigration:
		return always(plan.ReachData, resource.Parent(c.Migration), "migration:secure"), nil
	case *clusterv1.BeginBundleVersion:
		return always(plan.ReachData, tenantOf(c.Name), makeBundle), nil
	case *clusterv1.ExtendBundleVersion:
		return always(plan.ReachData, tenantOf(c.Name), "bundle:renew"), nil
	case *clusterv1.SetDatabaseRoles:
		return ofRoles(c), nil
	case *clusterv1.UpdateDatabaseRole:
		return always(plan.ReachData, c.Name, "databaseRole:update"), nil
	}
	return nil, nil
}

func ofRoles(c *clusterv1.SetDatabaseRoles) []effect {
	if slices.ContainsFunc(c.Changes, declaresSuperuser) {
		return always(plan.ReachData, c.Cluster, "database:administer")
	}

	declares := len(c.Groups) > 0 || slices.ContainsFunc(c.Changes, declaresRole)
	return when(declares, plan.ReachData, c.Cluster, "database:apply databaseRole:create")
}

func declaresSuperuser(c *clusterv1.DatabaseRoleChange) bool {
	return len(c.Spec) > 0 && c.Source == database.FromShell
}

// declaresRole is false for the end of a role, and for the roles that follow from a bundle or a declared group.
func declaresRole(c *clusterv1.DatabaseRoleChange) bool {
	return len(c.Spec) > 0 && c.Source != database.FromBundle && c.Source != database.FromGroup
}

func isRoot(i authority.Issuer) bool { return i.Kind == authority.Root }

func (g guard) ofRetirement(ctx context.Context, issuer string) ([]effect, error) {
	return state.Read(ctx, g.store, func(ctx context.Context, q state.Querier) ([]effect, error) {
		found, err := authority.ReadIssuers(ctx, q, `name = ?`, issuer)
		if len(found) == 0 || isRoot(found[0]) { // one that this controller does not know yet may be a root
			return always(plan.RetireRoot, issuer, "issuer:retire"), err
		}
		return always("", issuer, "issuer:retire issuer:create authority:create"), err // a successor retires it too
	})
}

// ofRevocation fails for a certificate that this controller does not know yet, because it may be that of a CA.
func (g guard) ofRevocation(ctx context.Context, tenant string, names []string, why ledger.Reason) ([]effect, error) {
	return state.Read(ctx, g.store, func(ctx context.Context, q state.Querier) (out []effect, err error) {
		for _, name := range names {
			if isCA, err := ledger.IsCA(ctx, q, name); err != nil {
				return nil, err
			} else if !isCA {
				continue
			}
			stopped, err := authority.StoppedBy(ctx, q, name, why)
			if err != nil {
				return nil, err
			}
			e := effect{resource: name, permissions: "issuer:retire"}
			if slices.ContainsFunc(stopped, isRoot) {
				e.action = plan.RetireRoot
			}
			out = append(out, e)
		}
		return append(out, always(plan.Revoke, tenant, "certificate:revoke")...), nil
	})
}

// ofSerials takes an unrecorded certificate for that of a CA if its issuer signs CAs. Apply refuses a recorded CA.
func (g guard) ofSerials(ctx context.Context, c *clusterv1.RevokeSerials) ([]effect, error) {
	return state.Read(ctx, g.store, func(ctx context.Context, q state.Querier) ([]effect, error) {
		out := always(plan.Revoke, resource.Tenant(c.Tenant), "certificate:revoke")
		above, err := state.Collect(ctx, q, state.Text, `SELECT name FROM issuers WHERE kind <> ?`, string(authority.Issuing))
		for _, issuer := range above {
			named := slices.ContainsFunc(c.Revocations, func(r *clusterv1.SerialRevocation) bool { return r.Issuer == issuer })
			out = append(out, when(named, "", issuer, "issuer:retire")...)
		}
		return out, err
	})
}

// ofDownload finds no effect if the file holds no key, or if a second person has approved the temporary access.
func (g guard) ofDownload(ctx context.Context, name string, number uint32) ([]effect, error) {
	b, err := g.bundle(ctx, name)
	if err != nil {
		return nil, err
	}
	v, err := b.Version(number)
	return when(!v.ClientKey && !b.Temporary(), plan.ExportKey, tenantOf(name), "bundle:download"), err
}

func (g guard) bundle(ctx context.Context, name string) (bundle.Bundle, error) {
	return state.Read(ctx, g.store, func(ctx context.Context, q state.Querier) (bundle.Bundle, error) { return bundle.Get(ctx, q, name) })
}
