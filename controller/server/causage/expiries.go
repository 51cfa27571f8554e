package causage

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// selectOwn selects the CAs in the JSON array ?2, and the cluster's bundles and gateways. A gateway has the newest certificate
// for its host.
const selectOwn = `SELECT kind, name, '', not_after, iif(kind = 'peer', certificate, NULL) FROM issuers
		WHERE name IN (SELECT value FROM json_each(?2))
	UNION ALL SELECT 'bundle', b.name, '', max(v.not_after_ms), NULL FROM bundles b JOIN bundle_versions v ON v.bundle = b.name
		WHERE b.cluster = ?1 AND v.state = 'active' GROUP BY b.name
	UNION ALL SELECT 'gateway', g.name, g.host, max(c.not_after), NULL FROM gateways g JOIN certificates c
		ON c.tenant = ?3 AND c.template = 'server' AND c.state = 'active' AND instr(c.subject || ',', 'CN=' || g.host || ',') = 1
		WHERE g.cluster = ?1 GROUP BY g.name`

// selectApplications selects the valid certificates that no single cluster owns and that the CQL ports accept: those of the
// authorities of the CAs in the JSON array ?1. It takes the newest of each subject, and the one of each holder.
const selectApplications = `WITH accepted AS (SELECT name FROM issuers WHERE kind = 'issuing'
		AND authority IN (SELECT authority FROM issuers WHERE name IN (SELECT value FROM json_each(?1)))),
	valid AS (SELECT seq, sha256, subject, template, not_after FROM certificates c
		WHERE issuer IN accepted AND not_after > ?2 AND state = 'active' AND node = '' AND template NOT IN ('server', 'root', 'issuer')
		AND subject NOT GLOB 'CN=csm-db.*' AND substr(subject, 4, instr(subject || ',', ',') - 4) NOT IN (SELECT role FROM bundle_versions)
		AND 'tenants/' || tenant || '/certificates/' || lower(hex(sha256)) NOT IN (SELECT certificate FROM bundle_versions))
	SELECT sha256, subject, not_after FROM valid WHERE sha256 IN (SELECT sha256 FROM holders)
		OR seq IN (SELECT max(seq) FROM valid GROUP BY subject, template, iif(subject = '', seq, 0))`

// Expiries returns all that a cluster and its clients depend on, beside the certificates of its nodes. The first to expire is first.
func (f *Finder) Expiries(ctx context.Context, cluster string) ([]fleet.ClusterExpiry, error) {
	now, tenant := f.Env.Clock.Now(), resource.Segment(cluster, "tenants")
	return state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) ([]fleet.ClusterExpiry, error) {
		cas, err := clusterCAs(ctx, q, cluster, now)
		if err != nil {
			return nil, err
		}
		names, _ := json.Marshal(cas) // strings always encode

		own, err := state.Collect(ctx, q, func(r state.Scanner) (e fleet.ClusterExpiry, err error) {
			var der []byte
			if err = r.Scan(&e.Kind, &e.Name, &e.Subject, state.Millis(&e.NotAfter), &der); len(der) > 0 {
				e.PEM = string(certificate.EncodeDER(der))
			}
			return e, err
		}, selectOwn, cluster, string(names), tenant)
		if err != nil {
			return nil, fmt.Errorf("read what expires in %s: %w", cluster, err)
		}

		applications, err := state.Collect(ctx, q, func(r state.Scanner) (fleet.ClusterExpiry, error) {
			var sum []byte
			e := fleet.ClusterExpiry{Kind: "certificate"}
			err := r.Scan(&sum, &e.Subject, state.Millis(&e.NotAfter))
			e.Name = ledger.Name(tenant, sum)
			return e, err
		}, selectApplications, string(names), now.UnixMilli())
		if err != nil {
			return nil, fmt.Errorf("read the certificates that %s accepts: %w", cluster, err)
		}

		all := slices.Concat(own, applications)
		slices.SortFunc(all, func(a, b fleet.ClusterExpiry) int {
			return cmp.Or(a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Name, b.Name))
		})
		return all, nil
	})
}
