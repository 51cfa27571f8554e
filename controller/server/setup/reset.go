package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// ResetPlan lists what reset-identity moves aside, and where to.
type ResetPlan struct {
	Controller string   `json:"controller"`
	SystemID   string   `json:"systemId,omitempty"`
	Aside      string   `json:"aside"`
	Moves      []string `json:"moves"`
}

// Reset moves the installation in a data folder aside, so that a new one with the same name and new keys can join or be
// restored there. It deletes nothing. With dryRun it only returns the plan.
func Reset(cfg settings.Config, now time.Time, dryRun bool) (ResetPlan, error) {
	if err := owner.Check(cfg.DataDir); err != nil {
		return ResetPlan{}, err
	}
	d := datadir.Dir(cfg.DataDir)
	p := ResetPlan{Controller: cfg.Name, Aside: d.Path("aside-" + now.UTC().Format("20060102T150405Z")), Moves: []string{}}
	if in, err := d.Installation(); err == nil {
		p.SystemID = in.SystemID
	}
	if d.Running() {
		return p, fault.New(fault.Refused, "still-running", "the controller of %s runs", d).
			Do("stop it first: systemctl stop csm-controller")
	}
	// Move node.json before the data, so that a crash cannot leave a folder that looks like a complete installation.
	for _, name := range []string{datadir.InitFile, "node.json", datadir.JoiningFile, datadir.RestoringFile, "identity", "kek",
		"raft", "snapshots", "snapshots-bad", "state", "rebirth", datadir.CRLs} {
		if _, err := os.Lstat(d.Path(name)); err == nil {
			p.Moves = append(p.Moves, name)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return p, fault.Wrap(err, fault.Invalid, "data-dir", "cannot read %s", d).Do("run as the owner of data_dir")
		}
	}
	if len(p.Moves) == 0 {
		return p, fault.New(fault.NotFound, "not-initialised", "%s holds no controller", d).Do("join or restore into it right away")
	}
	if dryRun {
		return p, nil
	}
	if err := os.MkdirAll(p.Aside, 0o700); err != nil {
		return p, fault.Wrap(err, fault.Invalid, "data-dir", "cannot make %s", p.Aside).Do("run as the owner of data_dir")
	}
	for _, name := range p.Moves {
		if err := os.Rename(d.Path(name), filepath.Join(p.Aside, name)); err != nil {
			return p, fault.Wrap(err, fault.Partial, "half-reset", "%s is not moved", d.Path(name)).Do("run the command again")
		}
	}
	return p, nil
}
