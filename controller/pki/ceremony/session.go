// Package ceremony creates a root CA on an offline machine from one reviewed file, and signs requests that are brought
// in as files.
//
// It owns a folder with a transcript, signed by the root and the witnesses, and copies of what was signed. The
// transcript is the only state. Every command replays it, checks each line against the plan of its session, and
// continues where the last command stopped. Controllers are not involved.
//
// Its invariants:
//   - A folder has one root.
//   - A real key signs a certificate only after a throw-away key signed the same one and it passed validation.
//   - The only secrets written to disk are the custodians' shares and encrypted keys.
package ceremony

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"os"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Session is one meeting: the people present, and the folder.
type Session struct {
	Folder string
	Plan   *Plan
	// Operator types the commands.
	Operator  string
	Witnesses []Witness
	// Shares maps each custodian to a file, for the first run. SharePaths lists share files that unlock existing keys.
	Shares     map[string]string
	SharePaths []string
	// PIN of the token.
	PIN []byte
	// Log receives the output of the token's library.
	Log io.Writer
	Now func() time.Time
	// Program is the version of csm, for the transcript.
	Program string

	wrote func(string)
	f     *folder
	keys  *keys
}

// Done lists the files that a session wrote to the folder, newest last.
type Done struct {
	Files []string
	// Before is true if an earlier session had already done everything.
	Before bool
}

func (s *Session) now() time.Time { return s.Now().UTC().Truncate(time.Second) }

// people checks that the people the plan needs are present.
func (s *Session) people() error {
	if err := resource.CheckID("operator", s.Operator); err != nil {
		return err
	}
	var names []string
	for _, w := range s.Witnesses {
		if !slices.Contains(names, w.Name) {
			names = append(names, w.Name)
		}
	}
	if need := s.Plan.Witnesses.Need; len(names) < need {
		return fault.New(fault.Refused, "too-few-witnesses", "%d witnesses are here, the plan needs %d", len(names), need).
			Do("add --witness FILE with the key of each")
	}
	return nil
}

// enter opens the folder.
func (s *Session) enter() error {
	if s.wrote == nil {
		s.wrote = func(string) {}
	}
	f, err := openFolder(s.Folder, s.wrote)
	if err != nil {
		return err
	}
	s.f = f
	if err := s.fits(); err != nil {
		f.close()
		return err
	}
	return nil
}

// fits refuses a folder of another root, and a clock that is wrong.
func (s *Session) fits() error {
	now, f := s.now(), s.f
	if f.plan != nil && !f.plan.sameRoot(s.Plan) {
		return fault.New(fault.Conflict, "other-root",
			"the folder %s belongs to %s, and the sections root and keep of this plan differ from its plan", s.Folder, f.plan.title()).
			Do("use an empty folder for another root or for a rehearsal")
	}
	if now.Before(f.last()) {
		return fault.New(fault.Refused, "clock", "the clock of this machine says %s, and the last line of the transcript is of %s",
			now.Format(time.RFC3339), f.last().Format(time.RFC3339)).
			Do("compare it with two watches and set it: date -u -s '2026-03-14 09:00'")
	}
	if r := s.Plan.Root; !s.Plan.rehearsal && (now.Before(r.NotBefore.Time) || now.After(r.NotAfter.Time)) {
		return fault.New(fault.Refused, "clock", "the clock of this machine says %s, when the root is not valid",
			now.Format(time.RFC3339)).
			Do("compare it with two watches and set it: date -u -s '2026-03-14 09:00'; or wait for the day in the plan")
	}
	return nil
}

func (s *Session) leave() {
	if s.keys != nil {
		s.keys.close()
	}
	s.f.close()
}

// begin records the plan in the transcript, unless an interrupted session with the same plan is being continued.
func (s *Session) begin() error {
	f := s.f
	if f.plan != nil && !f.closed() && f.plan.Hash() == s.Plan.Hash() {
		return nil
	}
	b := &BeganLine{Rehearsal: s.Plan.rehearsal, PlanHash: s.Plan.Hash(), Plan: string(s.Plan.text), Program: s.Program}
	if f.began != nil {
		b.Ceremony = f.began.Ceremony
	} else {
		id := make([]byte, 16)
		_, _ = rand.Read(id) // never fails (crypto/rand, Go 1.24)
		b.Ceremony = hex.EncodeToString(id)
	}
	return s.line(Line{Kind: Began, Began: b})
}

