package securing_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// toWatch returns a ring to secure. Each letter of places is the data centre of a node.
func toWatch(t *testing.T, origin nodeconfig.Settings, places string, quiet time.Duration) *ring {
	r := toSecure(t, len(places), origin)
	for i, n := range r.nodes {
		n.Instance.Datacenter, n.Instance.Rack = places[i:i+1], "r1"
	}

	r.spec.Quiet = quiet
	r.relist()
	return r
}

func (r *ring) waitsFor(code string) bool {
	return slices.ContainsFunc(r.status().Awaits, func(x securing.Reason) bool { return x.Code == code })
}

// course runs to the end, and returns the restarts with a "~" for each quiet period.
func (r *ring) course() string {
	r.start()
	for turn := 0; r.status().State == securing.Running && turn < 500; turn++ {
		if r.waitsFor(securing.PasswordsNeeded) {
			r.answer()
		}
		if r.waitsFor("quiet-period") && !strings.HasSuffix(strings.Join(r.restarts, ""), "~") {
			r.restarts = append(r.restarts, "~")
		}
		r.turn()
	}

	r.until(securing.Done)
	return strings.Join(r.restarts, " ")
}

func TestARunHasAtMostTwoQuietPeriodsAsItsPlanSays(t *testing.T) {
	withPlaintext, withTLS := stock.After(nodeconfig.Encrypt, false), stock.After(nodeconfig.Require, false)
	withLogins := withPlaintext
	withLogins.Authenticator = nodeconfig.Passwords

	cases := tier.Sample(t, "abb", "aabb")
	for _, c := range []struct {
		origin       nodeconfig.Settings
		places, want string
	}{
		{withPlaintext, "aabbcc", "~ n1 n3 n5 ~ n2 n4 n6"},
		{withPlaintext, "abb", "~ n2 n1 ~ n3"},
		{withPlaintext, "ab", "~ n1 n2 ~"},
		{withTLS, "aabb", "n1 n3 ~ n2 n4"},
		{withTLS, "abcc", "n3 ~ n1 n2 ~ n4"},
		{withLogins, "aaabbb", "~ n1 n2 n3 n4 n5 n6 ~"},
	} {
		cases.Run(c.places, func(t *testing.T) {
			t.Parallel()
			r := toWatch(t, c.origin, c.places, time.Minute)

			minutes := 2*len(c.places) + strings.Count(c.want, "~")
			if got, want := r.plan().Impact.Time, fmt.Sprintf("about %dm, with ", minutes); !strings.HasPrefix(got, want) {
				t.Errorf("the plan's time: got %q, want %q", got, want)
			}
			if got := r.course(); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func (r *ring) shorten(quiet time.Duration) error {
	return r.Set(r.t.Context(), &clusterv1.SetMigration{Migration: r.name, Verb: securing.Resume, QuietMs: new(quiet.Milliseconds())}, "ada")
}

func TestResumeShortensTheQuietPeriodButSparesConnectedClients(t *testing.T) {
	r := toWatch(t, stock.After(nodeconfig.Require, false), "aaa", 24*time.Hour)
	r.nodes[1].clients, r.nodes[2].clients = sessions("anonymous", 1), sessions("anonymous", 1)
	r.start()
	r.answer()
	r.stuckOn(cause.Cause{Code: cause.QuietPeriod}, "n1")

	for _, quiet := range []time.Duration{-time.Second, 25 * time.Hour} {
		if err := r.shorten(quiet); !fault.HasReason(err, "bad-quiet") {
			t.Errorf("a period of %s: got %v, want bad-quiet", quiet, err)
		}
	}

	r.must(r.shorten(0))
	r.stuckOn(cause.Cause{Code: cause.AvoidsCanary, Node: "n1"}, "")

	r.nodes[0].clients = sessions("shop", 1)
	r.answer()
	r.restarted("n2 n3")
}

func TestTheStatusCorrectsTheTimeFromTheRestartsSoFar(t *testing.T) {
	r := toWatch(t, stock, "aaa", 24*time.Hour)
	if got, want := r.plan().Impact.Time, "about 48h, with 2 quiet periods of 24h, if a restart takes 2m"; !strings.HasPrefix(got, want) {
		t.Errorf("the plan's time: got %q, want %q", got, want)
	}

	r.start()
	if got, want := r.status().Estimate.Seconds, (48*time.Hour + 9*2*time.Minute).Seconds(); got != want {
		t.Errorf("at the start: got %v s, want %v", got, want)
	}

	r.stuckAt("needs your passwords", "n1 n2 n3")
	want := securing.MigrationEstimate{Seconds: 48*3600 + 6*10, RestartSeconds: 10, TimedRestarts: 3,
		Text: "about 48h left once you have acted; a restart has taken 10s"}
	if got := *r.status().Estimate; got != want {
		t.Errorf("after one pass: got %+v, want %+v", got, want)
	}
}
