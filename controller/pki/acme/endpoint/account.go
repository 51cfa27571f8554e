package endpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/mail"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	maxContacts      = 8
	maxContactLength = 320
	maxListedOrders  = 1000
)

func (q *request) accountURL(id string) string { return q.base + "/account/" + id }

func (q *request) accountResponse(status int) response {
	url, state := q.accountURL(q.account.ID), acme.Valid
	if q.account.Deactivated {
		state = acme.Deactivated
	}
	return response{status: status, location: url,
		body: map[string]any{"status": state, "contact": append([]string{}, q.account.Contact...), "orders": url + "/orders"}}
}

func (e *Endpoint) newAccount(ctx context.Context, q *request) (response, error) {
	var in struct {
		Contact                []string
		OnlyReturnExisting     bool
		ExternalAccountBinding *json.RawMessage
	}
	if err := q.decode(&in); err != nil {
		return response{}, err
	}
	existing, err := e.existingAccount(ctx, q)
	if in.OnlyReturnExisting || !fault.Is(err, fault.NotFound) {
		return existing, err
	}
	if err := checkContacts(in.Contact); err != nil {
		return response{}, err
	}
	c := &clusterv1.CreateAcmeAccount{Directory: q.directory.Name, Id: acme.NewID(), Contact: in.Contact, Client: clientOf(q)}
	if c.BindingKey, err = e.verifyBinding(ctx, q, in.ExternalAccountBinding); err != nil {
		return response{}, err
	}
	// Only after the binding, because a refusal shows the tenant's state.
	if err := e.Admit(ctx, q.directory.Tenant, q.directory.Template); err != nil {
		return response{}, err
	}
	if c.Key, err = q.key.stored(); err != nil {
		return response{}, err
	}
	q.account = acme.Account{ID: c.Id, Directory: c.Directory, Contact: c.Contact}
	if err = e.propose(ctx, q, c); fault.HasReason(err, "account-key-used") { // a concurrent request was first
		return e.existingAccount(ctx, q)
	}
	return q.accountResponse(http.StatusCreated), err
}

func (e *Endpoint) existingAccount(ctx context.Context, q *request) (_ response, err error) {
	if q.account, err = e.read.AccountWithKey(ctx, q.directory.Name, q.key.thumbprint); q.account.Deactivated {
		err = errDeactivated
	}
	return q.accountResponse(http.StatusOK), err
}

// clientOf returns the printable start of the User-Agent header.
func clientOf(q *request) string {
	return fmt.Sprintf("%.200s", strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, q.UserAgent()))
}

func checkContacts(contacts []string) error {
	if len(contacts) > maxContacts {
		return badRequest("invalidContact", "an account can have at most %d contacts", maxContacts)
	}
	for _, contact := range contacts {
		text, ok := strings.CutPrefix(contact, "mailto:")
		if !ok {
			return badRequest("unsupportedContact", "the contact %.80q does not begin with mailto:", contact)
		}
		address, err := mail.ParseAddress(text)
		if err != nil || address.Address != text || len(contact) > maxContactLength ||
			strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || r == '?' }) {
			return badRequest("invalidContact", "the contact %.80q is not one plain e-mail address", contact)
		}
	}
	return nil
}

// verifyBinding returns the ID of the binding key that has signed the account's key (RFC 8555, 7.3.4).
func (e *Endpoint) verifyBinding(ctx context.Context, q *request, binding *json.RawMessage) (string, error) {
	if binding == nil && q.directory.Open {
		return "", nil
	} else if binding == nil {
		return "", refuse(http.StatusForbidden, "externalAccountRequired",
			"this directory needs an external account binding; ask an operator for a key from `csm acme key create`")
	}
	m, err := parseMessage(*binding, macAlgorithms)
	if err != nil {
		return "", err
	}
	if m.Nonce != "" || m.URL != q.base+"/new-account" {
		return "", malformed("the external account binding has a nonce, or another URL than the request")
	}
	key, err := e.read.Key(ctx, q.directory.Name, m.Kid)
	if err != nil {
		return "", err
	}
	secret, err := e.Keyring.Open(ctx, key.Name(), key.Sealed)
	if err != nil {
		return "", err
	}
	defer secret.Zero()
	jwk, err := m.jws.Verify(secret.Reveal())
	if err != nil {
		return "", unauthorized("the external account binding has a wrong MAC; check that the HMAC key was copied completely")
	}
	if bound, err := parseKey(jwk); err != nil || bound.thumbprint != q.key.thumbprint {
		return "", unauthorized("the external account binding is for another account key")
	}
	_, err = e.application(ctx, key.Application, key.CreateTime)
	return key.ID, err
}

