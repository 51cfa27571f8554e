package acme

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// OrderLifetime is how long a client has to validate the names of an order and to finalize it.
	OrderLifetime = 24 * time.Hour
	// keepFailed is how long a client can read why an order has failed.
	keepFailed = time.Hour
	// The limits of orders without a certificate, failed ones included.
	maxUnfinishedOfAccount   = 1000
	maxUnfinishedOfDirectory = 10_000
)

// The states of orders and authorizations (RFC 8555, 7.1.6).
const (
	Pending     = "pending"
	Ready       = "ready"
	Valid       = "valid"
	Invalid     = "invalid"
	Deactivated = "deactivated"
	Expired     = "expired"
)

// Order is a client's request for one certificate.
type Order struct {
	ID, Directory, Account string
	// Authorizations has one entry for each name. Orders never share one.
	Authorizations []Authorization
	// Replaces identifies a certificate as RFC 9773 does. Certificate is the full name of the issued one. Both may be empty.
	Replaces, Certificate string
	ExpireTime            time.Time
}

// Authorization is the proof for one DNS name, wildcard or IP address.
type Authorization struct {
	Name, Status string
	// Challenge is the type of the challenge that decided it. Error is an ACME error type, and Detail its text.
	Challenge, Error, Detail string
	DecideTime               time.Time
}

// NewOrderID returns an ID that begins with the time, so that new orders share the pages of their tables.
func NewOrderID(now time.Time) string { return fmt.Sprintf("%011x", now.UnixMilli()) + NewID() }

// Names returns the order's names.
func (o Order) Names() (names []string) {
	for _, z := range o.Authorizations {
		names = append(names, z.Name)
	}
	return names
}

// Token returns the token of an authorization's challenges. It is as unpredictable as the order's ID.
func (o Order) Token(position int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%d", o.ID, position))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Status returns the state of the order.
func (o Order) Status(now time.Time) string {
	has := func(status string) bool {
		return slices.ContainsFunc(o.Authorizations, func(z Authorization) bool { return z.Status == status })
	}
	switch {
	case o.Certificate != "":
		return Valid
	case has(Invalid) || has(Deactivated) || !now.Before(o.ExpireTime):
		return Invalid
	case has(Pending):
		return Pending
	}
	return Ready
}

// Order returns an order by its ID.
func (r Reader) Order(ctx context.Context, id string) (Order, error) {
	o, err := state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) (Order, error) { return readOrder(ctx, q, id) })
	for i := 0; i < len(o.Authorizations) && err == nil && r.Open != nil; i++ {
		z := &o.Authorizations[i]
		if z.Name, err = r.Open(ctx, z.Name); err == nil {
			z.Detail, err = r.Open(ctx, z.Detail)
		}
	}
	return o, err
}

func readOrder(ctx context.Context, q state.Querier, id string) (Order, error) {
	o := Order{ID: id}
	rows, err := state.Collect(ctx, q, func(row state.Scanner) (z Authorization, err error) {
		var names string
		var position int
		var created, decided int64
		if err := row.Scan(&o.Directory, &o.Account, &names, &o.Replaces, &o.Certificate, &created,
			&position, &z.Status, &z.Challenge, &z.Error, &z.Detail, &decided); err != nil {
			return z, err
		}
		if o.Authorizations == nil {
			for name := range strings.FieldsSeq(names) {
				o.Authorizations = append(o.Authorizations, Authorization{Name: name, Status: Pending})
			}
		}
		z.Name, z.DecideTime = o.Authorizations[position].Name, state.Time(decided)
		o.Authorizations[position], o.ExpireTime = z, state.Time(created).Add(OrderLifetime)
		return z, nil
	}, `SELECT directory, account, names, replaces, certificate, create_ms, coalesce(position, 0), coalesce(status, 'pending'),
		coalesce(challenge, ''), coalesce(error, ''), coalesce(detail, ''), coalesce(decide_ms, 0)
		FROM acme_orders LEFT JOIN acme_authorizations ON order_id = id WHERE id = ?`, id)
	_, err = one(rows, err, NoOrder)
	return o, err
}

// RecentOrders returns the IDs of up to limit orders of an account that have neither expired nor failed, newest first.
func (r Reader) RecentOrders(ctx context.Context, account string, now time.Time, limit int) ([]string, error) {
	return state.Select(ctx, r.Store, state.Text, `SELECT id FROM acme_orders WHERE account = ? AND create_ms > ?
		AND NOT EXISTS (SELECT 1 FROM acme_authorizations WHERE order_id = id AND status = 'invalid') ORDER BY id DESC LIMIT ?`,
		account, now.Add(-OrderLifetime).UnixMilli(), limit)
}

