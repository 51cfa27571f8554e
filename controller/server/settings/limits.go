package settings

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// Limits bound what one client can ask for.
type Limits struct {
	// Requests per second of one caller or ACME account at this controller, 10 to 1000000. A burst can be three times as large.
	RequestsPerSecond int `yaml:"requests_per_second"`
	// Certificates per hour for one node, identity or set of names, 10 to 1000000.
	CertificatesPerHour int `yaml:"certificates_per_hour"`
	// A controller whose state is older than this answers reads with status 503, except for diagnosis and revocation lists.
	// At least 5s. With 0s, it answers at any age.
	MaxReadAge time.Duration `yaml:"max_read_age"`
}

func defaultLimits() Limits {
	return Limits{RequestsPerSecond: int(rest.DefaultLimits().PerSecond), CertificatesPerHour: issuance.DefaultHourlyCap,
		MaxReadAge: 5 * time.Minute}
}

func (l Limits) check(p *config.Problems) {
	check := func(key string, value int) {
		if value < 10 || value > 1_000_000 {
			p.Add(key, fmt.Sprintf("%d is out of range", value), "use 10 to 1000000")
		}
	}
	check("limits.requests_per_second", l.RequestsPerSecond)
	check("limits.certificates_per_hour", l.CertificatesPerHour)

	if l.MaxReadAge != 0 && l.MaxReadAge < staleness.OldAfter {
		p.Add("limits.max_read_age", fmt.Sprintf("%s is too short", l.MaxReadAge),
			"use 5s or more, so that an election does not stop reads, or 0s for no limit")
	}
}

// API returns the limits of the REST API.
func (l Limits) API() rest.Limits {
	return rest.Limits{PerSecond: float64(l.RequestsPerSecond), Burst: 3 * l.RequestsPerSecond, ReadAge: l.MaxReadAge}
}
