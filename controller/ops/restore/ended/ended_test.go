package ended

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// rowOf reads "column=value" words. A value is a number, a blob after "x:", or else a text. "" is a row that does not exist.
func rowOf(words string) state.Row {
	if words == "" {
		return nil
	}

	row := state.Row{}
	for word := range strings.FieldsSeq(words) {
		column, value, _ := strings.Cut(word, "=")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			row[column] = n
		} else if data, isBlob := strings.CutPrefix(value, "x:"); isBlob {
			row[column] = []byte(data)
		} else {
			row[column] = value
		}
	}
	return row
}

func entriesOf(t *testing.T, table, before, after string) (entries []entry) {
	for _, body := range findEntries(table, rowOf(before), rowOf(after)) {
		var e entry
		if err := json.Unmarshal(body, &e); err != nil {
			t.Fatal(err)
		}
		entries = append(entries, e)
	}
	return entries
}

// A missing entry lets someone back in after a restore. A needless one locks out someone who has access.
func TestOnlyAChangeThatEndsAccessIsRecorded(t *testing.T) {
	type change struct{ before, after, want string }

	for table, changes := range map[string][]change{
		"login_users": {
			{"source=local", "", "user-deleted"},
			{"source=ldap", "", ""},
			{"", "source=local disabled_by= password_hashes=a epoch=1", ""},
			{"source=local disabled_by=", "source=local disabled_by=administrator", "user-disabled"},
			{"disabled_by=administrator", "disabled_by=", "lift:user-disabled"},
			{"disabled_by=administrator email=a", "disabled_by=administrator email=b", ""},
			{"password_hashes=a epoch=1", "password_hashes=b epoch=2", "password"},
			{"password_hashes=a epoch=1", "password_hashes=sealed epoch=1", ""},
			{"password_hashes=a epoch=1", "password_hashes=a epoch=2", ""},
		},
		"login_factors": {
			{"", "kind=totp", "factor-added"},
			{"", "kind=recovery", ""},
			{"kind=totp step=1", "kind=totp step=2", ""},
			{"kind=totp", "", "factor-removed"},
			{"", "", ""},
		},
		"admins": {
			{"state=active", "state=revoked", "admin-unpinned"},
			{"state=active certificate_sha256=x:", "state=active certificate_sha256=x:b", "admin-unpinned"},
			{"state=active certificate_sha256=x:a", "state=active certificate_sha256=x:b", ""},
			{"state=active revision=1", "state=active revision=2", ""},
		},
		"approvals": {
			{"state=approved", "state=used", "approval"},
			{"state=pending", "state=approved", ""},
			{"", "state=pending", ""},
		},
		"tenants": {
			{"state=active", "state=suspended", "tenant"},
			{"state=suspended", "state=active", "lift:tenant"},
			{"state=suspended reason=a", "state=suspended reason=b", ""},
		},
		"login_api_keys": {
			{"", "expire_time=5", ""},
			{"expire_time=5", "", "api-key"},
			{"expire_time=5", "expire_time=4", "api-key"},
			{"expire_time=5", "expire_time=6", ""},
			{"hash=a use_time=1 create_time=1", "hash=a use_time=2 create_time=2", ""},
			{"hash=a", "hash=b", "api-key"},
			{"id= use_time=1", "", "api-key"}, // an empty key equals the key of no row
		},
		"applications": {
			{"owners=", `owners=["a"]`, "application"}, // a list that cannot be read
		},
		"revocations": {
			{"", "reason=4", "revocation"},
			{"reason=4", "reason=1", "revocation"},
			{"reason=4", "", ""},
		},
		"bundle_versions": {
			{"state=active end_ms=9", "state=ending end_ms=5", "bundle"},
			{"state=ending unrevocable=0", "state=ending unrevocable=1", ""},
			{"state=waiting", "state=active", ""},
			{"state=active end_ms=9", "state=active end_ms=5", "bundle-shortened"},
			{"state=active end_ms=5", "state=active end_ms=9", ""},
			{"state=active leaked=0", "state=active leaked=1", "bundle-shortened"},
			{"link_sha256=x:a", "link_sha256=x:b", "bundle-link"},
			{"link_sha256=x:", "link_sha256=x:a", ""},
			{"link_sha256=x:a revision=1", "link_sha256=x:a revision=2", ""},
		},
		"database_roles": {
			{"state=active", "state=ending", "database-role"},
			{"state=pending", "state=ending", "database-role"},
			{"state=pending", "state=active", ""},
			{"state=ending", "state=ended", ""},
			{"state=active", "", ""}, // handed back, so the ring keeps it
			{"state=ended", "state=pending", "lift:database-role"},
		},
		"issuers": {
			{"state=active", "state=retired", "issuer-retired"},
			{"state=prepared", "state=active", ""},
			{"state=retired revision=1", "state=retired revision=2", ""},
		},
		"keks": {
			{"recipient=recovery renewed_ms=1", "recipient=recovery renewed_ms=2", "recovery-share"},
			{"recipient=recovery renewed_ms=1 sealed=a", "recipient=recovery renewed_ms=1 sealed=b", ""},
			{"recipient=csm1 renewed_ms=1", "recipient=csm1 renewed_ms=2", ""},
		},
		"agents": {
			{"state=active", "state=revoked", "agent-revoked"},
			{"state=suspended", "state=revoked", "agent-revoked"},
			{"state=revoked connected=1", "state=revoked connected=0", ""},
			{"state=active", "state=suspended", "agent-suspended"},
			{"state=suspended connected=1", "state=suspended connected=0", ""},
			{"state=suspended", "state=active", "lift:agent-suspended"},
			{"", "state=active", ""},
			{"pinned=0", "pinned=1", "agent-copy"},
			{"pinned=1", "pinned=0", ""},
			{"pinned=1 connected=0", "pinned=1 connected=1", ""},
		},
		"restriction_levels": {
			{"", "kind=suspension", "suspension-level"},
			{"kind=suspension", "", "lift:suspension-level"},
			{"kind=freeze", "", ""},
		},
		"join_requests": {
			{"state=pending", "state=denied", "join-request"},
			{"state=approved", "", "join-request"},
			{"", "state=pending", ""},
		},
	} {
		for _, c := range changes {
			var got []string
			for _, e := range entriesOf(t, table, c.before, c.after) {
				got = append(got, map[bool]string{true: "lift:"}[e.IsLifted]+e.Kind)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%s from %q to %q: got %q, want %q", table, c.before, c.after, got, c.want)
			}
		}
	}
}