func createOrder(a *state.Apply, c *clusterv1.CreateAcmeOrder) (*clusterv1.Empty, error) {
	account, err := activeAccount(a, c.Account)
	if err != nil {
		return nil, err
	}
	if err := checkUnfinished(a, account); err != nil {
		return nil, err
	}
	if err := checkNotReplaced(a, c.Replaces); err != nil {
		return nil, err
	}
	if a.Now.Sub(account.OrderTime) > time.Hour {
		if _, err := a.Exec(`UPDATE acme_accounts SET order_ms = ? WHERE id = ?`, a.Now.UnixMilli(), account.ID); err != nil {
			return nil, err
		}
		a.Touch(state.Updated, account.Name())
	}
	_, err = a.Exec(`INSERT INTO acme_orders VALUES (?,?,?,?,?,?,'',?,?)`, c.Id, account.Directory, account.ID,
		strings.Join(c.Names, " "), len(c.Names), c.Replaces, a.Now.UnixMilli(), a.Now.Add(OrderLifetime).UnixMilli())
	return &clusterv1.Empty{}, err
}

func checkUnfinished(a *state.Apply, account Account) error {
	var all, own int
	err := a.QueryRow(`SELECT count(*), count(*) FILTER (WHERE account = ?) FROM acme_orders WHERE directory = ? AND certificate = ''`,
		account.ID, account.Directory).Scan(&all, &own)
	if err != nil || own < maxUnfinishedOfAccount && all < maxUnfinishedOfDirectory {
		return err
	}
	return fault.New(fault.Exhausted, "too-many-orders", "too many orders are unfinished: %d of this account, %d of the directory", own, all).
		Do("finish them, or wait: a failed order counts for an hour, an abandoned one for a day").After(keepFailed)
}

func checkNotReplaced(a *state.Apply, replaces string) error {
	if replaces == "" {
		return nil
	}
	var id string
	found, err := state.Found(a.QueryRow(`SELECT id FROM acme_orders WHERE replaces = ? AND replaces <> '' AND certificate <> ''`, replaces).Scan(&id))
	if found {
		return fault.New(fault.Conflict, "already-replaced", "another order has replaced this certificate").Do("order without replaces")
	}
	return err
}

// decideAuthorization keeps the first result of a challenge. Only a deactivation can follow a valid one.
func decideAuthorization(a *state.Apply, c *clusterv1.DecideAcmeAuthorization) (*clusterv1.Empty, error) {
	o, err := readOrder(a.Context(), a.Querier(), c.Order)
	if err != nil {
		return nil, err
	}
	if int(c.Index) >= len(o.Authorizations) || !a.Now.Before(o.ExpireTime) {
		return nil, NoOrder()
	}
	old := o.Authorizations[c.Index]
	if old.Status != Pending && (old.Status != Valid || c.Status != Deactivated) {
		return &clusterv1.Empty{}, nil
	}
	if _, err := a.Exec(`INSERT INTO acme_authorizations VALUES (?,?,?,?,?,?,?) ON CONFLICT DO UPDATE SET status = excluded.status`,
		c.Order, c.Index, c.Status, c.Challenge, c.Error, c.Detail, a.Now.UnixMilli()); err != nil {
		return nil, err
	}
	if c.Status != Deactivated {
		event := nameValidated.On(Account{ID: o.Account, Directory: o.Directory}.Name()).With("name", old.Name).With("challenge", c.Challenge)
		if c.Status == Invalid {
			event.Result, event.Code, event.Message = events.Refused, "challenge-failed", c.Detail
		}
		a.Record(event.With("order", c.Order))
	}
	if c.Status != Valid {
		_, err = a.Exec(`UPDATE acme_orders SET delete_ms = min(delete_ms, ?) WHERE id = ? AND certificate = ''`,
			a.Now.Add(keepFailed).UnixMilli(), c.Order)
	}
	return &clusterv1.Empty{}, err
}

// Guard is the ledger.Guard that finalizes an order. A certificate of an ACME account has its order's ID as its request
// ID. The order is then kept until the certificate expires.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	account, ours := strings.CutPrefix(a.Envelope.GetActor(), ActorPrefix)
	if !ours {
		return nil
	}
	n, err := state.Affected(a.Exec(`UPDATE acme_orders SET certificate = ?1, delete_ms = ?2
		WHERE id = ?3 AND account = ?4 AND certificate = '' AND create_ms > ?5
		AND size = (SELECT count(*) FROM acme_authorizations WHERE order_id = ?3 AND status = 'valid')
		AND EXISTS (SELECT 1 FROM acme_accounts WHERE id = ?4 AND NOT deactivated)`,
		ledger.Name(c.Tenant, ledger.Fingerprint(c)), c.NotAfterMs, c.RequestId, account, a.Now.Add(-OrderLifetime).UnixMilli()))
	if err == nil && n == 0 {
		return fault.New(fault.Refused, "order-not-ready", "the order is not ready, or its account is no longer valid").Do("place a new order")
	}
	return err
}

// NoOrder returns the fault for an order that does not exist, or that belongs to another account.
func NoOrder() error {
	return fault.New(fault.NotFound, "no-acme-order", "the account has no such order, or it has expired").Do("place a new order")
}
