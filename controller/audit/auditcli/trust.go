package auditcli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// trustFlags name what an auditor has kept outside CSM.
type trustFlags struct {
	keys        string
	checkpoints []string
	signatures  int
}

func (x *trustFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&x.keys, "keys", "", "file from csm audit keys; only these keys count")
	f.StringArrayVar(&x.checkpoints, "checkpoint", nil,
		"file with an earlier checkpoint, which the log must begin with; may be repeated")
	f.IntVar(&x.signatures, "signatures", 1, "number of controllers that must have signed")
}

func (x trustFlags) read() (t auditfile.Trust, err error) {
	if t.Signatures = x.signatures; x.signatures < 1 {
		return t, fault.New(fault.Invalid, "usage", "--signatures must be at least 1")
	}
	if x.keys != "" {
		text, err := readText(x.keys)
		if err != nil {
			return t, err
		}
		if t.Keys, err = auditfile.ParseKeys(text); err != nil {
			return t, fault.Wrap(err, fault.Invalid, "bad-keys", "%s", x.keys).Do("use a file from `csm audit keys`")
		}
	}
	for _, path := range x.checkpoints {
		text, err := readText(path)
		if err != nil {
			return t, err
		}
		c, err := auditfile.ParseCheckpoint(text)
		if err != nil {
			return t, fault.Wrap(err, fault.Invalid, "bad-checkpoint", "%s", path).Do("use a file from `csm audit checkpoint`")
		}
		t.Checkpoints = append(t.Checkpoints, c)
	}
	return t, nil
}

// readText reads a short file that may have passed through an editor or a mail.
func readText(path string) (string, error) {
	b, err := cli.ReadText(nil, path)
	var text strings.Builder
	for line := range strings.Lines(strings.TrimSpace(string(b))) {
		text.WriteString(strings.TrimSpace(line) + "\n")
	}
	return text.String(), err
}

var remedies = map[string]string{
	"audit-damaged":   "export again; if the new file fails too, the log was changed on the controllers",
	"audit-signature": "if a controller has joined or was restored since you saved the keys, confirm its key and add it",
	"audit-withheld":  "for the export of a tenant, or if archived events are deleted or in other regions, add --allow-withheld",
	"audit-fork":      "look for a restore with `csm audit search --action state.restore`; without one, the log was rewritten",
}

// asFault returns a failed verification its exit code and remedy.
func asFault(err error) error {
	var f *auditfile.Finding
	if !errors.As(err, &f) {
		return err
	}
	return fault.New(fault.Differs, f.Reason, "%s", f.Message).Do("%s", remedies[f.Reason])
}
