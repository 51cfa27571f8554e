package auditcli

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func keysOf(l api.AuditLog) (keys []string) {
	for _, k := range l.Keys {
		keys = append(keys, k.Key)
	}
	return keys
}

// signWait is how long a command waits for the controllers to sign the newest events. That usually takes 3 s at most.
const signWait = 15 * time.Second

// currentLog returns a checkpoint that covers every event up to now. Without a quorum, or if the controllers do not sign
// in time, it warns and returns the newest that there is.
func currentLog(s *cli.Session) (l api.AuditLog, raw json.RawMessage, err error) {
	const poll = 200 * time.Millisecond
	target := 0
	for waited := time.Duration(0); ; waited += poll {
		if l, raw, err = cli.Get(s, op.GetAuditLog()); err != nil {
			return l, nil, err
		}
		l.Checkpoint, target = cmp.Or(l.Checkpoint, &api.AuditCheckpoint{}), cmp.Or(target, l.Size, 1)
		if l.Checkpoint.Size >= target || waited >= signWait {
			break
		}
		if cli.Pause(s.Cmd.Context(), poll) != nil {
			return l, nil, s.Cmd.Context().Err()
		}
	}
	if l.Checkpoint.Size == 0 {
		return l, nil, fault.New(fault.Unavailable, "no-checkpoint", "the controllers have not yet signed a checkpoint").
			Do("try again; if it stays so, see `csm status` and the controllers' logs")
	}
	if l.Checkpoint.Size < target {
		s.Say("warning: the newest signed checkpoint lacks the last %d events; see `csm status`", target-l.Checkpoint.Size)
	}
	return l, raw, nil
}

func checkpointCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "checkpoint", Short: "Print a signed checkpoint of the audit log", Args: cobra.NoArgs,
		Long: "Print a checkpoint that covers the audit log up to now, signed by the controllers. Keep it outside CSM. " +
			"With it, `csm audit prove` and `csm audit verify` detect any later change of these events.",
		Example: "  csm audit checkpoint > 2027-01.checkpoint"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		l, raw, err := currentLog(s)
		if err != nil {
			return err
		}
		return s.Print(term.View{Object: raw, Text: l.Checkpoint.Note})
	})
}

func keysCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keys", Short: "Print the public keys that sign checkpoints", Args: cobra.NoArgs,
		Long: "Print the public keys with which controllers sign checkpoints, one on each line. Keep them outside CSM, " +
			"for the flag --keys of `csm audit verify`. Save them again after a controller has joined.",
		Example: "  csm audit keys > audit.keys"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		l, raw, err := currentLog(s)
		if err != nil {
			return err
		}
		return s.Print(term.View{Object: raw, Text: strings.Join(keysOf(l), "\n") + "\n"})
	})
}
