package privatekeys

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// counted are the keys that the list counts by owner. Each query returns owners and counts.
var counted = []struct {
	key   PrivateKey
	query string
}{
	{PrivateKey{Purpose: AccessTokens, Place: Sealed},
		`SELECT 'system', count(*) FROM login_token_keys WHERE length(sealed_key) > 0 GROUP BY 1`},
	{PrivateKey{Purpose: Administrator, Place: File, Detail: "with their holders"},
		`SELECT 'system', count(*) FROM admins WHERE state = 'active' GROUP BY 1`},
	{PrivateKey{Purpose: Agent, Place: File, Detail: "state_dir of each agent"},
		`SELECT n.cluster, count(*) FROM nodes n JOIN agents g USING (uid, incarnation) GROUP BY 1 ORDER BY 1`},
	{PrivateKey{Purpose: Node, Place: File, Detail: "keystores on the nodes"},
		`SELECT n.cluster, count(DISTINCT s.leaf_sha256) FROM stores s JOIN nodes n ON n.name = s.node
		WHERE length(s.leaf_sha256) > 0 GROUP BY 1 ORDER BY 1`},
	{PrivateKey{Purpose: Push, Place: Sealed},
		`SELECT cluster, 1 FROM push_settings WHERE length(sealed_key) > 0 ORDER BY 1`},
	{PrivateKey{Purpose: Gateway, Place: Memory, Detail: "in each process of a gateway"},
		`SELECT DISTINCT cluster, 0 FROM gateways ORDER BY 1`},
	{PrivateKey{Purpose: Application, Place: Sealed, Detail: "in stored bundles"},
		`SELECT b.cluster, count(*) FROM bundle_versions v JOIN bundles b ON b.name = v.bundle
		WHERE length(v.sealed) > 0 AND NOT v.client_key GROUP BY 1 ORDER BY 1`},
	{PrivateKey{Purpose: Application, Place: Sealed, Detail: "until they are taken"},
		`SELECT 'tenants/' || tenant, count(*) FROM offered_keys WHERE length(sealed) > 0 GROUP BY 1 ORDER BY 1`},
}

func countKeys(ctx context.Context, q state.Querier) (out []PrivateKey, _ error) {
	for _, c := range counted {
		keys, err := state.Collect(ctx, q, func(row state.Scanner) (PrivateKey, error) {
			k := c.key
			err := row.Scan(&k.Owner, &k.Count)
			return k, err
		}, c.query)
		if err != nil {
			return nil, fmt.Errorf("count the %s keys: %w", c.key.Purpose, err)
		}
		out = append(out, keys...)
	}
	return out, nil
}
