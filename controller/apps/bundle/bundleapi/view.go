package bundleapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Bundle is a series of files with which one application or person reaches one cluster.
type Bundle struct {
	Name        string    `json:"name" example:"tenants/default/bundles/orders-prod-eu"`
	ETag        string    `json:"etag"`
	Revision    uint64    `json:"revision"`
	CreateTime  time.Time `json:"createTime,omitzero"`
	Application string    `json:"application,omitempty" doc:"absent for a person's temporary bundle"`
	Cluster     string    `json:"cluster"`
	Owner       string    `json:"owner" example:"user:alice"`
	Roles       []string  `json:"roles" doc:"database roles that the login role of each version is granted"`
	JMX         bool      `json:"jmx,omitempty" doc:"the current version can log in to JMX"`
	Keyspace    string    `json:"keyspace,omitempty"`
	Datacenter  string    `json:"datacenter,omitempty"`
	Gateway     string    `json:"gateway,omitempty"`
	Login       string    `json:"login" enum:"certificate,password,none"`
	State       string    `json:"state" enum:"active,ending,revoked,expired,failed" doc:"ending lasts until the nodes are proved to refuse it"`
	Version     uint32    `json:"version" doc:"the newest version that works; the times below are its own"`
	ExpireTime  time.Time `json:"expireTime,omitzero"`
	RenewTime   time.Time `json:"renewTime,omitzero"`
	RenewalDue  bool      `json:"renewalDue" doc:"renewTime has passed, or the cluster has a new CA"`
	NoAccess    bool      `json:"noAccess,omitempty" doc:"it can log in, but each of its roles is dropped or has no permission"`
	LastUseTime time.Time `json:"lastUseTime,omitzero" doc:"when a session of any version was last seen; short sessions can be missed"`
	Warnings    []string  `json:"warnings,omitempty"`
	Notes       []string  `json:"notes,omitempty" doc:"those of the warnings that need no action"`
	Next        string    `json:"next,omitempty" doc:"what its owner must do because the cluster has a new CA, and by when"`

	Versions []BundleVersion `json:"versions" doc:"oldest first"`

	// newCA is true if the current version is older than the cluster's CA.
	newCA    bool
	isOfNode bool
}

// BundleVersion is one file of a bundle.
type BundleVersion struct {
	Number       uint32    `json:"number"`
	State        string    `json:"state" enum:"creating,waiting,active,ending,revoked,expired,failed" doc:"waiting: not downloaded yet"`
	Role         string    `json:"role,omitempty" doc:"its own login role"`
	Identity     string    `json:"identity" doc:"the SPIFFE ID in its certificate"`
	Certificate  string    `json:"certificate,omitempty"`
	ClientKey    bool      `json:"clientKey,omitempty" doc:"the requester made the private key, and the file does not hold it"`
	Leaked       bool      `json:"leaked,omitempty" doc:"its file was reported as leaked"`
	CreateTime   time.Time `json:"createTime"`
	DownloadTime time.Time `json:"downloadTime,omitzero"`
	ExpireTime   time.Time `json:"expireTime" doc:"when it ends or ended; while it is waiting, the deadline of its download"`
	LastUseTime  time.Time `json:"lastUseTime,omitzero"`
	Detail       string    `json:"detail,omitempty" doc:"why it failed, what its end waits for, or how its end was proved"`

	login string
}

// viewer adds to bundles what other features know. It lives for one read transaction.
type viewer struct {
	q       state.Querier
	now     time.Time
	signers map[string]signer
	// brief skips the role of a bundle's only version, if that is live.
	brief bool
}

// signer is the authority of a cluster, and the SHA-256 of its roots. It is zero if the cluster no longer exists.
type signer struct {
	authority string
	roots     []string
}

// postdates reports whether a version is older than the cluster's CA.
func (s signer) postdates(v bundle.Version) bool {
	return s.authority != "" && (s.authority != v.Authority || !v.Trusts(s.roots))
}

