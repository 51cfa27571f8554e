package ceremony

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestOnlyWhatThePlanAllowsIsSigned(t *testing.T) {
	m := made(t)
	before, err := os.ReadFile(m.path("root/transcript.jsonl"))
	must(t, err)
	for name, o := range map[string]Order{
		"another name":                 request(t, "company eu-west 1", ""),
		"the name of the root":         request(t, "Example Root 2026", ""),
		"a second key without a rule":  request(t, "old eu-west 1", algorithm.MLDSA65),
		"a second key that encrypts":   request(t, "root eu-west 1", algorithm.MLKEM768),
		"a list that lives too long":   list("{number: 1, date: 2026-03-14, days: 371}"),
		"a CA with a post-quantum key": request(t, "root *", algorithm.MLKEM512),
	} {
		if _, err := m.sign(o); err == nil {
			t.Errorf("%s was signed", name)
		} else {
			wantReason(t, err, "not-in-plan")
		}
	}
	_, err = m.sign(request(t, "root eu-west 1", algorithm.SLHDSASHA2128f)) // signatures of 17 KB
	wantReason(t, err, "chain-too-large")
	after, err := os.ReadFile(m.path("root/transcript.jsonl"))
	must(t, err)
	if !bytes.Equal(before, after) {
		t.Error("a refusal changed the transcript")
	}
}

func TestKeysOpenWithEnoughSharesOfTheirOwnOnly(t *testing.T) {
	m, other := made(t), made(t)
	o := request(t, "root eu-west 1", "")
	try := func(shares ...string) error {
		_, err := m.signing(shares...).Sign(t.Context(), []Order{o})
		return err
	}
	wantReason(t, try("alice"), "too-few-shares")
	wantReason(t, try("alice", "alice"), "too-few-shares")
	wantReason(t, try("alice", "nobody"), "no-file")
	foreign, err := os.ReadFile(other.path("bob"))
	must(t, err)
	write(t, m.path("foreign"), string(foreign))
	wantReason(t, try("alice", "foreign"), "other-share")
	own, err := os.ReadFile(m.path("bob"))
	must(t, err)
	write(t, m.path("damaged"), strings.TrimSpace(string(own))[:len(own)-20])
	wantReason(t, try("alice", "damaged"), "bad-share")
	must(t, try("bob", "carol"))
}

func TestARehearsalCannotBeTakenForTheRealThing(t *testing.T) {
	m := newMeeting(t, keepFile)
	if m.read(true).Hash() == m.read(false).Hash() {
		t.Fatal("both have one hash")
	}
	_, err := m.session(true).Run(t.Context())
	must(t, err)
	_, err = m.session(false).Run(t.Context()) // in the same folder
	wantReason(t, err, "other-root")
	practice := m.root()
	s := m.session(true)
	done, err := s.Sign(t.Context(), []Order{request(t, "root eu-west 1", "")})
	must(t, err)
	if !strings.Contains(practice.Subject.CommonName, "REHEARSAL") || !strings.HasPrefix(done.Files[0], "REHEARSAL") {
		t.Errorf("%s, %s", practice.Subject, done.Files[0])
	}
	b, err := os.ReadFile(m.path("root/" + done.Files[0]))
	must(t, err)
	chain, err := certificate.DecodePEM(b)
	must(t, err)
	wantReason(t, authority.CheckInstalled(append(chain, practice), day0.Add(time.Hour)), "expired-chain")
	must(t, os.Rename(m.path("root"), m.path("rehearsal")))
	_, err = m.session(false).Run(t.Context()) // its shares are at the paths of the real ones
	wantReason(t, err, "share-exists")
}

