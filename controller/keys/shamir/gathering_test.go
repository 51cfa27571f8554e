package shamir

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestSharesOfDifferentPeopleAreGatheredForAWhile(t *testing.T) {
	split := func() []Share {
		all, err := Split([]byte("1234"), 2, 3)
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	ours, others := split(), split()
	var g Gathering
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, step := range []struct {
		what   string
		after  time.Duration
		actor  string
		share  Share
		reason string
		have   int
		secret string
	}{
		{"the first", 0, "ada", ours[0], "", 1, ""},
		{"the same share of another person", time.Minute, "bob", ours[0], "share-used", 0, ""},
		{"another share of the same person", time.Minute, "ada", ours[1], "one-custodian", 0, ""},
		{"a share of another secret", time.Minute, "bob", others[1], "other-share", 0, ""},
		{"the second, too late", GatherFor, "bob", ours[1], "", 1, ""},
		{"the first once more", time.Minute, "ada", ours[0], "", 2, "1234"},
		{"nothing is left of them", time.Minute, "ada", others[0], "", 1, ""},
	} {
		at = at.Add(step.after)
		have, secret, err := g.Add(at, step.actor, step.share)
		if step.reason != "" && !fault.HasReason(err, step.reason) || step.reason == "" && err != nil || have != step.have ||
			string(secret) != step.secret {
			t.Errorf("%s: %d %q %v", step.what, have, secret, err)
		}
	}
}
