package keyspace

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The reasons of this package's faults. All have the code Unavailable, because a call succeeds once the cause is removed.
const (
	NotConfigured = "ledger-not-configured"
	Unreachable   = "ledger-unreachable"
	LoginRefused  = "ledger-login-refused"
	SchemaMissing = "ledger-schema-missing"
	SchemaDiffers = "ledger-schema-differs"
	Foreign       = "ledger-foreign"
)

// explain turns an error of the driver into a fault.
func (c Config) explain(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, context.Canceled) {
		return fault.From(err)
	}
	answer, answered := errors.AsType[gocql.RequestError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, plaintext := errors.AsType[tls.RecordHeaderError](err)
	unreachable := fault.Wrap(err, fault.Unavailable, Unreachable, "cannot reach the ledger's ring at %s", strings.Join(c.Hosts, ", "))
	switch {
	case untrusted:
		return unreachable.Do("check ledger.tls in controller.yaml; a node whose certificate has expired needs a new one")
	case plaintext:
		return unreachable.Do("turn on client_encryption_options on the cluster, or set ledger.tls.disabled")
	case strings.Contains(err.Error(), "remote error: tls:"): // crypto/tls exports no type for an alert over TCP
		return fault.Wrap(err, fault.Unavailable, LoginRefused, "the ledger's ring refused the TLS handshake").
			Do("check that the cluster trusts the CA of the client certificate in ledger.tls")
	case cql.RolesUnreadable(err): // it has the code of a refused login
		return fault.Wrap(err, fault.Unavailable, Unreachable, "the ledger's ring cannot read system_auth").
			Do("start the nodes that are down; see `nodetool status`")
	case !answered:
		return unreachable.Do("check that the nodes run, and that ledger.hosts and ledger.tls match their CQL port")
	}
	switch answer.Code() {
	case gocql.ErrCodeCredentials, gocql.ErrCodeUnauthorized:
		return fault.Wrap(err, fault.Unavailable, LoginRefused, "the ledger's ring refused this controller's login").
			Do("have a superuser run the output of `csm system ledger schema`, and check ledger.password if it is set")
	case gocql.ErrCodeInvalid, gocql.ErrCodeSyntax, gocql.ErrCodeConfig:
		return fault.Wrap(err, fault.Unavailable, SchemaDiffers, "the ledger's ring refused a statement on the keyspace %s", c.Keyspace).
			Do("compare the keyspace with `csm system ledger schema`; for a guardrail, see docs/guides/secure.md#guardrails-and-permissions")
	}
	return fault.Wrap(err, fault.Unavailable, Unreachable, "the ledger's ring cannot serve LOCAL_QUORUM in %s", c.Datacenter).
		Do("start the nodes that are down; see `nodetool status`")
}
