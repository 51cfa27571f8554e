//go:build linux && components

package gates

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"strings"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// plantedAddress is where the client without a password connects from.
const plantedAddress = "127.0.0.77"

func (d *story) as(role string) *gocql.ClusterConfig { return d.Login(d.tls, role, d.passwords[role]) }

func (d *story) plantClient() (err error) {
	d.say("planted: the client " + plantedAddress + " has a certificate, but no password")
	c := d.Driver(d.tls)
	c.Dialer = &net.Dialer{Timeout: c.ConnectTimeout, LocalAddr: &net.TCPAddr{IP: net.ParseIP(plantedAddress)}}
	d.passwordless, err = c.CreateSession()
	return err
}

func (d *story) canary(ctx context.Context) error {
	m, err := d.Until(d.command.Context, func(m plainring.Status) bool {
		return len(m.Awaits) == 1 && strings.Contains(m.Waiting("client-avoids-canary"), plantedAddress) || len(d.Restarts()) > 8
	})
	if err = cmp.Or(err, d.show(ctx, "migration", "status")); err != nil {
		return err
	}
	d.check(len(d.Restarts()) == 8, "only n1 asks for logins, and the others wait: %s", m.Waiting("client-avoids-canary"))
	d.check(d.passwordless.Query(`SELECT n FROM shop.counts`).Exec() == nil, "that client's queries still succeed")
	d.passwordless.Close()
	out, err := d.command.Wait()
	if at := strings.Index(out, "shop is secured"); at >= 0 {
		fmt.Fprint(d.t.Output(), out[at:])
	}
	d.check(strings.Count(out, "every node refused") == 10, "with that client gone, the command ended with the agents' proofs")
	d.check(strings.Contains(out, "shop is secured.") && !strings.Contains(out, "Still open"), "nothing is left open")
	return err
}

func (d *story) checkRing(ctx context.Context) error {
	refused := func(c *gocql.ClusterConfig) bool { return plainring.Connects(c) != nil }
	d.check(len(d.Restarts()) == 10, "each node restarted three times, and n3 once more for the middlebox")
	d.check(d.Ring.WaitUp(ctx) == nil, "every node sees every node up")
	for _, stranger := range d.Strangers(d.tls, "shop", d.passwords["shop"]) {
		d.check(stranger.CheckRefused() == nil, "%s is refused", stranger.Name)
	}
	d.check(plainring.Exec(d.as("admin"), `CREATE ROLE second WITH SUPERUSER = true`) == nil, "the saved password is a superuser's")
	d.check(!refused(d.as("shop")) && plainring.Exec(d.as("shop"), `DELETE FROM system_auth.roles WHERE role = 'second'`) != nil,
		"the application connects, and cannot change roles")
	replicas, err := d.authReplicas()
	d.check(err == nil && replicas == "3", "system_auth has %s replicas", replicas)
	status, err := d.CSM(ctx, "db", "status", "-o", "json")
	d.check(err == nil && strings.Contains(status, `"ready"`), "CSM is connected to the ring")
	yaml, err := os.ReadFile(d.Ring.Nodes[0].Config)
	d.check(strings.Count(string(yaml), "#") == strings.Count(d.original, "#"), "cassandra.yaml kept its comments")
	return err
}

func (d *story) authReplicas() (string, error) {
	session, err := d.as("admin").CreateSession()
	if err != nil {
		return "", err
	}
	defer session.Close()
	var options map[string]string
	err = session.Query(`SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'`).Scan(&options)
	return options["dc1"], err
}
