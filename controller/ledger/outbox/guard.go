package outbox

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ReasonFull is the reason of the fault that refuses a certificate because the outbox is full.
const ReasonFull = "outbox-full"

// Essential reports whether a certificate is for a node, a system identity or a controller's login. The ring that holds the
// ledger may need these in order to return, so they never wait for it.
func Essential(c *clusterv1.RecordCertificate, actor string) bool {
	return c.Tenant == "" || c.Node != "" || c.Identity != "" || actor == "system"
}

// Guard is a ledger.Guard. It counts the certificates that enter the outbox, and refuses those of applications when it
// is full.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	onCassandra, err := state.Recall(a, "ledger on Cassandra", func() (bool, error) {
		s, err := ReadStatus(a.Context(), a.Querier())
		return s.Phase == Cassandra, err
	})
	if err != nil || !onCassandra {
		return err
	}
	essential := Essential(c, a.Envelope.GetActor()) || c.Own
	admitted, err := state.Affected(a.Exec(`UPDATE outbox SET waiting = waiting + 1 WHERE ? OR waiting < max_waiting`, essential))
	if err != nil || admitted > 0 {
		return err
	}
	return fault.New(fault.Unavailable, ReasonFull, "the ledger's outbox is full, because certificates do not reach Cassandra").
		Do("run `csm system ledger status` for the cause; issuing resumes when the outbox drains")
}

// CheckNoBodiesOutside returns a fault if Cassandra holds the only copy of one of a tenant's certificates. It may be
// called in Apply.
func CheckNoBodiesOutside(ctx context.Context, q state.Querier, tenant string) error {
	found, err := state.Collect(ctx, q, state.Text, `SELECT tenant FROM outbox_tenants WHERE tenant = ?`, tenant)
	if err != nil || len(found) == 0 {
		return err
	}
	return fault.New(fault.Refused, "certificates-on-cassandra", "the tenant %s has certificates on Cassandra", tenant).
		Do("run `csm system ledger migrate --to embedded` first, and migrate again afterwards")
}
