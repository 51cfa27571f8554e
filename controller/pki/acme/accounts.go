package acme

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxAccounts is the limit for each directory.
const maxAccounts = 50_000

// ActorPrefix begins the actor of everything that an ACME client does.
const ActorPrefix = "acme:"

// Account is a registered ACME client.
type Account struct {
	ID, Directory string
	// JWK is the public key, and Thumbprint its hash (RFC 7638) in base64url.
	JWK         []byte
	Thumbprint  string
	Contact     []string
	Deactivated bool
	// BindingKey is the ID of the key that registered it, and Application that key's application. Both may be empty.
	BindingKey, Application string
	// Client is the User-Agent of the registration.
	Client string
	// OrderTime is the time of the last order, to within an hour.
	CreateTime, OrderTime time.Time
}

// Name returns the account's full name.
func (c Account) Name() string { return c.Directory + "/acmeAccounts/" + c.ID }

// Actor returns what audit events, policies and the ledger call the account.
func (c Account) Actor() string { return ActorPrefix + c.ID }

const selectAccount = `SELECT id, directory, jwk, thumbprint, contact, deactivated, binding_key, application, client, create_ms, order_ms
	FROM acme_accounts WHERE `

func scanAccount(row state.Scanner) (c Account, err error) {
	var contact string
	err = row.Scan(&c.ID, &c.Directory, &c.JWK, &c.Thumbprint, &contact, &c.Deactivated, &c.BindingKey, &c.Application, &c.Client,
		state.Millis(&c.CreateTime), state.Millis(&c.OrderTime))
	c.Contact = strings.Fields(contact)
	return c, err
}

// Account returns an account of a directory by its ID.
func (r Reader) Account(ctx context.Context, directory, id string) (Account, error) {
	found, err := state.Select(ctx, r.Store, scanAccount, selectAccount+`id = ? AND directory = ?`, id, directory)
	return one(found, err, noAccount)
}

// ApplicationOf returns the full name of the application of the account with this Actor, or "".
func (r Reader) ApplicationOf(ctx context.Context, actor string) (string, error) {
	found, err := state.Select(ctx, r.Store, state.Text, `SELECT application FROM acme_accounts WHERE id = ?`,
		strings.TrimPrefix(actor, ActorPrefix))
	return cmp.Or(found...), err
}

// AccountWithKey returns an account of a directory by the thumbprint of its key.
func (r Reader) AccountWithKey(ctx context.Context, directory, thumbprint string) (Account, error) {
	found, err := state.Select(ctx, r.Store, scanAccount, selectAccount+`directory = ? AND thumbprint = ?`, directory, thumbprint)
	return one(found, err, noAccount)
}

// Accounts returns up to limit accounts of a directory whose IDs follow after.
func (r Reader) Accounts(ctx context.Context, directory, after string, limit int) ([]Account, error) {
	return state.Select(ctx, r.Store, scanAccount, selectAccount+`directory = ? AND id > ? ORDER BY id LIMIT ?`, directory, after, limit)
}

func activeAccount(a *state.Apply, id string) (Account, error) {
	found, err := state.Collect(a.Context(), a.Querier(), scanAccount, selectAccount+`id = ? AND NOT deactivated`, id)
	return one(found, err, noAccount)
}

func checkKeyUnused(a *state.Apply, directory, thumbprint string) error {
	var id string
	found, err := state.Found(a.QueryRow(`SELECT id FROM acme_accounts WHERE directory = ? AND thumbprint = ?`, directory, thumbprint).Scan(&id))
	if found {
		return fault.New(fault.Conflict, "account-key-used", "another account has this key").Do("use a new key")
	}
	return err
}

func createAccount(a *state.Apply, c *clusterv1.CreateAcmeAccount) (_ *clusterv1.Empty, err error) {
	if err := Directories.Require(a, c.Directory); err != nil {
		return nil, err
	}
	if err := checkKeyUnused(a, c.Directory, c.Key.GetThumbprint()); err != nil {
		return nil, err
	}
	if err := checkRoom(a, "acme_accounts", "directory", c.Directory, maxAccounts, "accounts in a directory"); err != nil {
		return nil, err
	}
	account := Account{ID: c.Id, Directory: c.Directory}
	if c.BindingKey != "" {
		if account.Application, err = useKey(a, c.Directory, c.BindingKey); err != nil {
			return nil, err
		}
	}
	contact := strings.Join(c.Contact, " ")
	_, err = a.Exec(`INSERT INTO acme_accounts VALUES (?,?,?,?,?,0,?,?,?,?,0)`,
		c.Id, c.Directory, c.Key.GetThumbprint(), c.Key.GetJwk(), contact, c.BindingKey, account.Application, c.Client, a.Now.UnixMilli())
	a.Touch(state.Created, account.Name())
	a.Record(accountCreated.On(account.Name()).With("bindingKey", c.BindingKey).With("application", account.Application).
		With("thumbprint", c.Key.GetThumbprint()).With("client", c.Client))
	return &clusterv1.Empty{}, err
}

func updateAccount(a *state.Apply, c *clusterv1.UpdateAcmeAccount) (*clusterv1.Empty, error) {
	account, err := activeAccount(a, c.Id)
	if err != nil {
		return nil, err
	}
	if account.Thumbprint != c.SignedBy {
		return nil, fault.New(fault.Refused, "account-key-changed", "the account has another key by now").Do("sign with the new key")
	}
	event := accountUpdated.On(account.Name())
	switch {
	case c.Deactivate:
		account.Deactivated, event = true, event.With("change", "deactivated")
	case c.Key != nil:
		if err := checkKeyUnused(a, account.Directory, c.Key.Thumbprint); err != nil {
			return nil, err
		}
		account.JWK, account.Thumbprint = c.Key.Jwk, c.Key.Thumbprint
		event = event.With("change", "key").With("thumbprint", c.Key.Thumbprint)
	default:
		account.Contact, event = c.Contact, event.With("change", "contact")
	}
	_, err = a.Exec(`UPDATE acme_accounts SET jwk = ?, thumbprint = ?, contact = ?, deactivated = ? WHERE id = ?`,
		account.JWK, account.Thumbprint, strings.Join(account.Contact, " "), state.Flag(account.Deactivated), c.Id)
	a.Touch(state.Updated, account.Name())
	a.Record(event)
	return &clusterv1.Empty{}, err
}

func deleteAccount(a *state.Apply, c *clusterv1.DeleteAcmeAccount) (*clusterv1.Empty, error) {
	account := Account{ID: c.Id, Directory: c.Directory}
	a.Record(accountDeleted.On(account.Name()))
	return &clusterv1.Empty{}, removeAccount(a, account)
}

// removeAccount leaves the orders to prune, as removeDirectory does.
func removeAccount(a *state.Apply, account Account) error {
	n, err := state.Affected(a.Exec(`DELETE FROM acme_accounts WHERE id = ? AND directory = ?`, account.ID, account.Directory))
	if err != nil {
		return err
	}
	if n == 0 {
		return noAccount()
	}
	a.Touch(state.Deleted, account.Name())
	_, err = a.Exec(`UPDATE acme_orders SET delete_ms = 0 WHERE account = ?`, account.ID)
	return err
}

func noAccount() error {
	return fault.New(fault.NotFound, "no-acme-account", "the directory has no such account").
		Do("`csm acme account list` shows them; a client must register again")
}
