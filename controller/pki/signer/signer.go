// Package signer asks a CA outside CSM for the certificate of a CQL port, and checks what comes back.
//
// It keeps no state. A signer is a role of a PKI engine in Vault, a program that controller.yaml names, or a person.
// No answer counts before Check has accepted it.
package signer

import (
	"context"
	"crypto/x509"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Person is the name of the signer that CSM never calls.
const Person = "person"

const vaultPrefix, commandPrefix = "vault:", "command:"

// Outcome is the kind of an answer.
type Outcome string

// The outcomes. Unreachable means that the CA has certainly not acted, and Unknown that it may have.
const (
	Issued      Outcome = "issued"
	Pending     Outcome = "pending"
	Rejected    Outcome = "rejected"
	Unreachable Outcome = "unreachable"
	Unknown     Outcome = "unknown"
)

// Request is one order.
type Request struct {
	// ID is the same in all calls for the order.
	ID  string
	CSR *x509.CertificateRequest
	// Cookie comes from the last answer that was Pending. It is empty when the order is submitted.
	Cookie string
}

// Answer is the result of a call.
type Answer struct {
	Outcome Outcome
	// Certificates holds the new one and any CAs, in any order.
	Certificates []*x509.Certificate
	Cookie       string
	// Delay is how long the CA asks to be left alone, or zero.
	Delay           time.Duration
	Problem, Remedy string
}

func failure(o Outcome, err error) Answer {
	f := fault.From(err)
	return Answer{Outcome: o, Problem: f.Message, Remedy: f.Remedy, Delay: f.RetryAfter}
}

// Signer is a CA that CSM calls.
type Signer interface {
	// Ready returns an error if a request could not reach the CA. It sends none.
	Ready(ctx context.Context) error
	// Sign submits a request, or polls it if it has a cookie. It returns within Timeout.
	Sign(ctx context.Context, r Request) Answer
	Timeout() time.Duration
	// Revoke revokes a certificate. Only an Unavailable fault is worth a retry.
	Revoke(ctx context.Context, leaf *x509.Certificate, reason string) error
}

// Signers holds what one controller can call.
type Signers struct {
	// Vault is nil if the controller has none.
	Vault    *vault.Client
	Commands []CommandConfig
}

// IsVault reports whether a signer's name is that of a role in Vault.
func IsVault(name string) bool { return strings.HasPrefix(name, vaultPrefix) }

// Open returns the signer of a name. It returns nil for Person.
func (s Signers) Open(name string) (Signer, error) {
	if path, ok := strings.CutPrefix(name, vaultPrefix); ok {
		role, err := vault.ParseRole(path)
		if err == nil && s.Vault == nil {
			err = fault.New(fault.Unavailable, "no-vault", "this controller has no Vault").
				Do("set vault.address in controller.yaml on every controller")
		}
		return vaultRole{s.Vault, role}, err
	}

	if id, ok := strings.CutPrefix(name, commandPrefix); ok && resource.CheckID("signer", id) == nil {
		for _, c := range s.Commands {
			if c.Name == id {
				return command{c}, nil
			}
		}
		return nil, fault.New(fault.Unavailable, "no-signer-command", "this controller has no command %q", id).
			Do("add it to signer.commands in controller.yaml on every controller")
	}

	if name == Person {
		return nil, nil
	}
	return nil, fault.New(fault.Invalid, "bad-signer", "%.80q is not a signer", name).
		Do("write person, vault:MOUNT/sign/ROLE or command:NAME")
}
