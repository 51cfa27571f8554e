package ceremony

import (
	"crypto/sha256"
	"encoding/hex"
	"reflect"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// MaxPlan bounds the file of a plan, in bytes.
const MaxPlan = 256 << 10

// Plan is the reviewed file. Root and Keep can never change once the root exists; the rest may be another with each session.
type Plan struct {
	Root      Root      `yaml:"root"`
	Keep      Keep      `yaml:"keep"`
	Witnesses Witnesses `yaml:"witnesses"`
	Signs     Signs     `yaml:"signs"`

	text          []byte
	rehearsal     bool
	notForNewRoot error
}

// Root describes the certificate of the root.
type Root struct {
	CommonName   string `yaml:"common_name"`
	Organization string `yaml:"organization"`
	Country      string `yaml:"country"`
	NotBefore    Date   `yaml:"not_before"`
	NotAfter     Date   `yaml:"not_after"`
	// Algorithm of the first key: P-384 when empty.
	Algorithm algorithm.Key `yaml:"algorithm"`
	// Signatures is Hybrid when empty.
	Signatures Signatures `yaml:"signatures"`
	// SecondAlgorithm of a hybrid root: ML-DSA-87 when empty.
	SecondAlgorithm algorithm.Key `yaml:"second_algorithm"`
}

// Signatures reports whether a CA has a second, post-quantum key.
type Signatures string

// The two kinds, as in `csm ca csr --signatures`.
const (
	Hybrid    Signatures = "hybrid"
	Classical Signatures = "classical"
)

// Keep says where the private keys are: in exactly one of the two places.
type Keep struct {
	File  *Sealed `yaml:"file"`
	Token *Token  `yaml:"token"`
}

// Sealed keys are in a file that Need of the custodians open together.
type Sealed struct {
	Need       int      `yaml:"need"`
	Custodians []string `yaml:"custodians"`
}

// Token is a PKCS#11 token, as in the section hsm of controller.yaml.
type Token struct {
	Module      string   `yaml:"module"`
	Label       string   `yaml:"label"`
	Serial      string   `yaml:"serial"`
	Profile     string   `yaml:"profile"`
	Environment []string `yaml:"environment"`
}

// Witnesses sign the transcript. Need of them must be there in each session.
type Witnesses struct {
	Need int `yaml:"need"`
	// Keys are public keys by the name of the witness.
	Keys map[string]WitnessKey `yaml:"keys"`
}

// Signs says what else the root may sign.
type Signs struct {
	CAs   []CARule    `yaml:"cas"`
	Cross []CrossRule `yaml:"cross"`
	// CRLDays is how long a revocation list may be valid; 370 when zero.
	CRLDays int `yaml:"crl_days"`
	// CRLURL and RootURL are where the root's revocation list and certificate are published. They stand in certificates of CAs.
	CRLURL  string `yaml:"crl_url"`
	RootURL string `yaml:"root_url"`
}

// CARule permits CAs below the root.
type CARule struct {
	// CommonName of the CA; * stands for any characters.
	CommonName string `yaml:"common_name"`
	Days       int    `yaml:"days"`
	// PathLength is how many levels of CAs may be below it.
	PathLength int `yaml:"path_length"`
	// Signatures is that of the root when empty.
	Signatures Signatures `yaml:"signatures"`
}

// CrossRule permits a certificate for the root of another CA.
type CrossRule struct {
	// SHA256 fingerprint of that root's own certificate.
	SHA256     string `yaml:"sha256"`
	Days       int    `yaml:"days"`
	PathLength int    `yaml:"path_length"`
}

// Date is a day, stored as its midnight in UTC.
type Date struct{ time.Time }

// dateLayouts are the accepted date formats. In none of them can day and month be confused.
var dateLayouts = []string{
	"2006-1-2", "2006/1/2", "2006.1.2", "2 January 2006", "2 Jan 2006", "2-Jan-2006", "January 2, 2006", "Jan 2, 2006",
	time.RFC3339, time.DateTime, "2006-01-02T15:04:05",
}

// UnmarshalText reads 2026-03-14, and other spellings of a day. A time of day must be midnight in UTC.
func (d *Date) UnmarshalText(text []byte) error {
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, string(text)); err == nil && t.Equal(t.Truncate(day)) {
			d.Time = t.UTC()
			return nil
		}
	}
	return fault.New(fault.Invalid, "bad-date", "%.40q is not a day, or its day and month could be swapped", text).
		Do("write year, month and day, like 2026-03-14")
}

