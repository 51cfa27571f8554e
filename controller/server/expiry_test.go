package server

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

// unlistedExpiries are the stored expiries that `csm inventory expiries` leaves out, by reason.
var unlistedExpiries = map[string]string{
	"`csm inventory list` shows every certificate": "revocations.not_after forecast_renewals.not_after_ms signer_orders.not_after_ms",
	"it is a step of work in progress": `outcomes.expires kept_outcomes.expires moves.expires_ms link_wishes.until_ms
		offered_keys.expire_time push_targets.stay_until_ms login_links.expire_time cluster_departures.until_ms`,
	"the user logs in again":  "login_sessions.expire_time login_users.locked_until",
	"it is no time of expiry": "approval_rules.expire_after_ms compliance_findings.expiry_recorded finding_digests.until_ms",
}

func TestEveryStoredExpiryIsListed(t *testing.T) {
	columns := queryTexts(t, statetest.New(t, Modules()...), `SELECT t.name || '.' || c.name
		FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table'`)
	var known []string
	for _, k := range expiry.Kinds {
		known = append(known, strings.Fields(k.Columns)...)
	}
	for _, names := range unlistedExpiries {
		known = append(known, strings.Fields(names)...)
	}
	isExpiry := regexp.MustCompile(`\..*(expir|not_after|until)`)
	for _, column := range columns {
		if isExpiry.MatchString(column) && !slices.Contains(known, column) {
			t.Errorf("%s looks like an expiry: add a kind to controller/inventory/expiry/kinds.go", column)
		}
	}
	for _, column := range known {
		if !slices.Contains(columns, column) {
			t.Errorf("there is no column %s", column)
		}
	}
}
