//go:build linux && components

package gates

import (
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// checkWork makes each node use its own internode port. The load must have ended, because TRUNCATE deletes its rows.
func (d *story) checkWork(ctx context.Context) error {
	for _, n := range d.Ring.Nodes {
		out, err := n.RunNodetool(ctx, "repair", "--full", "shop")
		d.check(err == nil && strings.Contains(out, "Repair completed successfully"), "%s repairs the keyspace", n.Name)

		out, err = n.RunNodetool(ctx, "describecluster")
		d.check(err == nil && !strings.Contains(out, "UNREACHABLE"), "%s reaches itself and its peers", n.Name)
	}

	err := plainring.Exec(d.as("admin"), `TRUNCATE shop.counts`)
	d.check(err == nil, "TRUNCATE works")
	if err != nil {
		return fmt.Errorf("truncate: %w", err)
	}
	return d.show(ctx, "node", "list", "-o", "wide")
}