// ReadPlan reads a plan and refuses one that cannot be carried out. A rehearsal has a different hash and a different
// root.
func ReadPlan(name string, text []byte, rehearsal bool) (*Plan, error) {
	if len(text) > MaxPlan {
		return nil, fault.New(fault.Invalid, "bad-plan", "%s is larger than %d bytes", name, MaxPlan).
			Do("name the plan of the ceremony, not another file")
	}
	p, err := config.Text[Plan](name, text)
	p.text, p.rehearsal = text, rehearsal
	return &p, withReason(err, "bad-plan")
}

// storedPlan is ReadPlan without the rules that a later release may tighten: the plans in a transcript are read for as
// long as the root lives.
func storedPlan(text []byte, rehearsal bool) (*Plan, error) {
	p, err := config.Stored[Plan]("the plan", text)
	p.text, p.rehearsal = text, rehearsal
	return &p, withReason(err, "bad-plan")
}

// withReason replaces the reason of an error from package config, so that it names the kind of file.
func withReason(err error, reason string) error {
	if err == nil {
		return nil
	}
	f := *fault.From(err)
	f.Reason = reason
	return &f
}

// fill sets what was left out. These defaults never change, because stored plans depend on them.
func (p *Plan) fill() {
	r := &p.Root
	if r.Algorithm == "" {
		r.Algorithm = algorithm.P384
	}
	if r.Signatures == "" {
		r.Signatures = Hybrid
	}
	if r.SecondAlgorithm == "" && r.Signatures == Hybrid {
		r.SecondAlgorithm = algorithm.MLDSA87
	}
	if p.Signs.CRLDays == 0 {
		p.Signs.CRLDays = 370
	}
	for i := range p.Signs.CAs {
		if c := &p.Signs.CAs[i]; c.Signatures == "" {
			c.Signatures = r.Signatures
		}
	}
	if p.Witnesses.Need == 0 {
		p.Witnesses.Need = len(p.Witnesses.Keys)
	}
}

// Hash returns the plan's hash for reading aloud: 128 bits in groups of four digits. It covers every byte of the file,
// comments included.
func (p *Plan) Hash() string {
	kind := "csm ceremony plan v1\n"
	if p.rehearsal {
		kind = "csm ceremony rehearsal v1\n"
	}
	sum := sha256.Sum256(append([]byte(kind), p.text...))
	text := hex.EncodeToString(sum[:16])
	var groups []string
	for ; text != ""; text = text[4:] {
		groups = append(groups, text[:4])
	}
	return strings.Join(groups, "-")
}

// SameHash compares plan hashes, ignoring case and separators.
func SameHash(a, b string) bool {
	digits := strings.NewReplacer("-", "", " ", "", ":", "")
	return strings.EqualFold(digits.Replace(a), digits.Replace(b))
}

// CheckHash compares the hash that people agreed on with that of the file.
func (p *Plan) CheckHash(heard string) error {
	if heard == "" {
		return fault.New(fault.Refused, "plan-needed", "the hash of the plan is needed").
			Do("run `csm ca ceremony plan FILE`, compare what it prints, then add --plan with the hash")
	}
	if !SameHash(heard, p.Hash()) {
		return fault.New(fault.Stale, "plan-hash",
			"the file does not have the hash %.60s: it was changed, or only one of the two is a rehearsal", heard).
			Do("run `csm ca ceremony plan FILE` again, and compare what it prints with the reviewed paper")
	}
	return nil
}

// sameRoot reports whether two plans are about one root: only then may the second one use its keys.
func (p *Plan) sameRoot(o *Plan) bool {
	return p.rehearsal == o.rehearsal && reflect.DeepEqual(p.Root, o.Root) && reflect.DeepEqual(p.Keep, o.Keep)
}

// hybrid reports whether the root has a second key.
func (p *Plan) hybrid() bool { return p.Root.Signatures == Hybrid }
