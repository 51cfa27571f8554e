package report

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
)

// measureEvery is the time between two measurements. The last one of a day is the one that remains.
const measureEvery = time.Hour

// Measure records today's figures of all tenants if that is due. The leader calls it about once a minute.
func (s *Reports) Measure(ctx context.Context) error {
	r := s.reader("")
	if r.Now.Truncate(measureEvery).Equal(s.measured.Truncate(measureEvery)) {
		return nil
	}
	tenants, err := tenant.New(s.Store, s.Log, s.Clock).List(ctx)
	if err != nil {
		return err
	}
	var ids []string
	for _, t := range tenants {
		if t.State != tenant.Deleted {
			ids = append(ids, t.ID)
		}
	}
	figures, err := r.Measure(ctx, ids...)
	if err != nil {
		return err
	}
	for id, f := range figures {
		if err := trend.Record(ctx, s.Store, s.Log, id, *f); err != nil {
			return err
		}
	}
	s.measured = r.Now
	return nil
}

// History returns a tenant's figures of so many days, and ends with those of this moment.
func (s *Reports) History(ctx context.Context, tenant string, days int) ([]trend.DailyFigures, error) {
	return s.reader(tenant).History(ctx, days)
}
