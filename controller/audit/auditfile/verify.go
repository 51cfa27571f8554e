package auditfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// maxLine bounds a line of an export. The largest event lists 4,096 changed resources.
const maxLine = 8 << 20

// Trust is what a verifier knows from other sources than the export.
type Trust struct {
	// Keys are the controllers' keys. Without any, Verify uses those in the export.
	Keys []note.Verifier
	// Signatures is how many controllers must have signed. One is always needed.
	Signatures int
	// Checkpoints were saved earlier. The log must begin with each of them.
	Checkpoints []Checkpoint
	// AllowWithheld accepts records without their event. Otherwise withholding would be a way to hide one.
	AllowWithheld bool
}

// Report describes an export that passed.
type Report struct {
	Signed
	Withheld uint64
	// First and Last are the times of the oldest and the newest event that is not withheld.
	First, Last time.Time
}

// Finding is the error of a log that fails verification, as opposed to a file that cannot be read.
type Finding struct {
	// Reason is "audit-damaged", "audit-signature", "audit-withheld" or "audit-fork".
	Reason  string
	Message string
}

func (f *Finding) Error() string { return f.Message }

func finding(reason, format string, args ...any) error {
	return &Finding{reason, fmt.Sprintf(format, args...)}
}

// Verify reads an export once, in constant memory. It checks that the records are exactly those that the signed
// checkpoint commits to, and that the log begins with each of the trusted checkpoints.
func Verify(export io.Reader, trust Trust) (Report, error) { return Read(export, trust, nil) }

// Read is Verify that also passes each event to visit, which may be nil. Trust the events only once Read has succeeded.
func Read(export io.Reader, trust Trust, visit func(events.Event)) (Report, error) {
	in := bufio.NewScanner(export)
	in.Buffer(make([]byte, 64<<10), maxLine)
	in.Split(wholeLines)
	line, err := readLine(in, 1)
	if err != nil {
		return Report{}, err
	}
	if len(line) == 0 {
		return Report{}, errors.New("it is empty")
	}
	v := &verifier{trust: trust, visit: visit}
	if v.Signed, err = trust.openHeader(line); err != nil {
		return Report{}, err
	}
	v.earlier = slices.SortedFunc(slices.Values(trust.Checkpoints),
		func(a, b Checkpoint) int { return cmp.Compare(a.Size, b.Size) })
	for _, c := range v.earlier {
		if err := CheckComparable(c, v.Checkpoint); err != nil {
			return Report{}, err
		}
	}
	for {
		if line, err = readLine(in, v.size+2); err != nil {
			return Report{}, err
		}
		if len(line) == 0 {
			return v.Report, v.finish()
		}
		if err := v.add(line); err != nil {
			return Report{}, err
		}
	}
}

// wholeLines is like bufio.ScanLines, but keeps the line ends.
func wholeLines(data []byte, atEOF bool) (int, []byte, error) {
	n := bytes.IndexByte(data, '\n') + 1
	if n == 0 && atEOF {
		n = len(data)
	}
	if n == 0 {
		return 0, nil, nil
	}
	return n, data[:n], nil
}

// readLine returns an empty line at the end of the input.
func readLine(in *bufio.Scanner, number uint64) ([]byte, error) {
	more := in.Scan()
	switch {
	case errors.Is(in.Err(), bufio.ErrTooLong):
		return nil, finding("audit-damaged", "line %d is longer than any record", number)
	case !more || in.Err() != nil:
		return nil, in.Err()
	case bytes.HasSuffix(in.Bytes(), []byte("\r\n")):
		return nil, finding("audit-damaged", "line %d ends in CR LF: the file was converted as text", number)
	}
	return in.Bytes(), nil
}

func (t Trust) openHeader(line []byte) (Signed, error) {
	h, err := parseHeader(line)
	if err != nil {
		return Signed{}, finding("audit-damaged", "%v", err)
	}
	own, err := ParseKeys(strings.Join(h.Keys, "\n"))
	if err != nil {
		return Signed{}, finding("audit-damaged", "line 1: %v", err)
	}
	s, err := OpenCheckpoint(h.Checkpoint, own)
	if err == nil && (s.Unknown > 0 || len(s.Signers) != len(h.Keys)) {
		err = errors.New("the signatures of the checkpoint do not match the keys beside it")
	}
	if err != nil {
		return Signed{}, finding("audit-signature", "%v", err)
	}
	if len(t.Keys) == 0 {
		t.Keys = own
	}
	return t.Open(h.Checkpoint)
}

