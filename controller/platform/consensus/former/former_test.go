package former

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
)

func signed(t *testing.T) *Proof {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	p, err := Sign(key, "system", members.Era{Number: 1, Index: 5000, Begun: time.UnixMilli(7000)})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOnlyAMembersProofOfALaterEraCounts(t *testing.T) {
	stranger := signed(t)

	for name, c := range map[string]struct {
		change func(*View, *Proof)
		want   error
	}{
		"a former controller":               {func(*View, *Proof) {}, nil},
		"one of an earlier recovery":        {func(v *View, _ *Proof) { v.EraIndex = 4999 }, nil},
		"one that joined after it":          {func(v *View, _ *Proof) { v.EraIndex = 5000 }, ErrNotLater},
		"one of a later recovery":           {func(v *View, _ *Proof) { v.EraIndex = 5001 }, ErrNotLater},
		"one of another system":             {func(v *View, _ *Proof) { v.SystemID = "other" }, ErrOtherSystem},
		"the signer, with its earlier disk": {func(v *View, _ *Proof) { v.Self = v.Members[0].Key }, ErrNoMember},
		"a removed signer, or no state yet": {func(v *View, _ *Proof) { v.Members = nil }, ErrNoMember},
		"a signer that is not approved":     {func(v *View, _ *Proof) { v.Members[0].State = members.Pending }, ErrNoMember},
		"a stranger's key":                  {func(_ *View, p *Proof) { *p = *stranger }, ErrNoMember},
		"a stranger's signature":            {func(_ *View, p *Proof) { p.Signature = stranger.Signature }, ErrSignature},
		"no signature":                      {func(_ *View, p *Proof) { p.Signature = nil }, ErrSignature},
		"a raised era":                      {func(v *View, p *Proof) { v.EraIndex, p.EraIndex = 5000, 5001 }, ErrSignature},
		"a changed time":                    {func(_ *View, p *Proof) { p.BegunMs++ }, ErrSignature},
		"a changed system":                  {func(v *View, p *Proof) { v.SystemID, p.SystemID = "other", "other" }, ErrSignature},
	} {
		p := signed(t)
		v := View{SystemID: "system", Self: [32]byte{1},
			Members: []members.Member{{Name: "csm3", Key: sha256.Sum256(p.PublicKey), State: members.Unsealed}}}
		c.change(&v, p)

		signer, err := v.Verify(p)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if err == nil && signer.Name != "csm3" {
			t.Errorf("%s: got the signer %q, want csm3", name, signer.Name)
		}
	}
}

func TestACallerIsReportedUntilItIsGone(t *testing.T) {
	var calls Calls
	key, now := [32]byte{1}, time.Unix(1e9, 0)
	if !calls.Note(key, Caller{Name: "csm1", At: now}) {
		t.Error("got a known caller at the first call, want a returned one")
	}

	for after, want := range map[time.Duration]struct {
		callers int
		isDue   bool
	}{0: {1, false}, confirmEvery: {1, true}, goneAfter: {0, true}, -time.Hour: {0, true}} {
		if got := calls.Recent(now.Add(after)); len(got) != want.callers {
			t.Errorf("after %s: got %v, want %d callers", after, got, want.callers)
		}
		if got := calls.IsDue(key, now.Add(after)); got != want.isDue {
			t.Errorf("after %s: got IsDue %t, want %t", after, got, want.isDue)
		}
	}
}

func TestABadQuestionGetsNoAnswer(t *testing.T) {
	for name, text := range map[string]string{
		"empty":    "",
		"no JSON":  "GET / HTTP/1.1\r\n",
		"too long": `{"signer":"` + strings.Repeat("A", maxMessage) + `"}`,
	} {
		err := Reply(bytes.NewBufferString(text), func(Question) (Answer, error) { return Answer{}, nil })
		if err == nil {
			t.Errorf("%s: got an answer, want an error", name)
		}
	}
}
