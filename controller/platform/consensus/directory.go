package consensus

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// directory is the members table in memory, and the guard of the cluster port.
//
// While the table is known to be current (a leader confirmed it in the last few seconds), only keys in the table may
// connect. A controller that is new or was offline cannot know which members joined meanwhile. It accepts any
// controller with an unexpired certificate from the system CA, unless the key is known to be removed. That is safe for
// raft, which counts a peer's votes and entries only within its own configuration.
type directory struct {
	identity Identity
	now      func() time.Time
	// current reports whether a leader has recently confirmed our table.
	current func() bool

	mu sync.RWMutex
	// recorded is the table. list is the same with the addresses of advertised, and is what callers see.
	recorded, list []Member
	// advertised holds, by member id, an address that the table does not have yet.
	advertised map[string]string
	byKey      map[[32]byte]Member
	removed    map[[32]byte]bool
	// former names those of removed that a recovery or restore has left behind.
	former map[[32]byte]string
	era    members.Era
}

// reload rereads the members table.
func (d *directory) reload(ctx context.Context, store *state.Store) error {
	var list []Member
	var removed map[[32]byte]bool
	var former map[[32]byte]string
	var era members.Era
	err := store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if list, err = members.List(ctx, q); err != nil {
			return err
		}
		if era, err = members.LastEra(ctx, q); err != nil {
			return err
		}
		if former, err = members.Former(ctx, q); err != nil {
			return err
		}
		removed, err = members.RemovedKeys(ctx, q)
		return err
	})
	if err != nil {
		return err
	}
	byKey := map[[32]byte]Member{}
	for _, m := range list {
		byKey[m.Key] = m
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for id := range d.advertised {
		if addressOf(list, id) != addressOf(d.recorded, id) {
			delete(d.advertised, id)
		}
	}
	d.recorded, d.byKey, d.removed = list, byKey, removed
	d.former, d.era = former, era
	d.applyAdvertised()
	return nil
}

// redirect replaces the address of a member until the table has a new one for it.
func (d *directory) redirect(id, address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.advertised == nil {
		d.advertised = map[string]string{}
	}
	d.advertised[id] = address
	d.applyAdvertised()
}

func (d *directory) applyAdvertised() {
	d.list = slices.Clone(d.recorded)
	for i, m := range d.list {
		d.list[i].Address = cmp.Or(d.advertised[m.ID], m.Address)
	}
}

// recordedAddress is the address of a member in the table; empty if it is not there.
func (d *directory) recordedAddress(id string) string {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return addressOf(d.recorded, id)
}

func addressOf(list []Member, id string) string {
	if i := slices.IndexFunc(list, func(m Member) bool { return m.ID == id }); i >= 0 {
		return list[i].Address
	}
	return ""
}

// all returns every member, including pending ones, sorted by name.
func (d *directory) all() []Member {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.list
}

// eraAndMembers returns both from one reading of the state.
func (d *directory) eraAndMembers() (members.Era, []Member) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.era, d.list
}

func (d *directory) formerName(key [32]byte) (name string, isFormer bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	name, isFormer = d.former[key]
	return name, isFormer
}

// trusted is every approved member.
func (d *directory) trusted() []Member {
	var out []Member
	for _, m := range d.all() {
		if m.Trusted() {
			out = append(out, m)
		}
	}
	return out
}

func (d *directory) find(match func(Member) bool) (Member, bool) {
	for _, m := range d.all() {
		if match(m) {
			return m, true
		}
	}
	return Member{}, false
}

func (d *directory) name(id string) string {
	m, _ := d.find(func(m Member) bool { return m.ID == id })
	return m.Name
}

// Verify implements transport.Guard.
func (d *directory) Verify(chain []*x509.Certificate) (transport.Peer, error) {
	var p transport.Peer
	if len(chain) > 0 {
		p.Key = transport.KeyOf(chain[0])
	}
	d.mu.RLock()
	m, known := d.byKey[p.Key]
	gone := d.removed[p.Key]
	d.mu.RUnlock()
	v := identity.Verifier{
		Roots: d.identity.Roots, TrustDomain: d.identity.TrustDomain, Kinds: []identity.Kind{identity.Controller}, Now: d.now,
		IgnoreExpiry: func(*x509.Certificate) bool { return known && m.Trusted() || p.Key == d.identity.Key },
		Check: func(_ *x509.Certificate, id identity.ID) error {
			switch {
			case gone:
				return fault.New(fault.Refused, "removed-member", "the controller %s was removed from the system", id.Path).
					Do("wipe its data folder and let it join again with a new token")
			case known && m.Name != id.Path:
				return fault.New(fault.Unauthenticated, "wrong-identity", "the key of %q came with the name %s", m.Name, id)
			case !d.Allowed(p.Key):
				return fault.New(fault.Refused, "not-a-member", "the controller %s is not in the members table", id.Path).
					Do("list them: `csm system controllers`")
			}
			return nil
		},
	}
	id, err := v.Verify(chain)
	p.ID = id
	return p, err
}

// Allowed implements transport.Guard.
func (d *directory) Allowed(key [32]byte) bool {
	d.mu.RLock()
	m, known := d.byKey[key]
	gone := d.removed[key]
	d.mu.RUnlock()
	switch {
	case gone:
		return false
	case key == d.identity.Key:
		return true
	case known:
		return m.Trusted()
	}
	return !d.current()
}

// KeyAt implements transport.Guard.
func (d *directory) KeyAt(address string) ([32]byte, bool) {
	m, ok := d.find(func(m Member) bool { return m.Address == address && m.Trusted() })
	return m.Key, ok
}
