// Package expiry lists everything that expires, and warns of what CSM does not renew by itself.
//
// It owns no state. kinds.go has one entry for each kind, and a test requires an entry for each stored expiry.
package expiry

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// What renews an item.
const (
	ByCSM    = "csm"
	ByUse    = "use"
	ByPerson = "person"
	// ByNone is for an item that is meant to end.
	ByNone = "none"
)

// ExpiringItem is one thing that expires. For the nodes of a cluster, it is the first that does.
type ExpiringItem struct {
	Resource    string    `json:"resource" example:"system/apiKeys/7hq2mc4xk5tdw3yz"`
	Kind        string    `json:"kind" example:"api-key"`
	Label       string    `json:"label" example:"API key deploy of ci"`
	ExpireTime  time.Time `json:"expireTime" doc:"when it stops working unless it is renewed"`
	LastUseTime time.Time `json:"lastUseTime,omitzero" doc:"absent if no use is recorded; for a CA, when it signed its last certificate to expire"`
	RenewedBy   string    `json:"renewedBy" enum:"csm,use,person,none" doc:"use: it lasts while it is in use; none: it is meant to end"`
	Owners      []string  `json:"owners,omitempty" example:"user:ci"`
	Remedy      string    `json:"remedy,omitempty" doc:"how a person renews it"`

	// start is when the present lifetime began.
	start time.Time
}

// Kind is one sort of items.
type Kind struct {
	Name string
	// Permission lets a caller see an item of another owner.
	Permission string
	// Columns names the stored expiries that the kind shows, as table.column.
	Columns string
	// Query selects the resource, a label, the start, the expiry, the last use or 0, and the owners, one in each line.
	// Times are in milliseconds, and the table "at" has the present one in its column "now".
	Query string
	// RenewedBy and Remedy apply to the rows of Query. In Remedy, {name}, {id} and {tenant} are those of the resource.
	RenewedBy, Remedy string
	// Alert is the severity of the condition before an item expires. It is empty if another package warns, or none needs to.
	Alert string

	// command is the next one for that condition, with the placeholders of Remedy. It may be empty.
	command string
	action  health.Action
	// read replaces selectItems.
	read func(*Catalog, context.Context, Kind) ([]ExpiringItem, error)
}

// Catalog reads the items of all kinds.
type Catalog struct {
	Env         feature.Env
	People      *access.People
	Authorities *authority.Authorities
	UsedBy      cadeps.Finder
	AppCerts    *appcerts.Index
	APIPort     *apitls.Port
	Login       login.Config
	Ledger      ledger.Ledger
	// Files holds the paths of the certificates in the configuration, by their keys.
	Files map[string]string

	mu sync.Mutex
	// owners remembers whom Conditions has warned, by resource. The end of an alert is sent after its resource is deleted.
	owners map[string][]string
	// names is the last result of namesOf.
	names map[[sha256.Size]byte]leafNames
	// ports holds the items of nodePorts, which decodes a report of every node.
	ports state.Memo[[]ExpiringItem]
}

// Items returns the items of the kinds that include accepts. If a kind fails, it still returns the others.
func (c *Catalog) Items(ctx context.Context, include func(Kind) bool) (all []ExpiringItem, failed error) {
	for _, k := range Kinds {
		if !include(k) {
			continue
		}
		items, err := c.itemsOf(ctx, k)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("read the expiries of kind %s: %w", k.Name, err))
		}
		for _, item := range items {
			item.Kind = k.Name
			all = append(all, item)
		}
	}
	return all, failed
}

func (c *Catalog) itemsOf(ctx context.Context, k Kind) ([]ExpiringItem, error) {
	if k.read == nil {
		k.read = (*Catalog).selectItems
	}
	return k.read(c, ctx, k)
}

func (c *Catalog) selectItems(ctx context.Context, k Kind) ([]ExpiringItem, error) {
	return c.selectItemsWith(ctx, k)
}

// selectItemsWith is for a query that has parameters.
func (c *Catalog) selectItemsWith(ctx context.Context, k Kind, args ...any) ([]ExpiringItem, error) {
	return state.Select(ctx, c.Env.Store, func(row state.Scanner) (i ExpiringItem, err error) {
		var owners string
		err = row.Scan(&i.Resource, &i.Label, state.Millis(&i.start), state.Millis(&i.ExpireTime), state.Millis(&i.LastUseTime), &owners)
		i.Owners, i.RenewedBy, i.Remedy = subjectsOf(owners), k.RenewedBy, remedyFor(k.Remedy, i.Resource)
		return i, err
	}, `WITH at (now, unused_ms, keys_renew) AS (VALUES (?, ?, ?)) `+k.Query,
		append([]any{c.Env.Clock.Now().UnixMilli(), c.Login.DisableUnusedAfter.Milliseconds(), c.Login.RenewsKeys()}, args...)...)
}

// remedyFor fills in Kind.Remedy. A strings.Replacer would cost more to build than the row costs to read.
func remedyFor(remedy, name string) string {
	remedy = strings.ReplaceAll(remedy, "{tenant}", resource.Segment(name, "tenants"))
	remedy = strings.ReplaceAll(remedy, "{id}", resource.Last(name))
	return strings.ReplaceAll(remedy, "{name}", name)
}