func (s *Session) line(l Line) error {
	if l.Operator = s.Operator; l.Time.IsZero() {
		l.Time = s.now()
	}
	if s.keys != nil && l.Kind != Signed {
		l.Custodians = s.keys.custodians
	}
	return s.f.append(l)
}

// open opens the private keys, and makes them in the first run.
func (s *Session) open(ctx context.Context) (err error) {
	if s.Plan.Keep.Token != nil {
		s.keys, err = inToken{s.f, s.PIN, s.Log}.open(ctx, s.Plan)
	} else {
		s.keys, err = sealed{s.f, s.Shares, s.SharePaths}.open(s.Plan)
	}
	if err != nil || s.f.key != nil {
		return err
	}
	return s.line(Line{Kind: KeyMade, Key: &s.keys.line})
}

// Run makes the root. After a power cut it continues; when the root exists it changes nothing.
func (s *Session) Run(ctx context.Context) (*Done, error) {
	if err := s.Plan.Lint(s.now()); err != nil {
		return nil, err
	}
	if err := s.people(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(s.Folder, 0o755); err != nil {
		return nil, cannotWrite(err)
	}
	if err := s.enter(); err != nil {
		return nil, err
	}
	defer s.leave()
	if s.f.root != nil && s.f.closed() {
		return &Done{Before: true, Files: []string{s.f.rootFile()}}, s.f.restore()
	}
	if err := s.Plan.CheckNewRoot(); err != nil && s.f.plan == nil {
		return nil, err
	}
	if err := s.begin(); err != nil {
		return nil, err
	}
	if !s.f.signedByRoot {
		if err := s.open(ctx); err != nil {
			return nil, err
		}
	}
	if s.f.root == nil {
		if err := s.makeRoot(); err != nil {
			return nil, err
		}
	}
	return &Done{Files: []string{s.f.rootFile()}}, s.finish()
}

func (s *Session) makeRoot() error {
	serial, err := certificate.Serial(rand.Reader)
	if err != nil {
		return err
	}
	at := s.now()
	j, err := s.Plan.rootJob(s.f.first, s.f.second, stamp{serial, at})
	if err != nil {
		return err
	}
	c, err := signed(j, nil, s.keys.Signing)
	if err != nil {
		return err
	}
	return s.resultAt(at, Order{Kind: RootMade}, c.Raw)
}

// resultAt records a signed result. at must be the time with which the result was built.
func (s *Session) resultAt(at time.Time, o Order, der []byte) error {
	return s.line(Line{Time: at, Kind: o.Kind, Result: &ResultLine{Input: o.input, InputName: o.Name, DER: der, SHA256: hashOf(der)}})
}

// finish has the root and the witnesses sign the transcript, and writes the files.
func (s *Session) finish() error {
	if !s.f.signedByRoot {
		what, sign := message(s.f.head), &SignLine{By: byRoot}
		var err error
		if sign.Signature, err = certificate.SignBytes(s.keys.Key, what); err != nil {
			return err
		}
		if s.keys.Alternative != nil {
			if sign.Second, err = certificate.SignBytes(s.keys.Alternative, what); err != nil {
				return err
			}
		}
		if err := s.line(Line{Kind: Signed, Sign: sign}); err != nil {
			return err
		}
	}
	for _, w := range s.Witnesses {
		if slices.Contains(s.f.witnesses, w.Name) {
			continue
		}
		signature, err := certificate.SignBytes(w.Key, message(s.f.head))
		if err != nil {
			return err
		}
		if err := s.line(Line{Kind: Signed, Sign: &SignLine{By: w.Name, Signature: signature}}); err != nil {
			return err
		}
	}
	return s.f.restore()
}
