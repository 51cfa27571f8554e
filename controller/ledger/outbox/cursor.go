package outbox

import (
	"crypto/sha256"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func errMoved() error {
	return fault.New(fault.Stale, "outbox-moved", "the ledger's outbox changed during the copy").Do("try again")
}

func acknowledgeCertificates(a *state.Apply, c *clusterv1.AcknowledgeCertificates) (*clusterv1.Empty, error) {
	s, err := ReadStatus(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if s.Phase.Target() != Cassandra || s.CertificatesThrough != c.After || c.Through <= c.After {
		return nil, errMoved()
	}
	if err := releaseBodies(a, c); err != nil {
		return nil, err
	}
	// The guard does not see CA certificates, and the archive may take a row that still waits. An empty outbox
	// corrects the count.
	_, err = a.Exec(`UPDATE outbox SET certificates_through = ?2, waiting = CASE
		WHEN EXISTS (SELECT 1 FROM certificates WHERE seq > ?2)
		THEN max(waiting - (SELECT count(*) FROM certificates WHERE seq > ?1 AND seq <= ?2), 0) ELSE 0 END`,
		int64(c.After), int64(c.Through))
	return &clusterv1.Empty{}, err
}

// releasable selects the rows whose body no command, agent or cold start reads. A found certificate shares the
// ledger's copy.
const releasable = `c.tenant <> '' AND c.node = '' AND c.identity = '' AND c.template NOT IN ('root', 'issuer')
	AND NOT EXISTS (SELECT 1 FROM found_certificates f WHERE f.sha256 = c.sha256)`

func releaseBodies(a *state.Apply, c *clusterv1.AcknowledgeCertificates) error {
	bound := map[string]bool{}
	for _, seq := range c.Verified {
		var tenant string
		found, err := state.Found(a.QueryRow(`SELECT tenant FROM certificates c WHERE seq = ?1 AND ?1 > ?2 AND ?1 <= ?3 AND `+releasable,
			int64(seq), int64(c.After), int64(c.Through)).Scan(&tenant))
		if err != nil {
			return err
		}
		if _, known := bound[tenant]; found && !known {
			if bound[tenant], err = admitTenant(a, tenant); err != nil {
				return err
			}
		}
		if !found || bound[tenant] {
			continue
		}
		// Assigning the key makes SQLite delete and insert the row, which merges pages. A plain update frees none.
		if _, err := a.Exec(`UPDATE certificates SET seq = seq, der = x'' WHERE seq = ?`, int64(seq)); err != nil {
			return err
		}
	}
	return nil
}

// admitTenant notes that bodies of a tenant leave the state, unless it was bound to regions since they were read.
func admitTenant(a *state.Apply, tenant string) (bound bool, err error) {
	regions, err := keyring.RegionsOf(a.Context(), a.Querier(), tenant)
	if err != nil || len(regions) > 0 {
		return true, err
	}
	_, err = a.Exec(`INSERT OR IGNORE INTO outbox_tenants (tenant) VALUES (?)`, tenant)
	return false, err
}

func acknowledgeRevocations(a *state.Apply, c *clusterv1.AcknowledgeRevocations) (*clusterv1.Empty, error) {
	s, err := ReadStatus(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if s.Phase.Target() != Cassandra || s.RevocationsThrough != c.After || c.Through <= c.After {
		return nil, errMoved()
	}
	_, err = a.Exec(`UPDATE outbox SET revocations_through = ?`, int64(c.Through))
	return &clusterv1.Empty{}, err
}

// restoreBodies moves the cursor back. A body finds its row by its hash, so a wrong one changes nothing.
func restoreBodies(a *state.Apply, c *clusterv1.RestoreCertificateBodies) (*clusterv1.Empty, error) {
	if err := jobs.CheckLease(a, c.Lease); err != nil {
		return nil, err
	}
	s, err := ReadStatus(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if s.Phase != MigratingToEmbedded || s.CertificatesThrough != c.Through || c.Through <= c.After {
		return nil, errMoved()
	}
	for _, der := range c.Der {
		sum := sha256.Sum256(der)
		if _, err := a.Exec(`UPDATE certificates SET der = ? WHERE sha256 = ?`, der, sum[:]); err != nil {
			return nil, err
		}
	}
	if c.Abandoned > 0 {
		a.Record(bodiesAbandoned.On(Name).With("certificates", strconv.Itoa(int(c.Abandoned))))
	}
	_, err = a.Exec(`UPDATE outbox SET certificates_through = ?`, int64(c.After))
	return &clusterv1.Empty{}, err
}
