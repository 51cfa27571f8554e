//go:build linux

package hosts

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// Stop ends Cassandra, which drains first.
func (h *Host) Stop(ctx context.Context) error {
	_, err := h.Run(ctx, "pid=$(cat "+h.Data+"/cassandra.pid); kill $pid; tail --pid=$pid -f /dev/null")
	return err
}

// Upgrade unpacks a release into a new folder of a stopped host, and carries cassandra.yaml and the data over. It needs a Kind that
// is Versioned. Later hosts get that release too.
func (c *Cluster) Upgrade(h *Host, release ring.Release) (previousHome string) {
	c.t.Helper()
	c.must(WithDownloads(func() (err error) {
		c.dist, err = release.Prepare(c.t.Context(), filepath.Dir(c.dist.Dir), false, func(text string) { c.t.Log(text) })
		return err
	}))

	previous := h.layout
	c.Release = release
	h.Kind, h.layout = c.Kind, c.layout()
	c.must(c.install(h))

	_, err := h.Run(c.t.Context(), fmt.Sprintf("cp -p %s/cassandra.yaml %s; mv -T %s %s", previous.Conf, h.Conf, previous.Data, h.Data))
	c.must(err)
	return previous.Home
}

// Readdress gives a stopped host the IPv4 address that ends with number, also in cassandra.yaml.
func (h *Host) Readdress(ctx context.Context, number int) error {
	previous := h.Address()
	h.addressNumber = number

	if err := ip(h.enter(), append([]string{"address flush dev eth0"}, addressCommands("eth0", h.networks(number))...)...); err != nil {
		return err
	}
	_, err := h.Run(ctx, fmt.Sprintf("sed -i 's/_address: %s$/_address: %s/' %s/cassandra.yaml", previous, h.Address(), h.Conf))
	return err
}

// Replace switches a host off for good. It installs another with the same name, whose address ends with number.
func (c *Cluster) Replace(lost *Host, number int) *Host {
	c.t.Helper()
	lost.init.Kill()

	h := c.create(lost.Number, number, lost.Datacenter)
	c.Hosts[slices.Index(c.Hosts, lost)] = h
	return h
}

// restoreScript takes the folder of the data, a keyspace and the name of a snapshot.
const restoreScript = `cd %s
find commitlog hints -type f -delete
for table in data/%s/*; do
  find $table -maxdepth 1 -type f -delete
  find $table -path '*/snapshots/%s/*-Data.db' | while read -r data; do ln ${data%%Data.db}* $table; done
done`

// Restore puts a snapshot of a keyspace in place on a stopped host, as Medusa does.
func (h *Host) Restore(ctx context.Context, keyspace, snapshot string) error {
	_, err := h.Run(ctx, fmt.Sprintf(restoreScript, h.Data, keyspace, snapshot))
	return err
}