// An entry with only the key ends the whole row.
func TestAnEntryNamesItsRowAndEachNarrowedColumn(t *testing.T) {
	const before = `name=shop owners=["a","b"] dns=["a","b"] authority=main`

	for after, want := range map[string]string{
		"": "name=shop",
		`name=shop owners=["a"] dns=["b"] authority=main`:          `name=shop owners=["a"] dns=["b"]`,
		`name=shop owners=["a","b"] dns=["a","b"] authority=other`: "name=shop authority=other",
	} {
		got := entriesOf(t, "applications", before, after)
		if len(got) != 1 {
			t.Fatalf("to %q: got %d entries, want 1", after, len(got))
		}
		if diff := cmp.Diff(rowOf(want), got[0].row()); diff != "" {
			t.Errorf("to %q (-want +got):\n%s", after, diff)
		}
	}
}

func TestANarrowedColumnKeepsOnlyWhatBothValuesAllow(t *testing.T) {
	for i, c := range []struct {
		meet meet
		a, b string
		want any
	}{
		{common, `["a","b"]`, `["b","c"]`, `["b"]`},
		{common, `["a", "b"]`, `["a","b","c"]`, `["a", "b"]`}, // another encoding would count as a change
		{common, `broken`, `["a"]`, nil},
		{common, `["a"]`, `broken`, nil},
		{commonOrAny, `[]`, `["a"]`, `["a"]`},
		{commonOrAny, `["a"]`, `[]`, `["a"]`},
		{commonOrAny, `["a","b"]`, `["b"]`, `["b"]`},
		{commonOrAny, `["a"]`, `["b"]`, nil}, // an empty list would allow everything
		{sameOrAny, "", "a", "a"},
		{sameOrAny, "a", "", "a"},
		{sameOrAny, "a", "a", "a"},
		{sameOrAny, "a", "b", nil},
	} {
		if got := c.meet(c.a, c.b); got != c.want {
			t.Errorf("case %d, %s and %s: got %v, want %v", i, c.a, c.b, got, c.want)
		}
	}
}

func TestALiftCancelsOnlyTheEarlierSuspensionsOfItsRow(t *testing.T) {
	suspend := func(id string) entry { return entry{Kind: "tenant", Texts: map[string]string{"id": id}} }
	lift := suspend("a")
	lift.IsLifted = true

	got := withoutLifted([]entry{suspend("a"), suspend("b"), lift, suspend("a")})
	if diff := cmp.Diff([]entry{suspend("b"), suspend("a")}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestOnlyAnUnbrokenRecordIsComplete(t *testing.T) {
	for name, r := range map[string]Report{
		"complete":           {Through: 7},
		"no record":          {},
		"a gap":              {Through: 7, HasGap: true},
		"an unreadable file": {Through: 7, Problems: []string{"broken"}},
	} {
		if got, want := r.IsComplete(), name == "complete"; got != want {
			t.Errorf("%s: is complete: got %t, want %t", name, got, want)
		}
	}
}
