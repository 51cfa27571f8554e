package issuance

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckNodeNames refuses a certificate with which an application or an ACME account could pose as a node of the tenant, and
// collect the passwords of its clients. app is nil for an account without an application, which can have no exception.
func (s *Issuance) CheckNodeNames(ctx context.Context, tenant string, app *access.Application, names certificate.Names, commonName string) error {
	if s.options.Facts.NodeName == nil || app != nil && app.AllowNodeNames {
		return nil
	}

	taken, err := s.options.Facts.NodeName(ctx, tenant, Hosts(names, commonName))
	if err != nil || taken == "" {
		return err
	}

	refusal := fault.New(fault.Refused, "node-name", "a certificate for %.300s could pose as a Cassandra node", taken)
	if app == nil {
		return refusal.Do("order other names, or use an account of an application that may have the names of nodes")
	}
	return refusal.Do("use other names, or ask an operator for an exception: `csm app update %s --allow-node-names`", resource.Last(app.Name))
}

// Hosts returns the names and addresses for which a client may accept a certificate, in canonical form.
func Hosts(names certificate.Names, commonName string) []string {
	// Java and OpenSSL fall back to the common name.
	commonName = strings.ToLower(strings.TrimSuffix(commonName, "."))
	if address, err := netip.ParseAddr(commonName); err == nil {
		commonName = address.Unmap().String()
	}
	hosts := slices.Concat(names.DNS, names.IPStrings())
	if commonName != "" {
		hosts = append(hosts, commonName)
	}

	return hosts
}