// Open checks that enough of the trusted keys have signed a checkpoint.
func (t Trust) Open(signed string) (Signed, error) {
	s, err := OpenCheckpoint(signed, t.Keys)
	if err != nil {
		return s, finding("audit-signature", "%v", err)
	}
	if len(s.Signers) < t.Signatures {
		return s, finding("audit-signature", "%d controllers must sign the checkpoint, but only %s did", t.Signatures,
			strings.Join(s.Signers, ", "))
	}
	return s, nil
}

// CheckComparable returns a Finding if the log at now cannot begin with the checkpoint earlier, whatever its events are.
func CheckComparable(earlier, now Checkpoint) error {
	if earlier.Origin != now.Origin {
		return finding("audit-fork", "the saved checkpoint is of the log %.100q, not of %.100q", earlier.Origin, now.Origin)
	}
	if earlier.Size > now.Size {
		return finding("audit-fork", "the history has forked, or this copy is older than the saved checkpoint: "+
			"that covers %d events, and the log has only %d", earlier.Size, now.Size)
	}
	return nil
}

// Forked returns the Finding for a log that does not begin with the checkpoint earlier.
func Forked(earlier Checkpoint) error {
	return finding("audit-fork", "the history has forked: the first %d events are not those of the saved checkpoint",
		earlier.Size)
}

type verifier struct {
	Report
	trust Trust
	visit func(events.Event)
	// earlier holds the trusted checkpoints that are not yet reached. forked is the first one that did not match.
	earlier []Checkpoint
	forked  error
	// size counts the records so far. subtrees holds the roots of their complete subtrees, largest first.
	size     uint64
	subtrees []tlog.Hash
}

func (v *verifier) add(line []byte) error {
	r, err := ParseRecord(line)
	switch {
	case err != nil:
		return finding("audit-damaged", "line %d: %v", v.size+2, err)
	case r.Seq != v.size:
		return finding("audit-damaged", "line %d holds event %d instead of %d: an event was removed, repeated or moved",
			v.size+2, r.Seq, v.size)
	case r.Seq >= v.Size:
		return finding("audit-damaged", "line %d: the checkpoint covers only %d events", v.size+2, v.Size)
	case len(r.Body) == 0:
		v.Withheld++
	default:
		v.First, v.Last = cmp.Or(v.First, r.Time), r.Time
		if v.visit != nil {
			e, err := r.Event()
			if err != nil {
				return finding("audit-damaged", "line %d: %v", v.size+2, err)
			}
			v.visit(e)
		}
	}
	hash := r.Hash
	for n := v.size; n%2 == 1; n /= 2 {
		last := len(v.subtrees) - 1
		hash, v.subtrees = tlog.NodeHash(v.subtrees[last], hash), v.subtrees[:last]
	}
	v.subtrees, v.size = append(v.subtrees, hash), v.size+1
	for ; len(v.earlier) > 0 && v.earlier[0].Size == v.size; v.earlier = v.earlier[1:] {
		if v.forked == nil && v.earlier[0].Root != v.root() {
			v.forked = Forked(v.earlier[0])
		}
	}
	return nil
}

func (v *verifier) root() tlog.Hash {
	root := v.subtrees[len(v.subtrees)-1]
	for _, left := range slices.Backward(v.subtrees[:len(v.subtrees)-1]) {
		root = tlog.NodeHash(left, root)
	}
	return root
}

func (v *verifier) finish() error {
	switch {
	case v.size < v.Size:
		return finding("audit-damaged", "the file ends after %d of %d events", v.size, v.Size)
	case v.root() != v.Root:
		return finding("audit-damaged", "the events do not match the signed checkpoint: at least one was changed")
	case v.forked != nil:
		return v.forked
	case v.Withheld > 0 && !v.trust.AllowWithheld:
		return finding("audit-withheld", "%d of %d events are withheld: only their hashes are in the file", v.Withheld, v.Size)
	}
	return nil
}
