package cassandra

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Cassandra deletes the oldest audit files above max_log_size. It counts each by its length, which starts at auditFileSize however
// little the sparse file holds (DeletingArchiver).
const (
	auditFileSize     = 80 << 20
	defaultMaxLogSize = 16 << 30
)

// auditRetention states how long the audit log keeps its entries.
func (r *reader) auditRetention(section *snakeyaml.Mapping) {
	a := &r.inst.AuditOptions
	isArchived := section.Text("archive_command", "") != ""
	a.OwnRetention = isArchived || section.Has("roll_cycle") || section.Has("max_log_size")
	if !a.Enabled && !a.OwnRetention || !strings.HasSuffix("."+a.Logger, "."+BinAuditLogger) {
		return
	}

	usualSize := strconv.FormatInt(defaultMaxLogSize, 10)
	cycle, size := section.Text("roll_cycle", "HOURLY"), section.Text("max_log_size", usualSize)
	a.OtherRetention = isArchived || cycle != nodeconfig.DailyAuditFiles.To || size != usualSize

	message := "archive_command decides how long Cassandra's audit files are kept"
	if !isArchived {
		message = describeRetention(cycle, size)
	}
	r.add(Finding{Code: "audit-retention", Severity: Info, Message: message, Remedy: "to change that, see docs/guides/database-activity.md"})
}

func describeRetention(cycle, maxLogSize string) string {
	size, err := strconv.ParseInt(maxLogSize, 0, 64)
	minutes := map[string]int64{"MINUTELY": 1, "HOURLY": 60, "DAILY": 24 * 60}[strings.TrimPrefix(cycle, "FAST_")]
	if err != nil || minutes == 0 {
		return fmt.Sprintf("the retention of Cassandra's audit log is unknown for roll_cycle %.32q and max_log_size %.32q", cycle, maxLogSize)
	}

	hours := size / auditFileSize * minutes / 60
	span := fmt.Sprintf("%d days", hours/24)
	if hours < 48 {
		span = fmt.Sprintf("%d hours", hours)
	}
	return fmt.Sprintf("Cassandra keeps its audit log for about %s, or until it has %d MiB", span, size>>20)
}