// adviseOnNewCA returns "" if no version holds up a change of the cluster's CA.
func (w *viewer) adviseOnNewCA(ctx context.Context, b bundle.Bundle, s signer) (string, error) {
	current, cluster := b.Current(), resource.Last(b.Cluster)
	if b.IsOfNode() { // its agent does all of this
		return "", nil
	}
	if s.postdates(current) {
		return fmt.Sprintf("%s has a new CA. Renew this bundle now, and restart the application with the new file. "+
			"The present file works until %s at the latest. A rotation waits for it, unless an operator lets it break.",
			cluster, duration.FormatTime(current.NotAfter)), nil
	}

	old := slices.DeleteFunc(slices.Clone(b.Versions), func(v bundle.Version) bool { return !v.State.Works() || !s.postdates(v) })
	if len(old) == 0 {
		return "", nil
	}

	uses, err := bundle.ReadUses(ctx, w.q, b)
	old = slices.DeleteFunc(old, func(v bundle.Version) bool { return uses.Replaced(v, []bundle.Version{current}) })
	if len(old) == 0 || err != nil {
		return "", err
	}

	const goesOn = "A rotation goes on when you revoke the old version"
	text := fmt.Sprintf("%s has a new CA. Restart the application with version %d on every host before %s, when version %d ends. %s",
		cluster, current.Number, duration.FormatTime(old[0].EndTime), old[0].Number, goesOn)
	if current.Login != database.LoginNone {
		text += ", or within a quarter of an hour after CSM sees only the new one in use"
	}
	return text + ".", nil
}

func newViewer(q state.Querier, now time.Time) *viewer {
	return &viewer{q: q, now: now, signers: map[string]signer{}}
}

func readTenant(ctx context.Context, s *lifecycle.Service, tenant string) ([]Bundle, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]Bundle, error) {
		all, err := bundle.OfTenant(ctx, q, tenant)
		if err != nil {
			return nil, err
		}
		return newViewer(q, s.Clock.Now()).viewAll(ctx, all)
	})
}

// readOpen returns what conditions and metrics need: the versions that have not ended.
func readOpen(ctx context.Context, s *lifecycle.Service) ([]Bundle, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]Bundle, error) {
		all, err := bundle.ListOpen(ctx, q)
		if err != nil {
			return nil, err
		}
		w := newViewer(q, s.Clock.Now())
		w.brief = true
		return w.viewAll(ctx, all)
	})
}

func (w *viewer) viewAll(ctx context.Context, all []bundle.Bundle) (out []Bundle, err error) {
	out = make([]Bundle, len(all))
	for i := 0; i < len(all) && err == nil; i++ {
		out[i], err = w.view(ctx, all[i])
	}
	return out, err
}

func viewOfSpec(name string, s bundle.Spec) Bundle {
	return Bundle{Name: name, Application: s.Application, Cluster: s.Cluster, Owner: s.Owner, Roles: append([]string{}, s.Roles...),
		Keyspace: s.Keyspace, Datacenter: s.Datacenter, Gateway: s.Gateway, State: string(bundle.Active), Versions: []BundleVersion{},
		isOfNode: s.IsOfNode()}
}

func (w *viewer) view(ctx context.Context, b bundle.Bundle) (Bundle, error) {
	out, current := viewOfSpec(b.Name, b.Spec), b.Current()
	out.ETag, out.Revision, out.CreateTime, out.State = rest.Etag(b.Revision), b.Revision, b.CreateTime, string(b.State())
	out.Login, out.Version, out.ExpireTime = current.Login, current.Number, current.EndTime
	if current.State == bundle.Waiting {
		out.ExpireTime = current.NotAfter
	}
	if current.Unrevocable != "" {
		out.Warnings = append(out.Warnings, "CSM cannot end this bundle's access: "+current.Unrevocable)
	}
	if !b.Temporary() && current.State.Works() {
		s, err := w.signerOf(ctx, b.Cluster)
		if err != nil {
			return out, err
		}
		out.newCA = s.postdates(current)
		out.RenewTime, out.RenewalDue = current.RenewTime, out.newCA || !w.now.Before(current.RenewTime)
		if out.Next, err = w.adviseOnNewCA(ctx, b, s); err != nil {
			return out, err
		}
	}
	if current.State.Works() && !w.brief {
		var err error
		if out.NoAccess, err = w.hasNoAccess(ctx, b); err != nil {
			return out, err
		}
	}
	if out.NoAccess {
		out.Warnings = append(out.Warnings, "its roles give it no access any more; grant them a keyspace with `csm db grant`, or revoke it")
	}

	for _, v := range b.Versions {
		role, err := w.roleOf(ctx, b, v)
		if err != nil {
			return out, err
		}
		out.Versions = append(out.Versions, viewOfVersion(v, role))
		out.JMX = out.JMX || v.Number == current.Number && role.MayUseJMX()
	}
	out.LastUseTime = slices.MaxFunc(out.Versions, func(a, b BundleVersion) int { return a.LastUseTime.Compare(b.LastUseTime) }).LastUseTime
	return out, nil
}

