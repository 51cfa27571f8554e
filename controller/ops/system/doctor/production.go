package doctor

import (
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// productionVoters is the smallest quorum that survives the loss of a controller.
const productionVoters = 3

func defineLack(name string, scope health.Scope, doc string) *health.Kind {
	return health.Define(health.Kind{Type: name, Scope: scope, Severity: health.Info, Check: health.CheckControllers, Advice: true,
		Alerting: health.Never, Doc: doc})
}

var (
	// ShareOnHost is reported by the controller that sees the file.
	ShareOnHost = defineLack("recovery-share-on-host", health.Controller, "The recovery share still lies on a controller.")

	shareWaits     = defineLack("recovery-share-waits", health.System, "The recovery share waits on the controllers until a person has it.")
	noChannel      = defineLack("no-channel", health.System, "No channel would tell a person of a fault of the controllers, or each one is failing or has never delivered.")
	backupsOnHost  = defineLack("backups-on-host", health.System, "Backups go to the controllers' own disks.")
	noIssuer       = defineLack("no-regional-issuer", health.System, "A region has controllers, but no issuing CA of its own.")
	fewControllers = defineLack("few-controllers", health.System, "The system has fewer than three controllers that can vote.")
)

// Production holds the facts of a system's setup.
type Production struct {
	// Voters counts the controllers that vote or stand by.
	Voters int
	// IsUnpaged is true unless a channel of the system has delivered, and still works. UntriedChannel is one that might.
	IsUnpaged      bool
	UntriedChannel string
	// LocalBackups is the folder of backups, if it is on the controller's own disk.
	LocalBackups string
	// Unserved are the regions of controllers in which no CA issues. Authority is the ID of one that issues elsewhere.
	Unserved  []string
	Authority string
	// IsShareWaiting is true until a person has proved the receipt of the recovery share.
	IsShareWaiting bool
	// Shares are conditions of the kind ShareOnHost.
	Shares []health.Condition
}

// JudgeShare returns the condition for a recovery share at path on a controller.
func JudgeShare(controller, path string) health.Condition {
	return ShareOnHost.On(resource.Controller(controller), "the recovery share still lies on %s, in %s", controller, path).
		Do("move it to a safe place away from the controllers: with a backup, it opens every key")
}

// Lacks returns what the system should get before people rely on it. These are no faults, so they change no exit code.
func (p Production) Lacks() (out []Finding) {
	add := func(c health.Condition) { out = append(out, findingOf(c, "system")) }

	if p.IsShareWaiting {
		add(shareWaits.On("system", "no person has the recovery share yet; if all controllers are lost, no backup opens").
			Fix("on your own machine, run {}; then check the saved copy as it says", "csm key recovery download"))
	}
	for _, c := range p.Shares {
		add(c)
	}
	if p.IsUnpaged && p.UntriedChannel != "" {
		add(noChannel.On("system", "the channel %s has never delivered a message", p.UntriedChannel).Run("csm notify test " + p.UntriedChannel).
			Via(health.OpenChannels))
	} else if p.IsUnpaged {
		add(noChannel.On("system", "no channel would tell a person of a fault").
			Run("csm notify create system/pager --type pagerduty --secret-file pagerduty.key").Via(health.OpenChannels))
	}
	if p.LocalBackups != "" {
		add(backupsOnHost.On("system", "backups stay on the controllers' own disks, in %s", p.LocalBackups).
			Do("mount a network share there, or use a bucket (docs/guides/backup.md); CSM cannot see a copy that you make"))
	}
	for _, region := range p.Unserved {
		add(noIssuer.On("system", "region %s has no issuing CA of its own", region).
			Run("csm ca create-issuer " + p.Authority + " --region " + region))
	}
	if p.Voters < productionVoters {
		add(fewControllers.On("system", "with fewer than %d controllers, the loss of one stops all renewals", productionVoters).
			Run("csm system join-command"))
	}
	return out
}
