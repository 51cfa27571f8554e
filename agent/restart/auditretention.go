package restart

import (
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// withAuditRetention gives daily files to a log that is being turned on.
func withAuditRetention(data []byte, have cassandra.AuditOptions, want nodeconfig.Settings) ([]byte, error) {
	if have.Enabled || have.OwnRetention || !want.Access.AuditLog {
		return data, nil
	}

	daily := nodeconfig.DailyAuditFiles
	return yamledit.Set(data, daily.Section, daily.Key, daily.To)
}
