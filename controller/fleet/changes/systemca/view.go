package systemca

import (
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// viewLoader loads a View from the state.
type viewLoader struct {
	ctx context.Context
	q   state.Querier
	now time.Time
	r   row

	sys   *authority.Authority
	sums  map[phases.Side]string // SHA-256 of each root, in hex
	seen  map[string]sightingRow
	named map[string]string
	stray map[string]bool
}

// sightingRow is a row of identity_sightings.
type sightingRow struct {
	issuer string
	leaf   []byte
	trusts []string
	at     time.Time
}

// loadView reads the view of a rotation.
func loadView(ctx context.Context, q state.Querier, now time.Time, r row) (View, error) {
	s := &viewLoader{ctx: ctx, q: q, now: now, r: r, sums: map[phases.Side]string{}}
	v := View{Now: now, Phase: r.phase, Paused: r.paused, Turn: r.turn, KeyLost: r.keyLost()}
	if z, err := freeze.At(ctx, q, fleetdb.System, now); err != nil {
		return v, err
	} else if z != nil {
		v.Frozen = z.Describe()
	}
	var err error
	if s.sys, err = authority.InState(ctx, q, authority.SystemName); err != nil {
		return v, err
	}
	for _, i := range s.sys.Issuers {
		sum := certificate.Hex(certificate.Fingerprint(i.Certificate.Raw))
		switch i.Name {
		case r.before:
			s.sums[phases.Before] = sum
		case r.after:
			s.sums[phases.After], v.newPin = sum, identity.Pin(i.Certificate)
			if left := i.Certificate.NotAfter.Sub(now); left < 24*time.Hour || now.Before(i.Certificate.NotBefore) {
				v.Signer = "the root that comes is not valid for another day"
			}
		}
	}
	if s.seen, err = currentSightings(ctx, q); err != nil {
		return v, err
	}
	if s.named, err = readExceptions(ctx, q, r.name); err != nil {
		return v, err
	}
	if r.phase.Undo() {
		if err := s.loadStrays(); err != nil {
			return v, err
		}
	}
	for _, read := range []func() ([]Identity, error){s.loadControllers, s.loadAgents, s.loadAdmins} {
		some, err := read()
		if err != nil {
			return v, err
		}
		v.Identities = append(v.Identities, some...)
	}
	if rootExpired(s.sys, now) {
		v = v.withoutOperator(r.since)
	}
	return v, nil
}

// withSighting fills in an identity from its last sighting.
func (s *viewLoader) withSighting(x Identity, id identity.ID) Identity {
	x.id = id.String()
	x.Leaf, x.Named = phases.Unknown, s.named[x.id]
	x.Stray = s.stray[x.id]
	if k, ok := s.seen[x.id]; ok {
		x.Leaf, x.Seen = s.sideOfIssuer(k.issuer), k.at
		x.TrustsBefore, x.TrustsAfter = slices.Contains(k.trusts, s.sums[phases.Before]), slices.Contains(k.trusts, s.sums[phases.After])
	}
	return x
}

// loadStrays finds identities whose last seen leaf is older than a certificate from the root that is being rolled back.
func (s *viewLoader) loadStrays() error {
	last, err := lookup.LastOf(s.ctx, s.q, s.r.after, s.now)
	if err != nil {
		return err
	}
	s.stray = map[string]bool{}
	for id, l := range last {
		k, ok := s.seen[id]
		if !ok {
			continue
		}
		leaf, err := lookup.IdentityLeaf(s.ctx, s.q, id, hex.EncodeToString(k.leaf))
		if err != nil {
			return err
		}
		s.stray[id] = leaf.Seq < l.Seq
	}
	return nil
}

func (s *viewLoader) sideOfIssuer(issuer string) phases.Side {
	switch issuer {
	case s.r.before:
		return phases.Before
	case s.r.after:
		return phases.After
	}
	return phases.Neither
}

func (s *viewLoader) loadControllers() (out []Identity, err error) {
	all, err := members.List(s.ctx, s.q)
	for _, m := range all {
		if m.Trusted() {
			out = append(out, s.withSighting(Identity{Kind: Controller, Name: resource.Controller(m.Name)},
				identity.ControllerID(s.sys.TrustDomain, m.Name)))
		}
	}
	return out, err
}

func (s *viewLoader) loadAgents() (out []Identity, err error) {
	all, err := registry.Agents(s.ctx, s.q)
	for _, g := range all {
		out = append(out, s.withSighting(Identity{Kind: Agent, Name: g.Node, Connected: g.Connected},
			identity.AgentID(s.sys.TrustDomain, g.UID, g.Incarnation)))
	}
	return out, err
}

// loadAdmins returns the active administrators. The ledger gives the root of each certificate, and the API reports its use.
func (s *viewLoader) loadAdmins() (out []Identity, err error) {
	all, err := access.InState(s.ctx, s.q)
	for _, a := range all {
		if err != nil || a.State != access.Active {
			continue
		}
		id := identity.AdminID(s.sys.TrustDomain, shortName(a.Name)).String()
		x := Identity{Kind: Admin, Name: a.Name, Named: s.named[id], id: id}
		var l lookup.Leaf
		if l, err = lookup.IdentityLeaf(s.ctx, s.q, id, a.Certificate); err != nil {
			return nil, err
		}
		if k, ok := s.seen[id]; ok && (a.Certificate == hex.EncodeToString(k.leaf) || a.Certificate == "" && k.issuer == l.Issuer) {
			x.Seen = k.at
		}
		if x.Leaf = s.sideOfIssuer(l.Issuer); !l.NotAfter.After(s.now) {
			continue // expired: the administrator needs a new certificate anyway
		}
		out = append(out, x)
	}
	return out, err
}

// currentSightings returns the sightings of the current era. It ignores those restored from a backup, because peers may have
// changed since.
func currentSightings(ctx context.Context, q state.Querier) (map[string]sightingRow, error) {
	return readSightings(q.QueryContext(ctx, selectSightings))
}

// sightingsOf is like currentSightings, but only for the given identities.
func sightingsOf(ctx context.Context, q state.Querier, ids []string) (map[string]sightingRow, error) {
	list, err := json.Marshal(ids)
	if err != nil {
		return nil, err
	}
	return readSightings(q.QueryContext(ctx, selectSightings+` AND identity IN (SELECT value FROM json_each(?))`, string(list)))
}

const selectSightings = `SELECT identity, issuer, leaf_sha256, trusts, seen_ms FROM identity_sightings
	WHERE revision > (SELECT coalesce(max(idx), 0) FROM eras)`

func readSightings(rows *sql.Rows, err error) (map[string]sightingRow, error) {
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := map[string]sightingRow{}
	for rows.Next() {
		var id, trusts string
		var x sightingRow
		var ms int64
		if err := rows.Scan(&id, &x.issuer, &x.leaf, &trusts, &ms); err != nil {
			return nil, err
		}
		if err := json.Unmarshal([]byte(trusts), &x.trusts); err != nil {
			return nil, err
		}
		x.at = state.Time(ms)
		out[id] = x
	}
	return out, rows.Err()
}

func readExceptions(ctx context.Context, q state.Querier, rotation string) (map[string]string, error) {
	rows, err := q.QueryContext(ctx,
		`SELECT identity, reason FROM system_rotation_exceptions WHERE rotation = ? ORDER BY identity`, rotation)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := map[string]string{}
	for rows.Next() {
		var id, reason string
		if err := rows.Scan(&id, &reason); err != nil {
			return nil, err
		}
		out[id] = reason
	}
	return out, rows.Err()
}

// sortedHex returns sums as a row stores them: in hex and sorted.
func sortedHex(sums [][]byte) []string {
	out := []string{}
	for _, s := range sums {
		out = append(out, hex.EncodeToString(s))
	}
	slices.Sort(out)
	return out
}
