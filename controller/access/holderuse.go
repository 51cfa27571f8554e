package access

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const loginTable = `
CREATE TABLE holder_logins (
	holder TEXT NOT NULL PRIMARY KEY,
	login_time INTEGER NOT NULL,
	use_time INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`

// usePrecision is the shortest time between two writes of a holder's last use.
const usePrecision = time.Hour

// NoteUse remembers that a holder sent a request with a valid certificate.
func (p *People) NoteUse(name string) {
	p.used.LoadOrStore(name, true)
}

// FlushUses records the uses that this controller has noted. Every controller calls it regularly.
func (p *People) FlushUses(ctx context.Context, now time.Time) error {
	for name := range p.used.Range {
		a, err := p.Admin(ctx, name.(string))
		if err == nil && now.Sub(a.UseTime) >= usePrecision {
			_, err = p.log.Propose(ctx, state.Proposal{Actor: "system", Command: &clusterv1.RecordHolderUse{Name: name.(string)}})
		}
		if err != nil {
			return err
		}
		p.used.Delete(name)
	}
	return nil
}

func applyUse(a *state.Apply, c *clusterv1.RecordHolderUse) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, recordUse(a, resource.Admin(c.Name))
}

// recordUse also saves the holder's LoginTime, so it must run before a renewal changes update_time.
func recordUse(a *state.Apply, name string) error {
	_, err := a.Exec(`INSERT INTO holder_logins SELECT name, update_time, ?2 FROM admins WHERE name = ?1
		ON CONFLICT (holder) DO UPDATE SET use_time = ?2`, name, a.Now.UnixMilli())
	return err
}
