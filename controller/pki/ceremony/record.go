package ceremony

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// record is the state that results from replaying a transcript. Every command first verifies all of it: each signature,
// and each certificate against the plan of its session.
type record struct {
	*transcript
	began *BeganLine
	// plan of the last session.
	plan *Plan
	key  *KeyLine
	// first and second are the public keys of the root.
	first, second crypto.PublicKey
	root          *x509.Certificate
	issued        []*x509.Certificate
	list          *x509.RevocationList
	// open holds the results that the root and enough witnesses have not yet signed.
	open []Line
	// signedByRoot says that the root has signed all results. witnesses lists the witnesses that signed after it.
	signedByRoot bool
	witnesses    []string
}

// replay parses a transcript and verifies every line.
func replay(text []byte) (*record, error) {
	t, err := parseTranscript(text)
	if err != nil {
		return nil, err
	}
	r := &record{transcript: &transcript{}}
	for i, l := range t.lines {
		if err := r.take(l); err != nil {
			return nil, badTranscript(i+1, "%v", err)
		}
	}
	r.transcript = t
	return r, nil
}

// closed reports whether the root and enough witnesses signed everything.
func (r *record) closed() bool {
	return r.signedByRoot && len(r.witnesses) >= r.plan.Witnesses.Need
}

// take verifies the next line and applies it to the record.
func (r *record) take(l Line) error {
	if n := len(r.lines); n > 0 && l.Time.Before(r.lines[n-1].Time) {
		return errors.New("it is older than the line before")
	}
	if l.Operator == "" || l.Time.Nanosecond() != 0 {
		return errors.New("it does not say when and by whom")
	}
	var err error
	switch {
	case l.Kind == Began && l.Began != nil:
		err = r.takeBegan(*l.Began)
	case r.plan == nil:
		err = errors.New("no session has begun")
	case l.Kind == KeyMade && l.Key != nil && r.key == nil:
		err = r.takeKey(l.Key)
	case r.key == nil:
		err = errors.New("there is no key yet")
	case l.Kind == Signed && l.Sign != nil && r.root != nil:
		err = r.takeSignature(l)
	case l.Result != nil && (l.Kind == RootMade) == (r.root == nil):
		err = r.takeResult(l)
	default:
		err = errors.New("it does not belong here")
	}
	if err == nil {
		r.lines = append(r.lines, l)
	}
	return err
}

func (r *record) takeBegan(b BeganLine) error {
	p, err := storedPlan([]byte(b.Plan), b.Rehearsal)
	if err != nil {
		return err
	}
	if len(b.Ceremony) != 32 || p.Witnesses.Need < 1 {
		return errors.New("it names no ceremony, or needs no witness")
	}
	if p.Hash() != b.PlanHash || r.plan != nil && (!p.sameRoot(r.plan) || b.Ceremony != r.began.Ceremony) {
		return errors.New("its plan is of another root, or was changed")
	}
	r.began, r.plan, r.signedByRoot, r.witnesses = &b, p, false, nil
	return nil
}

func (r *record) takeKey(k *KeyLine) (err error) {
	if r.first, err = certificate.ParsePublicKey(k.First); err != nil {
		return err
	}
	if len(k.Second) > 0 {
		r.second, err = certificate.ParsePublicKey(k.Second)
	}
	if err != nil {
		return err
	}
	if (r.second != nil) != r.plan.hybrid() || algorithm.Name(r.first) != string(r.plan.Root.Algorithm) ||
		r.second != nil && algorithm.Name(r.second) != string(r.plan.Root.SecondAlgorithm) {
		return errors.New("the keys are not those of the plan")
	}
	r.key = k
	return nil
}

