package vault

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Reasons of this package's faults.
const (
	Unreachable  = "vault-unreachable"
	Untrusted    = "vault-untrusted"
	Sealed       = "vault-sealed"
	Standby      = "vault-standby"
	RateLimited  = "vault-rate-limited"
	TokenExpired = "vault-token-expired"
	Denied       = "vault-denied"
	NoNamespaces = "vault-no-namespaces"
	NotFound     = "vault-not-found"
	Rejected     = "vault-rejected"
	Failing      = "vault-failing"
	Behind       = "vault-behind"
	LoginRefused = "vault-login"
	RoleLocked   = "vault-role-locked"

	badCertificate = "vault-certificate"
)

// toFault converts an error of the client library to a fault. what describes the call, as in "read kv/data/app".
func toFault(err error, what string) *fault.Error {
	var known *fault.Error
	if errors.As(err, &known) {
		return known
	}
	var answer *api.ResponseError
	if errors.As(err, &answer) {
		return responseToFault(answer, what)
	}
	var location *url.Error
	if errors.As(err, &location) {
		err = location.Err // otherwise the address appears twice in the message
	}
	var bad *tls.CertificateVerificationError
	if errors.As(err, &bad) {
		return fault.Wrap(err, fault.Unavailable, Untrusted, "failed to verify Vault's certificate").
			Do("set vault.ca to the CA of Vault's certificate, and vault.address to a name that it contains")
	}
	var alert *net.OpError
	if errors.As(err, &alert) && alert.Op == "remote error" && strings.Contains(alert.Error(), "certificate") {
		return fault.Wrap(err, fault.Unavailable, Untrusted, "Vault requires a client certificate that it trusts").
			Do("set vault.login.certificate and vault.login.key to a valid certificate from the tls_client_ca_file of Vault's listener")
	}
	return fault.Wrap(err, fault.Unavailable, Unreachable, "failed to reach Vault").
		Do("check that Vault runs and that vault.address is right")
}

func responseToFault(a *api.ResponseError, what string) *fault.Error {
	said := joinMessages(a.Errors)
	switch {
	case a.StatusCode == http.StatusServiceUnavailable && strings.Contains(said, "sealed"):
		return fault.New(fault.Unavailable, Sealed, "Vault is sealed").Do("unseal it with `vault operator unseal` or `bao operator unseal`")
	case strings.Contains(said, "node not active"), strings.Contains(said, "in standby mode"):
		return fault.New(fault.Unavailable, Standby, "the Vault server is a standby and knows no active server").
			Do("check the Vault cluster with `vault operator members`; set vault.address to the name of the whole cluster")
	case a.StatusCode == http.StatusPreconditionFailed:
		return fault.New(fault.Unavailable, Behind, "the Vault server has not yet replicated what it needs to %s", what).
			Do("check the replication of Vault's performance standbys, or set vault.address to the active server")
	case a.StatusCode == http.StatusTooManyRequests:
		return fault.New(fault.Exhausted, RateLimited, "Vault refused to %s: too many requests", what).
			Do("raise the rate limit quota of this path in Vault (sys/quotas/rate-limit)").After(time.Second)
	case a.StatusCode == http.StatusForbidden && (strings.Contains(said, "invalid token") || strings.Contains(said, "bad token")):
		return errTokenExpired()
	case a.StatusCode == http.StatusForbidden:
		why := ""
		if !strings.HasSuffix(said, "permission denied") {
			why = ": " + said
		}
		return fault.New(fault.Refused, Denied, "Vault does not permit this controller to %s%s", what, why).
			Do("add this path to the policy of the role that vault.login names")
	case a.StatusCode == http.StatusNotFound && strings.Contains(said, "namespace"):
		return fault.New(fault.NotFound, NotFound, "Vault has no such namespace").Do("correct vault.namespace")
	case a.StatusCode == http.StatusNotFound:
		return fault.New(fault.NotFound, NotFound, "Vault has nothing at this path: %s", what).
			Do("check the path and that the engine is mounted")
	case a.StatusCode == http.StatusInternalServerError:
		return fault.New(fault.Unavailable, Failing, "Vault failed to %s: %s", what, said).Do("see the log of Vault")
	case a.StatusCode != http.StatusBadRequest: // not from an engine, so it says nothing about the request
		return fault.New(fault.Unavailable, Unreachable, "Vault, or a proxy before it, answered with status %d: %s", a.StatusCode, said).
			Do("check the load of Vault and the log of the proxy")
	}
	return fault.New(fault.Invalid, Rejected, "Vault refused to %s: %s", what, said).
		Do("correct the configuration of vault, or of the engine in Vault")
}

func errTokenExpired() *fault.Error {
	return fault.New(fault.Unauthenticated, TokenExpired, "the Vault token expired or was revoked").
		Do("write a new token to what vault.login.secret names, or use a login method that gets new tokens by itself")
}

// joinMessages joins the error messages of a response into one line.
func joinMessages(messages []string) string {
	var out []string
	for _, m := range messages {
		for l := range strings.Lines(m) {
			l = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(l), "*"))
			if l != "" && !strings.HasSuffix(l, "occurred:") {
				out = append(out, l)
			}
		}
	}
	return clip.Bytes(strings.Join(out, "; "), 500)
}

// isDown reports whether a fault means that Vault cannot serve the call at present.
func isDown(f *fault.Error) bool {
	return f.Code == fault.Unavailable || f.Code == fault.Exhausted || f.Code == fault.Unknown
}

// serverResponds reports whether other calls may still work: the fault comes from the request, a limit or an engine,
// not from the server as a whole.
func serverResponds(f *fault.Error) bool {
	return !isDown(f) || slices.Contains([]string{RateLimited, Failing, Behind, RoleLocked}, f.Reason)
}

// hadNoEffect reports whether the server certainly did not act on the failed call.
func hadNoEffect(err error, f *fault.Error) bool {
	var dial *net.OpError
	return errors.As(err, &dial) && dial.Op == "dial" ||
		slices.Contains([]string{Sealed, Standby, RateLimited, Untrusted, Behind, RoleLocked}, f.Reason)
}

// callerCancelled reports whether the caller cancelled the call, as opposed to a timeout.
func callerCancelled(caller context.Context) bool { return errors.Is(caller.Err(), context.Canceled) }