func (q *request) checkOwnAccount() error {
	if q.PathValue("id") != q.account.ID {
		return unauthorized("the request is signed by another account")
	}
	return nil
}

func (e *Endpoint) updateAccount(ctx context.Context, q *request) (response, error) {
	if err := q.checkOwnAccount(); err != nil || q.isRead() {
		return q.accountResponse(http.StatusOK), err
	}
	var in struct {
		Status  string
		Contact []string
	}
	if err := q.decode(&in); err != nil {
		return response{}, err
	}
	c := &clusterv1.UpdateAcmeAccount{Id: q.account.ID, SignedBy: q.key.thumbprint}
	switch {
	case in.Status == acme.Deactivated:
		c.Deactivate, q.account.Deactivated = true, true
	case in.Contact == nil:
		return q.accountResponse(http.StatusOK), nil
	default:
		if err := checkContacts(in.Contact); err != nil {
			return response{}, err
		}
		c.Contact, q.account.Contact = in.Contact, in.Contact
	}
	return q.accountResponse(http.StatusOK), e.propose(ctx, q, c)
}

func (e *Endpoint) listOrders(ctx context.Context, q *request) (response, error) {
	if err := q.checkOwnAccount(); err != nil {
		return response{}, err
	}
	ids, err := e.read.RecentOrders(ctx, q.account.ID, e.Env.Clock.Now(), maxListedOrders)
	urls := []string{}
	for _, id := range ids {
		urls = append(urls, q.base+"/order/"+id)
	}
	return response{body: map[string]any{"orders": urls}}, err
}

// changeKey implements RFC 8555, 7.3.5.
func (e *Endpoint) changeKey(ctx context.Context, q *request) (response, error) {
	key, err := q.newKey()
	if err != nil {
		return response{}, err
	}
	if other, err := e.read.AccountWithKey(ctx, q.directory.Name, key.thumbprint); err == nil {
		conflict := refuse(http.StatusConflict, "malformed", "an account has this key already")
		conflict.location = q.accountURL(other.ID)
		return response{}, conflict
	}
	c := &clusterv1.UpdateAcmeAccount{Id: q.account.ID, SignedBy: q.key.thumbprint}
	if c.Key, err = key.stored(); err != nil {
		return response{}, err
	}
	return q.accountResponse(http.StatusOK), e.propose(ctx, q, c)
}

// newKey returns the key that has signed the inner message of a key change.
func (q *request) newKey() (key accountKey, err error) {
	inner, err := parseMessage(q.payload, accountAlgorithms)
	if err != nil {
		return key, err
	}
	if key, err = parseKey(inner.JWK); err != nil {
		return key, err
	}
	var in struct {
		Account string
		OldKey  json.RawMessage
	}
	payload, err := inner.jws.Verify(key.Key)
	if err != nil || json.Unmarshal(payload, &in) != nil || inner.Nonce != "" || inner.Kid != "" || inner.URL != q.base+"/key-change" {
		return key, malformed("the inner JWS is not a key change for this URL, signed by the new key")
	}
	old, err := parseKey(in.OldKey)
	if err != nil || old.thumbprint != q.key.thumbprint || !strings.HasSuffix(in.Account, q.directory.Path()+"/account/"+q.account.ID) {
		return key, malformed("the key change names another account or another old key")
	}
	return key, nil
}