// hasNoAccess is false for a role that CSM has no record of, because only the ring knows its grants.
func (w *viewer) hasNoAccess(ctx context.Context, b bundle.Bundle) (bool, error) {
	for _, name := range b.Roles {
		r, err := database.ReadRole(ctx, w.q, b.Cluster, name)
		if fault.Is(err, fault.NotFound) {
			return false, nil
		} else if err != nil {
			return false, fmt.Errorf("read the role %s: %w", name, err)
		}

		mayHaveMore := r.Declaration().FromSecuring // it keeps the keyspaces that it has created
		if r.Live() && (len(r.Grants)+len(r.MemberOf) > 0 || mayHaveMore) {
			return false, nil
		}
	}
	return len(b.Roles) > 0, nil
}

// roleOf returns the zero Role if CSM has no record of it.
func (w *viewer) roleOf(ctx context.Context, b bundle.Bundle, v bundle.Version) (database.Role, error) {
	if w.brief && len(b.Versions) == 1 && v.State.Live() {
		return database.Role{}, nil
	}
	role, err := database.ReadRole(ctx, w.q, b.Cluster, v.Role)
	if fault.Is(err, fault.NotFound) {
		return database.Role{}, nil
	}
	return role, err
}

func viewOfVersion(v bundle.Version, role database.Role) BundleVersion {
	out := BundleVersion{Number: v.Number, State: string(v.State), Identity: v.Identity, Certificate: v.Certificate, ClientKey: v.ClientKey,
		CreateTime: v.CreateTime, DownloadTime: v.DownloadTime, ExpireTime: v.EndTime, LastUseTime: role.LastUseTime, Detail: role.Problem,
		Leaked: v.Leaked, login: v.Login}
	if v.Login != database.LoginNone {
		out.Role = v.Role
	}
	switch {
	case v.State.Live(), v.State == bundle.Ending:
	case v.Failure != "":
		out.Detail = v.Failure
	case v.Unrevocable != "":
		out.Detail = "its access may not have ended: " + v.Unrevocable
	case role.Name == "" && v.Certificate != "":
		out.Detail = "CSM has no record of its role any more; make sure that the ring does not have it"
	case len(role.Proofs) > 0:
		out.Detail = fmt.Sprintf("the end of its role is proved on every node (%d)", len(role.Proofs))
	}
	return out
}

func (w *viewer) signerOf(ctx context.Context, cluster string) (signer, error) {
	if s, known := w.signers[cluster]; known {
		return s, nil
	}
	t, err := trust.TrustOf(ctx, w.q, cluster)
	if fault.Is(err, fault.NotFound) {
		return signer{}, nil
	} else if err != nil {
		return signer{}, err
	}
	ca, err := authority.InState(ctx, w.q, t.Authority)
	if err != nil {
		return signer{}, err
	}
	s := signer{authority: t.Authority}
	for _, der := range ca.Roots(w.now) {
		// A root that the nodes do not trust yet would not be in a new file either.
		if sum := certificate.Fingerprint(der); slices.ContainsFunc(t.Anchors, func(a []byte) bool { return string(a) == string(sum[:]) }) {
			s.roots = append(s.roots, certificate.Hex(sum))
		}
	}
	w.signers[cluster] = s
	return s, nil
}
