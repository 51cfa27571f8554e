//go:build components

package commands_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// walkLineage is what the test knows of a requested certificate and its renewals.
type walkLineage struct {
	first, requester string
	// revokedAs is the reason of its revocation. lost is set if it was requested after a restored backup.
	revokedAs      string
	backedUp, lost bool
}

// walkHost runs an application, which loads the file when the hook succeeds.
type walkHost struct {
	file    string
	lineage *walkLineage
	loaded  time.Time
	// known is set while the state has its record, and knownInBackup if the backup has it.
	known, knownInBackup bool
}

type holderWalk struct {
	user
	random   *rand.Rand
	people   map[string]user
	left     map[string]bool
	hosts    []*walkHost
	lineages []*walkLineage
	restore  func()
}

func TestNoHolderExpiresUnseenOrRenewsAfterItsAccessEnded(t *testing.T) {
	t.Parallel()
	seeds := uint64(1)
	if tier.IsFull() {
		seeds = 6
	}

	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			u := withSelfRenewal(t)
			w := &holderWalk{user: u, random: rand.New(rand.NewPCG(seed, 1)), left: map[string]bool{},
				people: map[string]user{"ada": u, "bo": u.operatorWithKey("bo"), "cy": u.operatorWithKey("cy")}}
			for range 3 {
				w.request()
			}
			w.backUp()

			// Each round has every step once, so that each seed mixes them all.
			steps := []func(){w.request, w.request, w.copy, w.revoke, w.leave, w.backUp, w.restoreBackup, w.wait, w.wait, w.wait}
			for range 3 {
				for _, i := range w.random.Perm(len(steps)) {
					steps[i]()
					w.check(w.someHost(), w.random.IntN(4) > 0)
					w.check(w.someHost(), true)
					w.wantAlerts()
				}
			}
		})
	}
}

// someHost prefers new hosts, so that old ones fall silent and expire.
func (w *holderWalk) someHost() *walkHost {
	return w.hosts[len(w.hosts)-1-w.random.IntN(min(len(w.hosts), 5))]
}

func (w *holderWalk) addHost(l *walkLineage, write func(file string)) *walkHost {
	h := &walkHost{file: fmt.Sprintf("h%d.pem", len(w.hosts)), lineage: l}
	write(h.file)
	h.loaded, w.hosts = w.pairIn(h.file).Leaf.NotAfter, append(w.hosts, h)
	return h
}

func (w *holderWalk) request() {
	l := &walkLineage{requester: []string{"ada", "bo", "cy"}[w.random.IntN(3)]}
	if w.left[l.requester] {
		l.requester = "ada"
	}
	h := w.addHost(l, w.people[l.requester].requestPEM)
	l.first, w.lineages = w.sumIn(h.file), append(w.lineages, l)
	w.check(h, true)
}

func (w *holderWalk) copy() {
	from := w.someHost()
	w.check(w.addHost(from.lineage, func(file string) { w.copyFile(from.file, file) }), true)
}

func (w *holderWalk) revoke() {
	if l := w.someHost().lineage; !l.lost && l.revokedAs == "" {
		l.revokedAs = []string{"keyCompromise", "cessationOfOperation"}[w.random.IntN(2)]
		w.sendRevocation(l)
	}
}

func (w *holderWalk) sendRevocation(l *walkLineage) {
	w.prints(0, "certificate revoke --yes --why "+l.revokedAs+" "+l.first)
	w.w.RunLoop(revokeExposed)
}

func (w *holderWalk) leave() {
	if name := w.someHost().lineage.requester; name != "ada" {
		w.left[name] = true
		w.confirms("user disable " + name)
	}
}

func (w *holderWalk) wait() {
	w.w.Pass(time.Duration(2+w.random.IntN(9)) * time.Hour)
	w.w.RunLoop("prune holders")
}

func (w *holderWalk) backUp() {
	w.restore = w.saveState()
	for _, h := range w.hosts {
		h.knownInBackup, h.lineage.backedUp = h.known, true
	}
}

// restoreBackup repeats revocations and removals before it resumes, as the review tells an operator to.
func (w *holderWalk) restoreBackup() {
	w.restore()
	for _, h := range w.hosts {
		h.known = h.knownInBackup
	}

	for _, l := range w.lineages {
		if l.lost = l.lost || !l.backedUp; !l.lost && l.revokedAs != "" {
			w.sendRevocation(l)
		}
	}
	for name := range w.left {
		w.confirms("user disable " + name)
	}
	w.confirms("backup resume")
}

// check forces a renewal, and wants it to succeed exactly if the host still has access.
func (w *holderWalk) check(h *walkHost, hookWorks bool) {
	l, before := h.lineage, w.pairIn(h.file).Leaf
	valid := w.w.Log.Clock.Now().Before(before.NotAfter)
	want := valid && l.revokedAs == "" && !l.lost

	r := w.run("app", "refresh", w.path(h.file), "--once", "--force", "--exec", strconv.FormatBool(hookWorks))
	after := w.pairIn(h.file).Leaf
	if got := !after.Equal(before); got != want {
		w.t.Fatalf("%s of %+v renewed: got %t, want %t: %+v", h.file, *l, got, want, r)
	}

	h.known = h.known || valid && l.revokedAs == ""
	if want && hookWorks {
		w.ok(r)
		h.loaded = after.NotAfter
	} else if valid && l.revokedAs == "" {
		w.wantText(w.openAlerts("holder-failing"), h.file)
	}
}

func (w *holderWalk) openAlerts(types ...string) (text string) {
	w.settleAlerts()
	open, err := alert.List(w.t.Context(), w.w.Log.Store, "")
	w.must(err)
	for _, a := range open {
		if slices.Contains(types, a.Type) {
			text += fmt.Sprintln(a.Summary, a.Items)
		}
	}
	return text
}

// wantAlerts looks four hours ahead. An alert begins at six, and can take one more to name a further holder.
func (w *holderWalk) wantAlerts() {
	w.w.Log.Clock.Advance(time.Hour)
	alerts := w.openAlerts(alert.IssuedExpiry, "holder-failing")
	for _, h := range w.hosts {
		if left := w.w.Log.Clock.Until(h.loaded); h.known && h.lineage.revokedAs == "" && left < 4*time.Hour && !strings.Contains(alerts, h.file) {
			w.t.Fatalf("%s has %s left: got these alerts, want one that names it:\n%s", h.file, left, alerts)
		}
	}
}