func TestAnybodyFindsWhatWasChangedInAFolder(t *testing.T) {
	m := made(t)
	_, err := m.sign(request(t, "root eu-west 1", algorithm.MLDSA65))
	must(t, err)
	files, err := filepath.Glob(m.path("root/[^.]*"))
	must(t, err)
	if len(files) != 4 {
		t.Fatal(files)
	}
	for _, f := range files {
		whole, err := os.ReadFile(f)
		must(t, err)
		for _, at := range []int{len(whole) / 5, len(whole) / 2, len(whole) - 3} {
			bad := bytes.Clone(whole)
			bad[at] ^= 1
			write(t, f, string(bad))
			if _, err := Verify(m.path("root")); err == nil {
				t.Errorf("byte %d of %s was changed", at, filepath.Base(f))
			}
		}
		write(t, f, string(whole))
	}
	transcript, err := os.ReadFile(m.path("root/transcript.jsonl"))
	must(t, err)
	lines := bytes.SplitAfter(transcript, []byte("\n"))
	write(t, m.path("root/transcript.jsonl"), string(bytes.Join(append(lines[:5:5], lines[6:]...), nil)))
	_, err = Verify(m.path("root"))
	wantReason(t, err, "bad-transcript")
	write(t, m.path("root/transcript.jsonl"), string(bytes.Join(lines[:7], nil)))
	_, err = Verify(m.path("root"))
	wantReason(t, err, "unfinished")
}

func TestAMeetingNeedsItsWitnessesAndARightClock(t *testing.T) {
	m := newMeeting(t, keepFile)
	s := m.session(false)
	s.Witnesses = nil
	_, err := s.Run(t.Context())
	wantReason(t, err, "too-few-witnesses")
	stranger, _, err := NewWitness("dora")
	must(t, err)
	_, err = m.read(false).ReadWitness(stranger)
	wantReason(t, err, "no-witness")
	for _, at := range []time.Time{{}, day0.AddDate(-1, 0, 0), day0.AddDate(30, 0, 0)} {
		m.now = at
		_, err = m.session(false).Run(t.Context())
		wantReason(t, err, "clock")
	}
	m.now = day0
	_, err = m.session(false).Run(t.Context())
	must(t, err)
	m.now = day0.Add(-time.Hour)
	_, err = m.sign(request(t, "root eu-west 1", ""))
	wantReason(t, err, "clock")
}

func TestARootWithAWrongSecondSignatureIsNoRoot(t *testing.T) {
	m := made(t)
	root := m.root()
	must(t, validate(root, root))
	other, err := algorithm.Generate(algorithm.MLDSA87, rand.Reader)
	must(t, err)
	s := m.signing("alice", "bob")
	must(t, s.enter())
	defer s.leave()
	must(t, s.open(t.Context()))
	der, err := certificate.Signing{Key: s.keys.Key, Alternative: other}.Sign(root.RawTBSCertificate, nil)
	must(t, err)
	forged, err := certificate.Parse(der)
	must(t, err)
	wantReason(t, validate(forged, forged), "bad-alternative")
}

func TestNoSecretStandsInTheFolder(t *testing.T) {
	m := made(t)
	s := m.signing("alice", "bob")
	must(t, s.enter())
	defer s.leave()
	must(t, s.open(t.Context()))
	secrets := map[string][]byte{}
	for name, k := range map[string]crypto.Signer{"the first key": s.keys.Key, "the second key": s.keys.Alternative} {
		if ec, ok := k.(*ecdsa.PrivateKey); ok {
			b, err := ec.Bytes()
			must(t, err)
			secrets[name] = b
		} else {
			secrets[name] = k.(*algorithm.PrivateKey).Seed()
		}
	}
	share, err := readShare(m.path("alice"))
	must(t, err)
	secrets["a share"] = share.Value
	for _, f := range []string{"transcript.jsonl", "root.pem", "root.keys.sealed"} {
		b, err := os.ReadFile(m.path("root/" + f))
		must(t, err)
		for name, secret := range secrets {
			if bytes.Contains(b, secret) || bytes.Contains(b, []byte(base64.StdEncoding.EncodeToString(secret))) ||
				bytes.Contains(b, []byte(hex.EncodeToString(secret))) {
				t.Errorf("%s holds %s", f, name)
			}
		}
	}
}

func FuzzTranscriptsOfStrangers(f *testing.F) {
	f.Add([]byte(`{"number":1,"previous":"","time":"2026-03-14T09:00:00Z","kind":"began","operator":"eve","began":{"ceremony":"00","rehearsal":false,"planHash":"","plan":"root: {}","program":"x"}}` + "\n"))
	f.Add([]byte(`{"number":1,"previous":"","time":"2026-03-14T09:00:00Z","kind":"signature","operator":"eve","sign":{"by":"root","signature":null}}` + "\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := replay(text); err == nil && r.root != nil {
			t.Error("a root came out of nothing")
		}
		_, _ = ReadPlan("plan", text, false)
	})
}
