package compliancecli

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// failingResults holds the results that each value of --fail-on refuses.
var failingResults = map[string][]string{"not-met": {"not-met"}, "unknown": {"not-met", "unknown"}}

// withFailOn runs `csm compliance status`, and judges the assessment that it has printed.
func withFailOn(a *cli.App, c *cobra.Command) *cobra.Command {
	level := c.Flags().String("fail-on", "",
		"assess now, and exit with 10 at this result or a worse one: not-met or unknown; without PROFILE, the enforced profiles count")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if !c.Flags().Changed("fail-on") {
			return showStatus(s, args)
		}
		if failingResults[*level] == nil {
			return fault.New(fault.Invalid, "usage", "--fail-on cannot be %.40q", *level).Do("use not-met or unknown")
		}

		notAssessed := assessNow(s)
		if notAssessed != nil {
			s.Say("warning: using the latest assessment: %v", notAssessed)
		}

		v, raw, err := cli.Get(s, op.GetAssessment(s.TenantName()))
		if err != nil {
			return err
		}
		return cmp.Or(printStatus(s, v, raw, args), checkControls(v.Profiles, args, failingResults[*level]),
			checkAge(s.Now().Sub(v.Time), notAssessed))
	})
}

// maxAge is how old an assessment may be for a caller that cannot start one: three of the controllers' own intervals.
const maxAge = 15 * time.Minute

// assessNow returns once a new assessment is recorded.
func assessNow(s *cli.Session) error {
	if s.DryRun {
		return errors.New("--dry-run starts no assessment")
	}

	if err := limitWait(s); err != nil {
		return err
	}

	job, _, err := cli.Send(s, op.RunAssessment(s.TenantName()))
	if err != nil {
		return err
	}
	return jobscli.Await(s, job.Name)
}

// limitWait applies the default --timeout to waits too, so that a job that never ends cannot hang a pipeline.
func limitWait(s *cli.Session) error {
	if s.Cmd.Flags().Changed("timeout") {
		return nil
	}
	return s.Cmd.Flags().Set("timeout", s.Timeout.String())
}

func checkAge(age time.Duration, notAssessed error) error {
	if notAssessed == nil || age <= maxAge {
		return nil
	}
	return fault.New(fault.Stale, "assessment-outdated", "the assessment is %s old, and no new one was made: %v", duration.Short(age), notAssessed).
		Do("run `csm compliance assess`, which needs the permission assessment:run")
}

func checkControls(profiles []api.ProfileResult, args, failing []string) error {
	var failed []string
	checked := 0
	for _, p := range profiles {
		if len(args) == 0 && !p.Enforced || len(args) > 0 && !strings.EqualFold(p.ID, args[0]) {
			continue
		}
		checked++
		for _, c := range p.Controls {
			if (len(args) < 2 || strings.EqualFold(c.ID, args[1])) && slices.Contains(failing, c.Result) {
				failed = append(failed, p.ID+" "+c.ID)
			}
		}
	}
	switch {
	case checked == 0:
		return fault.New(fault.NotFound, "no-profile", "no profile is enforced").Do("name the profile to check")
	case len(failed) > 0:
		return fault.New(fault.Differs, "controls-not-met", "controls are %s: %s", strings.Join(failing, " or "), cli.NamesCell(failed)).
			Do("`csm compliance status %s` shows the evidence", failed[0])
	}
	return nil
}
