package auditfile_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// controllers sign exports, with the reference tree of package tlog.
type controllers struct {
	signers []note.Signer
	keys    []string
}

func newControllers(t *testing.T) (c controllers) {
	for _, name := range []string{"csm1", "csm2"} {
		private, public, _ := note.GenerateKey(rand.Reader, name)
		signer, err := note.NewSigner(private)
		if err != nil {
			t.Fatal(err)
		}
		c.signers, c.keys = append(c.signers, signer), append(c.keys, public)
	}
	return c
}

func record(seq int, actor string) auditfile.Record {
	e := events.Entry{Seq: uint64(seq), Revision: uint64(10 + seq), Time: time.UnixMilli(1_800_000_000_000),
		Body: events.Event{Actor: actor}.Encode()}
	return auditfile.Record{Entry: e, Hash: e.Hash()}
}

// export returns the lines of a log with one event for each letter.
func (c controllers) export(t *testing.T, actors string) (lines [][]byte, checkpoint auditfile.Checkpoint) {
	var stored []tlog.Hash
	read := tlog.HashReaderFunc(func(indexes []int64) (out []tlog.Hash, err error) {
		for _, i := range indexes {
			out = append(out, stored[i])
		}
		return out, nil
	})
	for i, actor := range actors {
		r := record(i, string(actor))
		more, _ := tlog.StoredHashes(int64(i), r.Leaf(), read)
		stored, lines = append(stored, more...), append(lines, r.AppendLine(nil))
	}
	root, _ := tlog.TreeHash(int64(len(actors)), read)
	checkpoint = auditfile.Checkpoint{Origin: "csm/1/audit", Size: uint64(len(actors)), Root: root}
	signed, err := note.Sign(&note.Note{Text: checkpoint.Text()}, c.signers...)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Insert(lines, 0, auditfile.NewHeader(string(signed), c.keys).Line()), checkpoint
}

// verdict returns the reason of the finding and its message, or "ok".
func verdict(lines [][]byte, trust auditfile.Trust) string {
	_, err := auditfile.Verify(bytes.NewReader(bytes.Join(lines, nil)), trust)
	var f *auditfile.Finding
	if errors.As(err, &f) {
		return f.Reason + ": " + f.Message
	} else if err != nil {
		return err.Error()
	}
	return "ok"
}

func TestEveryFlippedBitIsFound(t *testing.T) {
	lines, _ := newControllers(t).export(t, "ab")
	lines[2] = record(1, "b").Withheld().AppendLine(nil)
	file, trust := bytes.Join(lines, nil), auditfile.Trust{AllowWithheld: true}
	if got := verdict([][]byte{file}, trust); got != "ok" {
		t.Fatal(got)
	}
	for bit := range 8 * len(file) {
		file[bit/8] ^= 1 << (bit % 8)
		if got := verdict([][]byte{file}, trust); !strings.HasPrefix(got, "audit-") {
			t.Errorf("bit %d of byte %d: %s\n%s", bit%8, bit/8, got, file)
		}
		file[bit/8] ^= 1 << (bit % 8)
	}
}

func TestAChangedLogIsFound(t *testing.T) {
	c := newControllers(t)
	good, _ := c.export(t, "abcdefg")
	with := func(i, j int, lines ...[]byte) [][]byte { return slices.Replace(slices.Clone(good), i, j, lines...) }
	_, earlier := c.export(t, "abcde")
	_, other := c.export(t, "abXde")
	_, longer := c.export(t, "abcdefgh")
	forged, _ := newControllers(t).export(t, "abXdefg")
	keys, _ := auditfile.ParseKeys("# saved in January\r\n" + strings.Join(c.keys, "\r\n") + "\n\n" + c.keys[0])
	saved := func(c ...auditfile.Checkpoint) auditfile.Trust { return auditfile.Trust{Checkpoints: c} }
	for name, x := range map[string]struct {
		lines [][]byte
		trust auditfile.Trust
		want  string
	}{
		"unchanged": {good, auditfile.Trust{Keys: keys, Signatures: 2, Checkpoints: []auditfile.Checkpoint{earlier, earlier}}, "ok"},
		"removed":   {with(3, 4), saved(), "audit-damaged: line 4 holds event 3 instead of 2"},
		"swapped":   {with(2, 4, good[3], good[2]), saved(), "audit-damaged: line 3 holds"},
		"renumbered": {with(2, 4, record(1, "c").AppendLine(nil), record(2, "b").AppendLine(nil)), saved(),
			"audit-damaged: the events do not match"},
		"cut":      {good[:6], saved(), "audit-damaged: the file ends after 5 of 7"},
		"appended": {with(8, 8, record(7, "h").AppendLine(nil)), saved(), "audit-damaged: line 9"},
		"hidden":   {with(3, 4, record(2, "c").Withheld().AppendLine(nil)), saved(), "audit-withheld: 1 of 7"},
		"empty":    {nil, saved(), "it is empty"},
		"windows": {[][]byte{bytes.ReplaceAll(bytes.Join(good, nil), []byte("\n"), []byte("\r\n"))}, saved(),
			"audit-damaged: line 1 ends in CR LF"},
		"endless line": {with(1, 1, make([]byte, 9<<20)), saved(), "audit-damaged: line 2 is longer"},
		"forked":       {good, saved(earlier, other), "audit-fork: the history has forked: the first 5"},
		"shorter":      {good, saved(longer), "audit-fork"},
		"other system": {good, saved(auditfile.Checkpoint{Origin: "csm/2/audit", Size: 5, Root: earlier.Root}),
			"audit-fork: the saved checkpoint is of"},
		"other signers":  {forged, auditfile.Trust{Keys: keys}, "audit-signature: none of the keys"},
		"too few signed": {good, auditfile.Trust{Keys: keys[:1], Signatures: 2}, "audit-signature: 2 controllers must sign"},
	} {
		if got := verdict(x.lines, x.trust); !strings.HasPrefix(got, x.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTheRootOfEverySizeIsThatOfTheReference(t *testing.T) {
	c := newControllers(t)
	for n := 1; n <= 33; n++ {
		lines, _ := c.export(t, strings.Repeat("x", n))
		if got := verdict(lines, auditfile.Trust{}); got != "ok" {
			t.Errorf("%d events: %s", n, got)
		}
	}
}

// The vector's hash was computed from the page's description, without this code.
func TestTheDocumentedVectorIsWhatCSMWrites(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/audit-format.md")
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile(`(?m)^\{"seq":7,.*\n`).Find(page)
	r, err := auditfile.ParseRecord(line)
	if err != nil {
		t.Fatal(err)
	}
	if e, err := r.Event(); err != nil || !bytes.Equal(e.Encode(), r.Body) {
		t.Errorf("the event is encoded as %s, %v", e.Encode(), err)
	}
}

func TestAPrivateKeyIsNotQuoted(t *testing.T) {
	private, _, _ := note.GenerateKey(rand.Reader, "csm1")
	if _, err := auditfile.ParseKeys(private); !strings.Contains(fmt.Sprint(err), "this is a private key") {
		t.Error(err)
	}
}
