//go:build linux && components

package thief

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// A way grants an access, and returns the copies with the step that ends them.
type way struct {
	name string
	// limit is how long a copy may work after the start of that step.
	limit time.Duration
	grant func(s *system, id string) (copies []*loot, end func())
}

// step is one event of a history.
type step struct {
	way
	id    string
	isEnd bool
}

// history interleaves the tracks, and keeps the order within each.
func history(random *rand.Rand, tracks [][]way) (steps []step) {
	var left [][]step
	for t, track := range tracks {
		var own []step
		for w, way := range track {
			id := fmt.Sprintf("w%d%d", t, w)
			own = append(own, step{way, id, false}, step{way, id, true})
		}
		left = append(left, own)
	}

	for len(left) > 0 {
		t := random.IntN(len(left))
		if steps, left[t] = append(steps, left[t][0]), left[t][1:]; len(left[t]) == 0 {
			left = slices.Delete(left, t, t+1)
		}
	}
	return steps
}

func TestNoCopyGetsDataAfterItsEnd(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("CSM_TEST_SEED"), fmt.Sprint(rand.Uint32())), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("CSM_TEST_SEED=%d", seed)

	s := start(t, plainring.Options{Nodes: 3, Spares: 1, Env: true}, "--add", "jmx-login")
	load, err := plainring.StartLoad(s.ctx, s.Login(s.client, "shop", s.password("shop")))
	s.must(err)
	load.IsLight.Store(true)

	// A removal after another rotation would wait for the next day, so the theft of a node comes second.
	tracks := [][]way{{revokedBundle}, {revokedCertificate}, {leakedFile}, {deletedApplication}, {revokedKeyspace}, {changedPassword},
		{recreatedRole}, {leaver}, {removedNode, stolenNode}}

	var table []string
	copies, ends := map[string][]*loot{}, map[string]func(){}
	for _, e := range history(rand.New(rand.NewPCG(seed, 0)), tracks) {
		if e.isEnd {
			s.Say("end: " + e.name)
			table = append(table, s.awaitEnd(e.way, copies[e.id], ends[e.id])...)
		} else {
			s.Say("grant: " + e.name)
			copies[e.id], ends[e.id] = e.grant(s, e.id)
			s.copies = append(s.copies, copies[e.id]...)
		}
		s.compare()
	}

	s.eventually(func() error { return expect(s.verdict(), "Secured") })
	tally := load.Stop()
	if tally.Failed > 0 || tally.Sent == 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
	t.Logf("%d queries\n| Credential | Ended by | Seconds |\n|---|---|---|\n%s", tally.Sent, strings.Join(table, "\n"))
}

// awaitEnd returns a row for each copy. It asks for the verdict first, so a copy that works afterwards has also worked before.
func (s *system) awaitEnd(w way, copies []*loot, end func()) (rows []string) {
	began := time.Now()
	end()

	open := slices.Clone(copies)
	err := controllers.Eventually(s.ctx, w.limit-time.Since(began), func() error {
		verdict := s.verdict()
		open = slices.DeleteFunc(open, func(c *loot) bool {
			if c.hasEnded = !c.getsIn() && !c.session(); c.hasEnded {
				rows = append(rows, fmt.Sprintf("| %s | %s | %.0f |", c.credential, w.name, time.Since(began).Seconds()))
			} else if verdict == "Secured" && !c.isOnlyCached {
				s.t.Errorf("%s: got the verdict Secured while %s works", w.name, c.credential)
			}
			return c.hasEnded
		})
		if len(open) > 0 {
			return fmt.Errorf("%s: %s still works after %s; the verdict is %s", w.name, open[0].credential, w.limit, verdict)
		}
		return nil
	})
	s.must(err)
	return rows
}

// compare checks each copy against its history, and the answers of CSM against the copies.
func (s *system) compare() {
	for _, c := range s.copies {
		if c.hasEnded && (c.getsIn() || c.session()) {
			s.t.Fatalf("%s works again", c.credential)
		}
		if !c.hasEnded && !c.session() {
			s.t.Fatalf("%s has lost its session before its end", c.credential)
		}
	}

	s.eventually(func() error {
		answers := map[string]api.AccessAnswer{}
		for _, c := range s.copies {
			if c.isListed == nil {
				continue
			}
			if _, isAsked := answers[c.table]; !isAsked {
				answers[c.table] = s.who(c.table)
			}

			isListed := slices.ContainsFunc(answers[c.table].Entries, func(e api.AccessLine) bool { return c.isListed(c, e) })
			if isListed == c.hasEnded {
				return fmt.Errorf("%s: csm db who %s lists it: %t, it works: %t", c.credential, c.table, isListed, !c.hasEnded)
			}
		}
		return nil
	})
}

func (s *system) who(table string) (answer api.AccessAnswer) {
	out, err := s.Command(s.ctx, "db", "who", table, "-o", "json").Output()
	if json.Unmarshal(out, &answer) != nil { // an exit code alone only says that something is unknown
		s.t.Fatalf("csm db who %s: got %s and %v", table, out, err)
	}
	return answer
}

// The same thief must get into the release, or the test above could pass without a remedy.
func TestTheCopiesOutliveTheirEndInTheRelease(t *testing.T) {
	old, err := released.Latest.Programs(t.Context(), "../../..")
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, plainring.Options{Nodes: 1, Spares: 1, Bin: old})
	s.isRelease = true

	copies := map[string][]*loot{}
	for i, w := range []way{revokedCertificate, deletedApplication, changedPassword, recreatedRole, removedNode} {
		var end func()
		copies[w.name], end = w.grant(s, fmt.Sprint("w", i))
		end()
	}

	waiting, cancel := context.WithTimeout(s.ctx, time.Minute) // the limit of the other test
	defer cancel()
	<-waiting.Done()

	for name, all := range copies {
		for _, c := range all {
			works := c.session()
			if !works {
				t.Errorf("%s, %s: got no data, want the fault of the release", name, c.credential)
			}
			t.Logf("%s, %s: the session works: %t; a new connection: %t", name, c.credential, works, c.getsIn())
		}
	}
	t.Logf("verdict: %s", s.verdict())
}
