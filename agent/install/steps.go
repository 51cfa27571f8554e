package install

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Step names one step of a transaction, as logs and tests show it.
type Step string

// The steps forward, and those of a rollback.
const (
	StepLock         Step = "lock"
	StepCompare      Step = "compare"
	StepPreflightNew Step = "preflight-new"
	StepPreflightOld Step = "preflight-old"
	StepBaseline     Step = "baseline"
	StepKeep         Step = "keep"
	StepStage        Step = "stage"
	StepJournal      Step = "journal"
	StepTruststore   Step = "truststore"
	StepKeystore     Step = "keystore"
	StepReload       Step = "reload"
	StepProve        Step = "prove"
	StepNeighbour    Step = "neighbour"
	StepCommit       Step = "commit"
	StepClean        Step = "clean"

	StepBack           Step = "rollback"
	StepBackKeystore   Step = "rollback-keystore"
	StepBackTruststore Step = "rollback-truststore"
	StepBackReload     Step = "rollback-reload"
	StepBackProve      Step = "rollback-prove"
	StepBackCommit     Step = "rollback-commit"
	StepBackClean      Step = "rollback-clean"
)

// Steps are the steps of a transaction that goes well, in order.
func Steps() []Step {
	return []Step{StepLock, StepCompare, StepPreflightNew, StepPreflightOld, StepBaseline, StepKeep, StepStage, StepJournal,
		StepTruststore, StepKeystore, StepReload, StepProve, StepNeighbour, StepCommit, StepClean}
}

// RollbackSteps are the steps of a rollback, in order.
func RollbackSteps() []Step {
	return []Step{StepBack, StepBackKeystore, StepBackTruststore, StepBackReload, StepBackProve, StepBackCommit, StepBackClean}
}

// Op describes the next operation to Options.Before: the start of a step, or an action on a file, on Cassandra or on
// the network.
type Op struct {
	Step Step
	// Do is "begin", or the effect: mkdir, create, write, owner, sync, times, rename, sync-folder, remove, reload, probe, ask.
	Do   string
	Path string
}

func (o Op) String() string { return strings.TrimSpace(fmt.Sprintf("%s/%s %s", o.Step, o.Do, o.Path)) }

// Held reports whether the HOLD file exists, and returns its first line. An unreadable file counts as held.
func Held(path string) (reason string, held bool) {
	data, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return "", false
	}
	if err != nil {
		return "the HOLD file cannot be read: " + err.Error(), true
	}
	line, _, _ := strings.Cut(strings.TrimSpace(string(data)), "\n")
	return cmp.Or(clip.Bytes(line, 200), "no reason given"), true
}

func (i *Installer) held() error {
	if reason, held := Held(i.o.Hold); held {
		return fault.New(fault.Refused, "held", "%s stops all changes on this node: %s", i.o.Hold, reason).
			Do("remove the file, or run `csm-agent release`")
	}
	return nil
}

// stops holds the reasons that stopped returns. They delay the work and do not mean that the store is broken.
var stops = map[string]bool{"held": true, "frozen": true, "suspended": true, "mode-lowered": true}

// stopped returns an error if the HOLD file or Options.Frozen forbids changes.
func (i *Installer) stopped() error {
	if err := i.held(); err != nil {
		return err
	}
	return i.o.Frozen()
}
