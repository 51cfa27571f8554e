package notifycli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func resolve(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "resolve CHANNEL KEY...", Short: "Close incidents whose alerts a restore has lost",
		Args:    cobra.MinimumNArgs(2),
		Long:    "KEY is the field alert of the message, or PagerDuty's alert key. The command refuses an alert that is open.",
		Example: "  csm notify resolve system/pager 3f1c9a0d5b7e2468"}
	return onChannel(a, c, func(s *cli.Session, name string, keys []string) (failed error) {
		resolved, text := []string{}, ""
		for _, key := range keys {
			_, _, err := cli.Send(s, op.ResolveTenantChannel(name, api.LostAlert{Key: key}))
			if failed = errors.Join(failed, err); err == nil && !s.DryRun {
				resolved, text = append(resolved, key), text+key+" is resolved\n"
			}
		}
		if len(resolved) == 0 {
			return failed
		}
		return errors.Join(failed, s.Print(term.View{Object: map[string]any{"channel": name, "resolved": resolved}, Text: text}))
	})
}
