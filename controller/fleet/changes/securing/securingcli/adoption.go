package securingcli

import (
	"encoding/json"
	"slices"

	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Adopt shows the plan of an adoption, asks, and follows it until the cluster is managed. It follows one that runs without asking.
// again is the command line that continues after an interruption.
type Adopt func(s *cli.Session, cluster, again string) error

const notAdopted = "not-adopted"

// planAfterAdoption reads the plan. If only an adoption is missing and a person is there to confirm it, that comes first.
func (x *securing) planAfterAdoption() (api.MigrationPlan, json.RawMessage, error) {
	p, raw, err := x.readPlan()
	if err != nil || !needsOnlyAdoption(p.Blockers) {
		return p, raw, err
	}
	if !x.isAttended() {
		x.explainAdoption(p.Blockers)
		return p, raw, nil
	}

	id, again := resource.Last(x.cluster), x.commandLine()
	x.Say("%s has certificates of another CA, so CSM must adopt it first. The plan for securing follows, with a question of its own.", id)
	x.Say("If the command stops in between, `%s` continues.\n", again)
	if err := x.adopt(x.Session, x.cluster, again); err != nil {
		return p, raw, err
	}

	x.Say("\n%s stays adopted, even if you decline the next plan.\n", id)
	return x.readPlan()
}

// needsOnlyAdoption overlooks missing names, because the adoption or planNames adds them.
func needsOnlyAdoption(blockers []api.Reason) bool {
	isOther := func(b api.Reason) bool {
		return !slices.Contains([]string{notAdopted, "names-required", "host-names-required"}, b.Code)
	}
	isForeign := func(b api.Reason) bool { return b.Code == notAdopted }
	return slices.ContainsFunc(blockers, isForeign) && !slices.ContainsFunc(blockers, isOther)
}

// isAttended reports whether a person reads and answers each question. --yes and --plan confirm only the securing: a script that was
// refused must not begin to replace certificates that clients may pin.
func (x *securing) isAttended() bool {
	if x.Yes || x.Plan != "" {
		return false
	}
	if x.DryRun || x.Machine() {
		return false
	}
	return term.Terminal(x.In) && term.Terminal(x.Err)
}

// explainAdoption gives the blockers a remedy that also works without a terminal.
func (x *securing) explainAdoption(blockers []api.Reason) {
	dryRun := shell.Join(x.withFlags([]string{"csm", "cluster", "adopt", resource.Last(x.cluster), "--dry-run"}, "context", "tenant")...)
	for i, b := range blockers {
		if b.Code == notAdopted {
			blockers[i].Remedy = "run `" + dryRun + "` and the command that it prints, then this one again"
		}
	}
}

// commandLine is the command with all its flags. Unlike a started run, an adoption remembers none of them.
func (x *securing) commandLine() string {
	words := []string{"csm", "cluster", "secure", resource.Last(x.cluster)}
	x.Cmd.Flags().Visit(func(f *pflag.Flag) { words = append(words, flagWords(f)...) })
	return shell.Join(words...)
}

// flagWords returns a flag as the user can type it again.
func flagWords(f *pflag.Flag) (words []string) {
	if f.NoOptDefVal == f.Value.String() && f.NoOptDefVal != "" {
		return []string{"--" + f.Name}
	}

	values := []string{f.Value.String()}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}
	for _, v := range values {
		if f.NoOptDefVal == "" {
			words = append(words, "--"+f.Name, v)
		} else { // a switch takes its value only in this form
			words = append(words, "--"+f.Name+"="+v)
		}
	}
	return words
}
