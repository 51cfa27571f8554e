package auditcli

import (
	"bufio"
	"compress/gzip"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// verified is the result of csm audit verify and csm audit prove.
type verified struct {
	Log         string    `json:"log"`
	Events      uint64    `json:"events"`
	Root        string    `json:"root"`
	Signers     []string  `json:"signers"`
	KeysTrusted bool      `json:"keysTrusted"`
	Extends     []uint64  `json:"extends,omitempty"`
	Includes    *uint64   `json:"includes,omitempty"`
	Withheld    uint64    `json:"withheld"`
	First       time.Time `json:"first,omitzero"`
	Last        time.Time `json:"last,omitzero"`
}

func verifiedOf(s auditfile.Signed, trust auditfile.Trust) verified {
	v := verified{Log: s.Origin, Events: s.Size, Root: s.Root.String(), Signers: s.Signers, KeysTrusted: len(trust.Keys) > 0}
	for _, c := range trust.Checkpoints {
		v.Extends = append(v.Extends, c.Size)
	}
	return v
}

func (v verified) print(g *term.Global, p term.Pairs) error {
	p.Add("log", "%s", v.Log)
	p.Add("root", "%s", v.Root)
	p.Add("signed by", "%s", strings.Join(v.Signers, ", "))
	for _, size := range v.Extends {
		p.Add("begins with", "the %d events of the saved checkpoint", size)
	}
	if err := g.Print(term.View{Object: v, Pairs: p}); err != nil {
		return err
	}
	if !v.KeysTrusted {
		g.Say("note: without --keys, the keys come from the same source as the log, so a forged log would pass")
	}
	return nil
}

func verifyCommand() *cobra.Command {
	var x trustFlags
	var allowWithheld bool
	c := &cobra.Command{Use: "verify FILE", Short: "Verify an export of the audit log (works offline)",
		Args: cobra.ExactArgs(1),
		Long: "Verify that a file from `csm audit export` holds exactly the events that the controllers signed. FILE may be " +
			"compressed " +
			"with gzip; - is stdin.\n\nWith --checkpoint, also verify that the history has not changed since that checkpoint " +
			"was saved. " +
			"The exit code is 10 if the log fails.",
		Example: "  csm audit verify audit.jsonl\n  csm audit verify audit.jsonl --keys audit.keys --checkpoint " +
			"2027-01.checkpoint"}
	x.add(c)
	c.Flags().BoolVar(&allowWithheld, "allow-withheld", false, "accept events of which the file has only the hash")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		trust, err := x.read()
		if err != nil {
			return err
		}
		trust.AllowWithheld = allowWithheld
		g := term.Of(cmd)
		r, err := verifyFile(g.In, args[0], trust)
		if err != nil {
			return err
		}
		v := verifiedOf(r.Signed, trust)
		v.Withheld, v.First, v.Last = r.Withheld, r.First, r.Last
		var p term.Pairs
		p.Add("verified", "%d events", r.Size-r.Withheld)
		if r.Withheld > 0 {
			p.Add("withheld", "%d events", r.Withheld)
		}
		if !r.First.IsZero() {
			p.Add("period", "%s to %s", r.First.Format(time.RFC3339), r.Last.Format(time.RFC3339))
		}
		return v.print(g, p)
	}
	return c
}

func verifyFile(in io.Reader, path string, trust auditfile.Trust) (r auditfile.Report, err error) {
	unreadable := func(err error) error {
		return fault.Wrap(err, fault.Invalid, "no-file", "%s cannot be read", path).Do("name a file from `csm audit export`")
	}
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return r, unreadable(err)
		}
		defer f.Close()
		in = f
	}
	buffered := bufio.NewReader(in)
	in = buffered
	if magic, _ := buffered.Peek(2); string(magic) == "\x1f\x8b" {
		if in, err = gzip.NewReader(buffered); err != nil {
			return r, unreadable(err)
		}
	}
	if r, err = auditfile.Verify(in, trust); err != nil && !fault.Is(asFault(err), fault.Differs) {
		return r, unreadable(err)
	}
	return r, asFault(err)
}
