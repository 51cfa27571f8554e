package cassandra

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// BinAuditLogger is Cassandra's default audit logger, and the only one whose files the agent reads.
const BinAuditLogger = "BinAuditLogger"

// QueryCategories make the audit log record reads and writes.
var QueryCategories = []string{"QUERY", "DML"}

// AuditFilters are the filters of audit_logging_options, in the order of StorageServiceMBean.enableAuditLog.
var AuditFilters = []string{"included_keyspaces", "excluded_keyspaces", "included_categories", "excluded_categories", "included_users",
	"excluded_users"}

// AuditOptions is audit_logging_options, from the file or from the running process.
type AuditOptions struct {
	Enabled bool
	// Logger is a class. Dir is empty for the default.
	Logger, Dir string
	// Filters holds comma-separated lists by the keys in AuditFilters.
	Filters map[string]string
	// OwnRetention is set if cassandra.yaml says when files roll, or what becomes of them.
	OwnRetention bool `json:"-"`
	// OtherRetention is set if the log's files last longer or shorter than those of a log that CSM turns on.
	OtherRetention bool `json:"-"`
}

func (r *reader) auditOptions(top *snakeyaml.Mapping) {
	section := snakeyaml.AsMapping(top.Get("audit_logging_options"))
	logger, _, _ := section.Class("logger")
	a := AuditOptions{Logger: cmp.Or(logger, BinAuditLogger), Dir: section.Text("audit_logs_dir", ""), Filters: map[string]string{}}
	a.Enabled, _ = section.Boolean("enabled", false)
	if a.Dir != "" && !filepath.IsAbs(a.Dir) {
		a.Dir = filepath.Join(r.o.WorkDir, a.Dir)
	}
	for _, key := range AuditFilters {
		a.Filters[key] = section.Text(key, "")
	}
	r.inst.AuditOptions = a
	r.auditRetention(section)
}

// writes is false for a log that is enabled, but whose logger discards every entry.
func (a AuditOptions) writes() bool { return a.Enabled && !a.discards() }

func (a AuditOptions) discards() bool { return strings.HasSuffix("."+a.Logger, ".NoOpAuditLogger") }

// List returns the items of a filter, in capitals.
func (a AuditOptions) List(filter string) []string {
	return strings.Fields(strings.ToUpper(strings.ReplaceAll(a.Filters[filter], ",", " ")))
}

// Includes reports whether included_categories lets a category pass.
func (a AuditOptions) Includes(category string) bool {
	included := a.List("included_categories")
	return len(included) == 0 || slices.Contains(included, category)
}

// Unusable says why there is no log for the agent to read, or "".
func (a AuditOptions) Unusable() string {
	switch {
	case !a.Enabled:
		return "Cassandra's audit log is off; `csm cluster secure` or `nodetool enableauditlog` turns it on"
	case !strings.HasSuffix("."+a.Logger, "."+BinAuditLogger):
		return "the audit logger is " + a.Logger + ", and the agent reads only " + BinAuditLogger
	}
	return ""
}

// Hides names a filter that keeps entries of these categories out of the log, or returns "".
func (a AuditOptions) Hides(categories ...string) string {
	for _, c := range categories {
		if !a.Includes(c) || slices.Contains(a.List("excluded_categories"), c) {
			return "the audit log leaves out the category " + c
		}
	}
	for _, filter := range []string{"included_keyspaces", "excluded_keyspaces", "included_users", "excluded_users"} {
		for _, item := range a.List(filter) {
			if filter != "excluded_keyspaces" || !strings.HasPrefix(item+"_", "SYSTEM_") {
				return "the audit log is filtered by " + filter
			}
		}
	}
	return ""
}
