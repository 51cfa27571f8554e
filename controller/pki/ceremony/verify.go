package ceremony

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Report is what a folder proves.
type Report struct {
	Root      string   `json:"root"`
	SHA256    string   `json:"sha256"`
	Rehearsal bool     `json:"rehearsal"`
	Plans     []string `json:"planHashes"`
	// Head is the SHA-256 of the transcript's last line. With a copy of it, an auditor can prove that no line was
	// removed.
	Head  string  `json:"head"`
	Lines []Event `json:"lines"`
}

// Event is one line of a transcript in words.
type Event struct {
	Number   int       `json:"number"`
	Time     time.Time `json:"time"`
	Operator string    `json:"operator"`
	Text     string    `json:"text"`
}

// Verify checks a whole folder: the hash chain, each signature, each file, and each certificate and list against its
// plan and request. It needs no secret and changes nothing.
func Verify(dir string) (*Report, error) {
	r, err := readRecord(dir)
	if err != nil {
		return nil, err
	}
	if r.plan == nil {
		return nil, fault.New(fault.NotFound, "no-transcript", "there is no transcript in %s", dir).
			Do("name the folder of `csm ca ceremony run`")
	}
	if r.root == nil || !r.closed() {
		return nil, fault.New(fault.Refused, "unfinished", "the transcript in %s ends before the root and the witnesses signed it", dir).
			Do("run the command that broke off again")
	}
	for name, want := range r.files() {
		if b, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(b, want) {
			return nil, fault.New(fault.Refused, "changed-file", "%s is missing, or is not what the transcript holds", name).
				Do("do not use this file; `csm ca ceremony run` writes it again from the transcript")
		}
	}
	if b, err := os.ReadFile(filepath.Join(dir, sealedFile)); err == nil && hashOf(b) != r.key.Sealed { // an auditor's copy may omit it
		return nil, fault.New(fault.Refused, "changed-file", "%s is not the file that the transcript names", sealedFile).
			Do("restore it from a copy of the folder: without it the root signs nothing")
	}
	out := &Report{Root: certificate.Subject(r.root), SHA256: hashOf(r.root.Raw), Rehearsal: r.began.Rehearsal, Head: r.head}
	for _, l := range r.lines {
		if l.Began != nil && !slices.Contains(out.Plans, l.Began.PlanHash) {
			out.Plans = append(out.Plans, l.Began.PlanHash)
		}
		out.Lines = append(out.Lines, Event{l.Number, l.Time, l.Operator, l.words(r.began.Rehearsal)})
	}
	return out, nil
}

// words describes a line in plain text.
func (l Line) words(rehearsal bool) string {
	by := ""
	if len(l.Custodians) > 0 {
		by = ", custodians " + strings.Join(l.Custodians, ", ")
	}
	switch l.Kind {
	case Began:
		return "began under the plan " + l.Began.PlanHash + ", with csm " + l.Began.Program
	case KeyMade:
		return "made the keys" + inWords(" in the token ", l.Key.Token) + by
	case Signed:
		return "signed by " + l.Sign.By
	case ListSigned:
		return "signed the revocation list " + l.file(rehearsal) + ", SHA-256 " + l.Result.SHA256 + by
	}
	c, err := certificate.Parse(l.Result.DER)
	if err != nil {
		return err.Error() // unreachable: replay has parsed it
	}
	return fmt.Sprintf("signed %s for %s, serial %x, SHA-256 %s%s", l.file(rehearsal), certificate.Subject(c),
		c.SerialNumber, l.Result.SHA256, by)
}

func (e Event) String() string {
	return fmt.Sprintf("%3d  %s  %s  %s", e.Number, e.Time.Format("2006-01-02 15:04:05"), e.Operator, e.Text)
}
