package scan

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Forget deletes the results that runs no longer confirm. hosts limits it to some names, addresses, or addresses with ports.
func (s *Scanner) Forget(ctx context.Context, actor string, scan Scan, hosts []string) error {
	var missed []*clusterv1.ScannedEndpoint
	found := map[string]bool{}
	for e, err := range scan.Endpoints(ctx, s.Store, "") {
		if err != nil {
			return err
		}
		names := []string{e.Host, e.Address, e.addrPort().Addr().String()}
		if e.Missed != "" && (len(hosts) == 0 || slices.ContainsFunc(hosts, func(h string) bool { return slices.Contains(names, h) })) {
			missed = append(missed, &clusterv1.ScannedEndpoint{Host: e.Host, Address: e.Address})
			found[names[0]], found[names[1]], found[names[2]] = true, true, true
		}
	}
	for _, host := range hosts {
		if !found[host] {
			return fault.New(fault.NotFound, "no-missed-port", "the scan has no unconfirmed result for %.80q", host).
				Do("`csm inventory scan endpoints %s` marks them with \"last seen\"", resource.Last(scan.Name))
		}
	}
	for part := range slices.Chunk(missed, 100) {
		if _, err := s.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: scan.Tenant,
			Command: &clusterv1.ForgetScanEndpoints{Scan: scan.Name, Endpoints: part}}); err != nil {
			return err
		}
	}
	return nil
}

func forgetEndpoints(a *state.Apply, c *clusterv1.ForgetScanEndpoints) error {
	if err := Scans.Require(a, c.Scan); err != nil {
		return err
	}
	var ports []string
	for _, e := range c.Endpoints {
		ports = append(ports, e.Address)
	}
	a.Touch(state.Updated, c.Scan)
	a.Record(resultsForgotten.On(c.Scan).With("ports", strings.Join(ports, " ")))
	return deleteEndpoints(a, c.Scan, c.Endpoints)
}

const sameEndpoint = `scan = ? AND host = ? AND address = ?`

func deleteEndpoints(a *state.Apply, scan string, all []*clusterv1.ScannedEndpoint) error {
	for _, e := range all {
		if _, err := a.Exec(`DELETE FROM scan_endpoints WHERE `+sameEndpoint, scan, e.Host, e.Address); err != nil {
			return err
		}
		if err := deleteServed(a, sameEndpoint, scan, e.Host, e.Address); err != nil {
			return err
		}
	}
	return nil
}
