package securingcli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The tasks that a securing run gives to its client. Package securing decides when each is due.
const (
	sendPasswords = "send-passwords"
	restoreLogins = "restore-logins"
	giveFiles     = "give-files"
)

func asks(m api.Migration, task string) bool { return slices.Contains(m.Secure.Next, task) }

func (x *securing) mustSendLogins(m api.Migration) bool {
	return asks(m, sendPasswords) || asks(m, restoreLogins) && !x.hasRestored
}

// areDue reports whether the run asks for files that this command has yet to try.
func (f *appFiles) areDue(m api.Migration) bool {
	return asks(m, giveFiles) && !f.hasTried && len(f.pending) > 0
}

// writesRoles reports whether a stage is pending for which CSM needs a superuser.
func writesRoles(stages []api.SecureStage) bool {
	return slices.ContainsFunc(stages, func(s api.SecureStage) bool { return s.WritesRoles && s.State == "pending" })
}

// checkGivesTasks refuses a controller that marks no stage, because its run would wait for passwords without asking for them.
func checkGivesTasks(stages []api.SecureStage) error {
	if slices.ContainsFunc(stages, func(s api.SecureStage) bool { return s.WritesRoles }) {
		return nil
	}
	return fault.New(fault.Refused, "controller-too-old", "this controller is older than csm, and cannot guide it through securing").
		Do("upgrade the controllers first (`csm system plan-upgrade`), or use the csm of their release")
}

// completeStages completes a flag with the stages that the cluster's plan names.
func completeStages(a *cli.App, c *cobra.Command, flag string, choose func(*api.SecurePlan) []string) {
	a.CompleteFlagWith(c, flag, func(ctx context.Context, s *cli.Session, args []string) []string {
		cluster, err := s.ClusterName(cli.First(args))
		if err != nil {
			return nil
		}

		p, _, err := cli.Do(ctx, s, op.PlanSecureMigration(cluster, api.SecureBody{}))
		if err != nil || p.Secure == nil {
			return nil
		}
		return choose(p.Secure)
	})
}
