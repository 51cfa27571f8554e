package systemapi

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// productionLacks takes the shares that the other controllers have reported. It leaves out what it cannot read: the state's
// failure is a finding already.
func (d Deps) productionLacks(ctx context.Context, members []consensus.MemberStatus, shares []health.Condition) []doctor.Finding {
	p := doctor.Production{Shares: append(d.shareConditions(), shares...)}
	for _, m := range members {
		if m.Voter || m.State == "non-voter" {
			p.Voters++
		}
	}

	if issuers, _ := d.SigningIssuers(ctx); len(issuers) > 0 {
		p.Unserved, p.Authority = unservedRegions(members, issuers), resource.Last(issuers[0].Authority)
	}
	if pagers, err := notify.Pagers(ctx, d.Env.Store, health.CheckFailed, "system"); err == nil {
		p.IsUnpaged = !slices.ContainsFunc(pagers, func(c notify.Channel) bool { return !c.Delivered.IsZero() })
		if len(pagers) > 0 {
			p.UntriedChannel = pagers[0].ShortName()
		}
	}

	if since, _ := d.Keyring.UnreceivedSince(ctx); !since.IsZero() {
		p.IsShareWaiting = true
	}

	target, _ := d.BackupTarget(ctx)
	mounts, _ := os.ReadFile("/proc/self/mounts") // unlike statfs, this never waits for a dead server
	if folder, isFolder := strings.CutPrefix(target.To, "file://"); isFolder && !isOnNetwork(folder, string(mounts)) {
		p.LocalBackups = folder
	}
	return p.Lacks()
}

func unservedRegions(members []consensus.MemberStatus, issuers []authority.Issuer) (regions []string) {
	known := map[string]bool{}
	for _, i := range issuers {
		known[i.Region] = true
	}

	for _, m := range members {
		if !known[m.Region] && m.State != "pending" {
			regions, known[m.Region] = append(regions, m.Region), true
		}
	}
	return regions
}

// shareConditions reports the files of shares on this host. The package's service cannot see into home folders.
func (d Deps) shareConditions() (out []health.Condition) {
	for _, path := range d.FindShares() {
		out = append(out, doctor.JudgeShare(d.Env.Controller, path))
	}
	return out
}

// splitShares takes the conditions of recovery shares out of the others.
func splitShares(all []health.Condition) (shares, others []health.Condition) {
	for _, c := range all {
		if c.Is(doctor.ShareOnHost) {
			shares = append(shares, c)
		} else {
			others = append(others, c)
		}
	}
	return shares, others
}

// networkFileSystems are the types in /proc/self/mounts, without what follows a dot. FUSE serves buckets, GlusterFS and SSH.
var networkFileSystems = []string{"nfs", "nfs4", "cifs", "smb3", "ceph", "lustre", "gpfs", "fuse", "autofs"}

// isOnNetwork reports whether the innermost mount that holds a folder is on another host. It is pure.
func isOnNetwork(folder, mounts string) bool {
	innermost, kind := "", ""
	for line := range strings.Lines(mounts) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}

		point := strings.ReplaceAll(fields[1], `\040`, " ")
		below, err := filepath.Rel(point, folder)
		if err != nil || !filepath.IsLocal(below) {
			continue
		}
		if len(point) >= len(innermost) {
			innermost = point
			kind, _, _ = strings.Cut(fields[2], ".")
		}
	}
	return slices.Contains(networkFileSystems, kind)
}
