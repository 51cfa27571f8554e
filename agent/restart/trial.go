package restart

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/node/hostcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// blockerCode marks a blocker that a pass would cause. The controllers' plan looks for a finding with this code.
const blockerCode = "migration-blocker"

func errBlocked(message, remedy string) error {
	return fault.New(fault.Refused, blockerCode, "with TLS turned on, %s", message).Do("%s", remedy)
}

// A trial is the result of making all passes on a copy of cassandra.yaml.
type trial struct {
	file      [sha256.Size]byte
	err       error
	newStores []*cassandra.Store
}

// tryPasses repeats the trial unless this file has passed it, because the edits parse it dozens of times.
func (r *Runner) tryPasses(settings nodeconfig.Settings) trial {
	if settings.After(nodeconfig.Require, false) == settings {
		return trial{}
	}
	data, err := os.ReadFile(r.Site.Config)
	sum := sha256.Sum256(data)
	if err == nil && sum == r.trial.file {
		return r.trial
	}
	if err == nil { // a step starts from the saved keys too
		data, err = r.keys.recall(data, settings, settings.After(nodeconfig.Require, false))
	}
	if err == nil {
		settings, err = r.Site.settingsOf(data)
	}
	for pass := nodeconfig.Accept; pass <= nodeconfig.Require && err == nil; pass++ {
		if next := settings.After(pass, false); next != settings {
			data, err = r.Site.edited(data, next, r.trialPassword())
		}
	}
	if err != nil {
		return trial{err: err}
	}
	after, err := r.Site.Read.Parse(r.Site.Config, data)
	if err != nil {
		return trial{err: err}
	}
	return trial{file: sum, newStores: slices.DeleteFunc(after.Stores, func(s *cassandra.Store) bool { return r.inst.Store(s.Name) != nil })}
}

// Findings reports a blocker that a pass would cause. It is only information until an operator plans a migration.
func (r *Runner) Findings() []*agentv1.Finding {
	err := r.trial.err
	if unwritable := hostcheck.WritableFindings(&cassandra.Instance{Stores: r.trial.newStores}); len(unwritable) > 0 {
		err = errBlocked(unwritable[0].Message, unwritable[0].Remedy)
	}
	if r.inst != nil {
		err = cmp.Or(r.checkForeignFiles(r.trial.newStores, r.inst.Stores, r.Site.ManageYAML), err)
	}
	if !fault.HasReason(err, blockerCode) {
		return nil
	}
	f := fault.From(err)
	return []*agentv1.Finding{cassandra.Finding{Code: blockerCode, Severity: cassandra.Info, Message: f.Message, Remedy: f.Remedy}.Proto()}
}

// trialPassword returns the password that an edit would give new stores. It creates none, because a trial changes nothing.
func (r *Runner) trialPassword() string {
	if saved, err := readFile(filepath.Join(r.Dir, passwordFile)); err == nil {
		return string(saved)
	}
	return rand.Text()
}

// Watched returns the paths beside cassandra.yaml whose change may let a failed trial or check of the hook pass.
func (r *Runner) Watched() []string {
	if r.trial.err == nil && len(r.trial.newStores) == 0 {
		return r.hookCheck.files
	}
	return append([]string{r.Site.StoreFolder}, r.hookCheck.files...)
}
