package handovercli

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlecli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// hostsWithin covers a host's check each minute, and the five minutes that its hook may take.
const hostsWithin = 7 * time.Minute

// maxRolloutNodes is the most that one rollout may name.
const maxRolloutNodes = 1000

// shortLived is what expires before the horizon. Each map has the first expiry by the full name.
type shortLived struct {
	nodes map[string]time.Time
	// renewing are the bundles that a host renews, and manual those that need a new file.
	renewing, manual map[string]time.Time
	// unreachable are the nodes among them whose agents are not connected.
	unreachable []string
}

func (x *release) readShortLived(horizon time.Time) (shortLived, error) {
	short := shortLived{nodes: map[string]time.Time{}, renewing: map[string]time.Time{}, manual: map[string]time.Time{}}
	note := func(list map[string]time.Time, name string, end time.Time) {
		if first, isListed := list[name]; end.Before(horizon) && (!isListed || end.Before(first)) {
			list[name] = end
		}
	}

	nodes, _, _, err := cli.List(x.Session, op.ListNodes(x.cluster), 0)
	if err != nil {
		return short, err
	}
	for _, n := range nodes {
		for _, store := range n.Stores {
			if isOurs := store.WantedSHA256 != ""; isOurs && n.State != "revoked" {
				note(short.nodes, n.Name, store.NotAfter)
			}
		}
		if _, isShort := short.nodes[n.Name]; isShort && !n.Agent.Connected && !n.Agent.Pushed {
			short.unreachable = append(short.unreachable, n.Name)
		}
	}

	bundles, err := x.readBundles()
	if err != nil {
		return short, err
	}
	for _, b := range bundles {
		hosts, err := x.renewingHosts(b)
		if err != nil {
			return short, err
		}

		for _, host := range hosts {
			note(short.renewing, b.Name, host.ExpireTime)
		}
		if x.isOfNode(b) {
			note(short.renewing, b.Name, b.ExpireTime)
		} else if b.Application != "" && len(hosts) == 0 {
			note(short.manual, b.Name, b.ExpireTime)
		}
	}
	return short, nil
}

// readBundles returns the cluster's bundles that work.
func (x *release) readBundles() ([]api.Bundle, error) {
	tenant := resource.Tenant(resource.Segment(x.cluster, "tenants"))
	all, _, _, err := cli.List(x.Session, op.ListBundles(tenant, op.ListBundlesQuery{Cluster: resource.Last(x.cluster)}), 0)
	return slices.DeleteFunc(all, func(b api.Bundle) bool { return b.State != "active" }), err
}

func (x *release) renewingHosts(b api.Bundle) ([]api.ApplicationHolder, error) {
	if b.Application == "" {
		return nil, nil
	}

	all, _, _, err := cli.List(x.Session, op.ListHolders(b.Application), 0)
	return slices.DeleteFunc(all, func(h api.ApplicationHolder) bool { return h.Bundle != b.Name || h.State != "renewing" }), err
}

// describeLastCertificates refuses what would stop their rollout.
func (x *release) describeLastCertificates(cluster api.Cluster) error {
	prepared, err := cli.Try(x.Session, op.PrepareClusterRelease(x.cluster))
	if err != nil {
		return err
	}
	short, err := x.readShortLived(prepared.HorizonTime)
	if err != nil {
		return err
	}

	if len(short.nodes) > 0 && cluster.Frozen != nil {
		return fault.New(fault.Refused, "frozen", "%s is frozen, so its nodes cannot get a last certificate", cli.Short(x.cluster)).
			Do("unfreeze it, or add --keep-certificates")
	}
	if len(short.unreachable) > 0 {
		return fault.New(fault.Unavailable, "agent-not-connected", "%s gets no last certificate without its agent", cli.Short(short.unreachable[0])).
			Do("start the agent, remove the node, or add --keep-certificates")
	}

	if len(short.nodes) > 0 {
		x.Say("nodes that first get a last certificate for up to 398 days, without a restart: %d", len(short.nodes))
	}
	for _, name := range sortedNames(short.renewing) {
		x.Say("the bundle %s renews itself once more, and its hook runs", resource.Last(name))
	}
	for _, name := range sortedNames(short.manual) {
		x.Say("the bundle %s gets the new file %s, which you must deploy before %s", resource.Last(name), x.fileOf(name), day(short.manual[name]))
	}
	return nil
}

func (x *release) fileOf(bundle string) string {
	return filepath.Join(filepath.Dir(x.out), resource.Last(bundle)+"-last.zip")
}

// issueLastCertificates returns nil when no node and no bundle expires before the horizon.
func (x *release) issueLastCertificates() error {
	prepared, _, err := cli.Send(x.Session, op.PrepareClusterRelease(x.cluster))
	if err != nil {
		return err
	}
	if err := rolloutcli.AwaitRunning(x.Session, x.cluster); err != nil {
		return err
	}
	short, err := x.readShortLived(prepared.HorizonTime)
	if err != nil {
		return err
	}

	var ids []string
	for _, name := range sortedNames(short.nodes) {
		ids = append(ids, resource.Last(name))
	}
	for some := range slices.Chunk(ids, maxRolloutNodes) {
		if err := rolloutcli.RenewQuietly(x.Session, x.cluster, some, x.Reason); err != nil {
			return err
		}
	}
	for _, name := range sortedNames(short.manual) {
		overlap := short.manual[name].Sub(x.Now()) + time.Hour // the present file works until it expires
		if err := bundlecli.Renew(x.Session, name, overlap, x.fileOf(name)); err != nil {
			return fmt.Errorf("renew %s: %w", resource.Last(name), err)
		}
	}

	return x.awaitHosts(prepared.HorizonTime)
}

// awaitHosts refuses a last certificate that a rule has kept short, because the release cannot be undone.
func (x *release) awaitHosts(horizon time.Time) error {
	return x.poll(hostsWithin, func() (string, error) {
		short, err := x.readShortLived(horizon)
		if err != nil {
			return "", err
		}

		for _, list := range []map[string]time.Time{short.nodes, short.manual} {
			if names := sortedNames(list); len(names) > 0 {
				return "", errTooShort(names[0], list[names[0]])
			}
		}
		if names := sortedNames(short.renewing); len(names) > 0 {
			return "the hosts of the bundle " + resource.Last(names[0]) + " to get a long certificate", nil
		}
		return "", nil
	})
}

func errTooShort(name string, end time.Time) error {
	return fault.New(fault.Refused, "last-certificate-short", "%s still expires on %s, which leaves the new owner less than 180 days", cli.Short(name), day(end)).
		Do("allow a longer validity in its template and policies, or renew the issuing CA")
}