func (r *record) takeSignature(l Line) error {
	s := l.Sign
	if s.By == byRoot {
		if !checkSignature(r.first, message(l.Previous), s.Signature) ||
			r.second != nil && !checkSignature(r.second, message(l.Previous), s.Second) {
			return errors.New("the signature of the root is wrong")
		}
		r.signedByRoot, r.witnesses = true, nil
		return nil
	}
	k, known := r.plan.Witnesses.Keys[s.By]
	if !r.signedByRoot || !known || slices.Contains(r.witnesses, s.By) || !checkSignature(k.PublicKey, message(l.Previous), s.Signature) {
		return errors.New("the signature of the witness is wrong")
	}
	if r.witnesses = append(r.witnesses, s.By); r.closed() {
		r.open = nil
	}
	return nil
}

func (r *record) takeResult(l Line) error {
	if hashOf(l.Result.DER) != l.Result.SHA256 {
		return errors.New("its hash is wrong")
	}
	if l.Kind == ListSigned {
		request, err := config.Stored[ListRequest]("the request", l.Result.Input)
		if err != nil {
			return err
		}
		want, err := r.plan.listTemplate(request, r.list, r.issued, l.Time)
		if err != nil {
			return err
		}
		if r.list, err = checkList(l.Result.DER, want, r.root); err != nil {
			return err
		}
	} else if err := r.takeCertificate(l); err != nil {
		return err
	}
	r.open, r.signedByRoot, r.witnesses = append(r.open, l), false, nil
	return nil
}

func (r *record) takeCertificate(l Line) error {
	c, err := certificate.Parse(l.Result.DER)
	if err != nil {
		return err
	}
	j, err := r.job(l.Kind, l.Result.Input, stamp{c.SerialNumber, l.Time})
	if err != nil {
		return err
	}
	want, err := j.expected(r.root)
	if err != nil {
		return err
	}
	if !same(c, want) {
		return errors.New("the certificate is not the one that plan and request describe")
	}
	root := r.root
	if l.Kind == RootMade {
		root = c
	}
	if err := validate(c, root); err != nil {
		return err
	}
	if l.Kind == RootMade {
		r.root = c
	} else {
		r.issued = append(r.issued, c)
	}
	return nil
}

// job returns the certificate to sign for a line of kind k.
func (r *record) job(k Kind, input []byte, s stamp) (job, error) {
	switch k {
	case RootMade:
		return r.plan.rootJob(r.first, r.second, s)
	case CASigned:
		return r.plan.caJob(input, r.root, s)
	case CrossSigned:
		return r.plan.crossJob(input, r.root, s)
	}
	return job{}, errors.New("it is of an unknown kind")
}

// expected signs the job with a throw-away key, for comparison with the real certificate.
func (j job) expected(root *x509.Certificate) (*x509.Certificate, error) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, err
	}
	parent := *j.template
	if root != nil {
		parent = *root
	}
	parent.PublicKey, parent.RawSubjectPublicKeyInfo = nil, nil
	return signed(j, &parent, certificate.Signing{Key: key})
}

// last is the time of the last line.
func (r *record) last() (t time.Time) {
	if n := len(r.lines); n > 0 {
		t = r.lines[n-1].Time
	}
	return t
}

// signedBefore finds the result for the same input in an interrupted session, so that it is not signed twice.
func (r *record) signedBefore(k Kind, input []byte) *Line {
	for i, l := range r.open {
		if l.Kind == k && bytes.Equal(l.Result.Input, input) {
			return &r.open[i]
		}
	}
	return nil
}

// rootFile is the name of the root's certificate in the folder.
func (r *record) rootFile() string { return Line{Kind: RootMade}.file(r.began.Rehearsal) }

// files returns the files that belong beside the transcript, by name.
func (r *record) files() map[string][]byte {
	out := map[string][]byte{}
	for _, l := range r.lines {
		switch {
		case l.Result == nil:
		case l.Kind == ListSigned:
			out[l.file(r.began.Rehearsal)] = pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: l.Result.DER})
		default:
			out[l.file(r.began.Rehearsal)] = certificate.EncodeDER(l.Result.DER)
		}
	}
	return out
}
