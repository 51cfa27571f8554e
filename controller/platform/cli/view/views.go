// Package view holds the resource fields that the tables of csm show. -o json shows the whole resource.
package view

import (
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

// Freeze is a freeze in force.
type Freeze = api.Freeze

// Condition is a problem that an operator should know about.
type Condition = api.Condition

// Certificate is an issued certificate.
type Certificate struct {
	Name, State, Serial, Subject, Issuer, Cluster, Node, Store, Template, Identity, Algorithm, Actor, PEM, Chain, RevokeReason string

	Archived, Withheld bool

	DNS, IPs, URIs, Policies                               []string
	TemplateVersion                                        uint32
	NotBefore, NotAfter, RenewTime, CreateTime, RevokeTime time.Time
}

// CertificateKey is a private key that a controller made.
type CertificateKey struct {
	Name, State, Certificate, Algorithm, Actor, TakenBy string
	CreateTime, ExpireTime, TakeTime                    time.Time
}

// Found is a certificate that an agent found.
type Found struct {
	Node, Path, Entry, Format, SHA256, Subject, Issuer, Algorithm, Mode, Owner, Known string
	NotAfter, SeenTime                                                                time.Time
	HasPrivateKey                                                                     bool
}

// Authority is a certificate authority.
type Authority struct {
	Name, State, DisplayName, Algorithm, KeyProtection, Signatures string
	CreateTime                                                     time.Time
	Issuers                                                        []Issuer
}

// Issuer is an issuer of an authority.
type Issuer struct {
	Name, State, Kind, Region, Subject, SHA256, Algorithm, PublicID string
	NotAfter, CreateTime                                            time.Time
	Shards                                                          int
	BaseURLs                                                        []string
	Keys                                                            []IssuerKey
}

// IssuerKey is a private key of an issuer.
type IssuerKey struct {
	Algorithm, Place string
	Shredded         bool
}

// Shredded reports whether the issuer's keys were destroyed.
func (i Issuer) Shredded() bool { return len(i.Keys) > 0 && i.Keys[0].Shredded }

// Shredded reports whether keys of the authority were destroyed, and none is left.
func (a Authority) Shredded() (shredded bool) {
	for _, i := range a.Issuers {
		if len(i.Keys) > 0 && !i.Shredded() {
			return false
		}
		shredded = shredded || i.Shredded()
	}
	return shredded
}

// ActorName shortens an actor's SPIFFE ID for display.
func ActorName(actor string) string {
	if strings.HasPrefix(actor, "spiffe://") {
		parts := strings.SplitN(actor, "/", 5)
		return strings.Join(parts[3:], "/")
	}
	return actor
}
