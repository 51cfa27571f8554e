package auditfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

const (
	format     = "csm-audit-export-v1"
	timeLayout = "2006-01-02T15:04:05.000Z"
)

// Header is the first line of an export.
type Header struct {
	Format string `json:"format"`
	// Checkpoint is the signed note that covers all records of the export.
	Checkpoint string `json:"checkpoint"`
	// Keys are the verifier keys of its signers. They show damage; only keys from another source show forgery.
	Keys []string `json:"keys"`
}

// NewHeader returns the header for a signed checkpoint. Of the given keys it keeps those that signed.
func NewHeader(checkpoint string, keys []string) Header {
	h := Header{Format: format, Checkpoint: checkpoint}
	for _, key := range keys {
		if v, err := note.NewVerifier(key); err == nil {
			if _, err := note.Open([]byte(checkpoint), note.VerifierList(v)); err == nil {
				h.Keys = append(h.Keys, key)
			}
		}
	}
	return h
}

// Line returns the header with its line end.
func (h Header) Line() []byte {
	line, _ := json.Marshal(h) // strings cannot fail
	return append(line, '\n')
}

func parseHeader(line []byte) (h Header, err error) {
	if json.Unmarshal(line, &h) != nil || h.Format != format || !bytes.Equal(h.Line(), line) {
		return h, errors.New("the first line is not the header of an audit export")
	}
	for _, key := range h.Keys {
		if key != strings.TrimSpace(key) {
			return h, errors.New("a key in the header is malformed")
		}
	}
	return h, nil
}

// Record is one position of the log. A withheld record has only its Seq and Hash.
type Record struct {
	events.Entry
	// Hash is the leaf hash.
	Hash tlog.Hash
}

// Withheld returns the record without its event.
func (r Record) Withheld() Record { return Record{Entry: events.Entry{Seq: r.Seq}, Hash: r.Hash} }

// AppendLine appends the record as one line of JSON.
func (r Record) AppendLine(b []byte) []byte {
	b = fmt.Appendf(b, `{"seq":%d,"hash":"%s"`, r.Seq, r.Hash)
	if len(r.Body) > 0 {
		b = r.Time.UTC().AppendFormat(fmt.Appendf(b, `,"revision":%d,"time":"`, r.Revision), timeLayout)
		b = append(append(b, `","event":`...), r.Body...)
	}
	return append(b, "}\n"...)
}

// ParseRecord is the inverse of AppendLine. It checks that the hash is the event's. The body points into line.
func ParseRecord(line []byte) (r Record, err error) {
	rest := line
	field := func(before, after string) string {
		var value []byte
		value, rest, _ = bytes.Cut(bytes.TrimPrefix(rest, []byte(before)), []byte(after))
		return string(value)
	}
	// A field that cannot be parsed stays zero, and the comparison below then fails.
	r.Seq, _ = strconv.ParseUint(field(`{"seq":`, `,"hash":"`), 10, 63)
	r.Hash, _ = tlog.ParseHash(field("", `"`))
	if len(rest) > len("}\n") {
		r.Revision, _ = strconv.ParseUint(field(`,"revision":`, `,"time":"`), 10, 63)
		r.Time, _ = time.Parse(timeLayout, field("", `","event":`))
		r.Body = bytes.TrimSuffix(rest, []byte("}\n"))
	}
	if !bytes.Equal(r.AppendLine(make([]byte, 0, len(line))), line) {
		return Record{}, errors.New("the line is not a record of an audit export")
	}
	if len(r.Body) > 0 && r.Entry.Hash() != r.Hash {
		return Record{}, fmt.Errorf("event %d does not match its hash: it was changed", r.Seq)
	}
	return r, nil
}
