package cassandra

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// guardrailsPerFinding keeps a finding within the protocol's 1,024 bytes.
const guardrailsPerFinding = 800

var (
	// guardrailSwitches refuse something when KEY_enabled is false (GuardrailsOptions).
	guardrailSwitches = strings.Fields(`allow_filtering alter_table compact_tables drop_keyspace drop_truncate_table group_by
		intersect_filtering_query non_partition_restricted_index_query read_before_write_list_operations secondary_indexes simplestrategy
		uncompressed_tables user_timestamps vector_type zero_ttl_on_twcs`)
	// limitsForAll have a KEY_fail_threshold that treats superusers like other roles.
	limitsForAll = strings.Fields(`batch_size coordinator_read_size local_read_size row_index_read_size partition_size partition_tombstones`)
)

// guardrails lists the settings that refuse statements of ordinary roles. They spare superusers, and without logins every client is
// one (ClientState.isSuper).
func (r *reader) guardrails(top *snakeyaml.Mapping) {
	var lists []string
	for _, key := range slices.Sorted(slices.Values(top.Keys)) {
		value := refusingValue(top, key)
		if value == "" {
			continue
		}

		item := key + ": " + value
		if last := len(lists) - 1; last >= 0 && len(lists[last])+len(item) < guardrailsPerFinding {
			lists[last] += ", " + item
		} else {
			lists = append(lists, item)
		}
	}

	for _, list := range lists {
		r.add(Finding{Code: "guardrails", Severity: Info, Message: "these guardrails apply to each login that is no superuser: " + list,
			Remedy: "see docs/guides/secure.md#guardrails-and-permissions"})
	}
}

// refusingValue returns the value of a guardrail that is turned on, or "".
func refusingValue(top *snakeyaml.Mapping, key string) string {
	if name, ok := strings.CutSuffix(key, "_enabled"); ok && slices.Contains(guardrailSwitches, name) {
		if on, known := top.Boolean(key, true); known && !on {
			return "false"
		}
	}

	if name, ok := strings.CutSuffix(key, "_fail_threshold"); ok && !slices.Contains(limitsForAll, name) && top.Text(key, "") != "-1" {
		return top.Text(key, "")
	}

	if strings.HasSuffix(key, "_disallowed") || strings.HasSuffix(key, "_properties_ignored") {
		if values, _ := top.List(key); len(values) > 0 {
			return "[" + strings.Join(values, ", ") + "]"
		}
	}
	return ""
}
