package consensus

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// revocations are the commands that a leader still takes on a low disk.
var revocations = map[string]bool{
	state.Kind(&clusterv1.RevokeCertificate{}):     true,
	state.Kind(&clusterv1.RevokeCertificates{}):    true,
	state.Kind(&clusterv1.RevokeSerials{}):         true,
	state.Kind(&clusterv1.BlockKey{}):              true,
	state.Kind(&clusterv1.RevokeBundle{}):          true,
	state.Kind(&clusterv1.DeleteApplication{}):     true,
	state.Kind(&clusterv1.RevokeAdmin{}):           true,
	state.Kind(&clusterv1.EndPerson{}):             true,
	state.Kind(&clusterv1.RevokeRole{}):            true,
	state.Kind(&clusterv1.RecordNodeTheft{}):       true,
	state.Kind(&clusterv1.RevokeNodeToken{}):       true,
	state.Kind(&clusterv1.RevokeControllerToken{}): true,
}

var diskFilling = health.Define(health.Kind{Type: "disk-filling", Scope: health.Controller, Severity: health.Warning,
	Check: health.CheckControllers, Runbook: "disk-full", Advice: true,
	Doc: "The disk of a controller has less than 15 % free."})

// FillingDisks warns of disks while an alert can still be written. The warning lasts while a disk is low, so that its
// alert does not resolve when things get worse.
func FillingDisks(members []MemberStatus) (out []health.Condition) {
	for _, m := range members {
		if m.Reachable && m.DiskLimit > 0 && m.DiskFree < diskspace.WarnShare {
			out = append(out, diskFilling.On(resource.Controller(m.Name), "the disk of %s is filling: %.1f %% are free", m.Name, m.DiskFree*100).
				Do(fmt.Sprintf("free or add disk space under data_dir; below %.2g %% it refuses writes", m.DiskLimit*100)))
		}
	}
	return out
}

// watchDisk hands leadership over and refuses writes before the disk is full.
func (n *Node) watchDisk() {
	every := time.NewTicker(2 * time.Second)
	defer every.Stop()
	for {
		n.lookAtDisk()
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) lookAtDisk() {
	free, err := n.cfg.tuning.diskFree(n.cfg.DataDir)
	if err != nil {
		n.cfg.Logger.Warn("failed to read the free disk space", "error", err)
		return
	}
	if n.cfg.Drill.DiskFull() {
		free = diskspace.Free{}
	}

	size := folderBytes(startup.StateDir(n.cfg.DataDir))
	n.free.Store(max(1, uint64(free.Share*1e6))) // readers take 0 for unknown
	n.freeBytes.Store(free.Bytes)
	n.stateBytes.Store(size)

	var f *fault.Error
	if free.Level(size) != diskspace.Enough {
		f = fault.New(fault.Unavailable, "disk-low", "the disk of %s has %.1f %% free (%s), %.2g %% are needed", n.cfg.Name,
			free.Share*100, megabytes(int64(free.Bytes)), free.Limit(size)*100).
			Do("free or add disk space under %s; meanwhile ask another controller", n.cfg.DataDir)
	}
	n.diskLow.Store(f)
}

// folderBytes adds up the files that it can read.
func folderBytes(dir string) (sum uint64) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			sum += uint64(info.Size())
		}
	}
	return sum
}

func freeOf(a *clusterv1.PingResponse) diskspace.Free {
	return diskspace.Free{Share: a.GetDiskFree(), Bytes: a.GetDiskFreeBytes()}
}

// diskLimit returns the free share that a member needs. Its state is about as large as ours.
func (n *Node) diskLimit(a *clusterv1.PingResponse) float64 {
	return freeOf(a).Limit(n.stateBytes.Load())
}

func (n *Node) diskLevel() diskspace.Level {
	return diskspace.Free{Share: float64(n.free.Load()) / 1e6, Bytes: n.freeBytes.Load()}.Level(n.stateBytes.Load())
}

// votersBetterThan returns the other reachable voters whose disks have a better level.
func (n *Node) votersBetterThan(level diskspace.Level) (better []raft.Server) {
	for _, s := range n.otherVoters() {
		if id := string(s.ID); n.contacts.fresh(id) && freeOf(n.contacts.get(id).answer).Level(n.stateBytes.Load()) < level {
			better = append(better, s)
		}
	}
	return better
}

// leaderDiskRefuses reports whether the leader's disk keeps every controller from writing. Another leader's stall is not
// known here, but that leader hands over.
func (n *Node) leaderDiskRefuses() bool {
	if n.IsLeader() {
		return n.diskLow.Load() != nil || n.stalled() != nil
	}

	id := n.leaderID()
	return n.contacts.fresh(id) && freeOf(n.contacts.get(id).answer).Level(n.stateBytes.Load()) != diskspace.Enough
}

// cannotWrite returns a problem of the disk that may keep its own alert out of the log. A low disk is none while the
// other voters have room and a majority.
func (n *Node) cannotWrite() *fault.Error {
	if f := n.diskLow.Load(); f != nil && 2*len(n.votersBetterThan(diskspace.Low)) <= len(n.otherVoters())+1 {
		return f
	}
	return n.stalled()
}
