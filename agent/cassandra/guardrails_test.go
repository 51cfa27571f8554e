package cassandra_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestGuardrailsAndAuditRetentionAreStated(t *testing.T) {
	for yaml, want := range map[string]string{
		"group_by_enabled: true\ntables_fail_threshold: -1\nbatch_size_fail_threshold: 50KiB\ncdc_enabled: false": "",
		"table_properties_disallowed: []\ncollection_size_fail_threshold:\npage_size_warn_threshold: 5":           "",
		"page_size_fail_threshold: 20\ngroup_by_enabled: no":                                                      ": group_by_enabled: false, page_size_fail_threshold: 20",
		"read_consistency_levels_disallowed: [ALL, TWO]":                                                          "_disallowed: [ALL, TWO]",
		"audit_logging_options: {enabled: true}":                                                                  "about 8 days",
		"audit_logging_options: {roll_cycle: DAILY}":                                                              nodeconfig.DailyRetention,
		"audit_logging_options: {max_log_size: 1073741824}":                                                       "about 12 hours",
		"audit_logging_options: {roll_cycle: WEEKLY}":                                                             "is unknown",
		"audit_logging_options: {archive_command: /bin/keep}":                                                     "archive_command decides",
	} {
		inst, err := cassandra.Options{Proc: t.TempDir()}.Parse(filepath.Join(t.TempDir(), "cassandra.yaml"), []byte(yaml))
		if err != nil {
			t.Fatal(err)
		}

		got := ""
		for _, f := range inst.Findings {
			if f.Code == "guardrails" || f.Code == "audit-retention" {
				got = f.Message
			}
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", yaml, got, want)
		}
	}
}
