//go:build linux && components

package secured

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// remoteNode is the one node of the second data centre.
const remoteNode = "west1"

// join gives an empty host with the stock file the line that a command prints, and starts Cassandra when the agent says so.
func (d *story) join(ctx context.Context, datacenter, command string, jvm ...string) error {
	n, err := d.Ring.Add(d.Unused[len(d.joined)], datacenter)
	if err != nil {
		return err
	}

	// This host has several Cassandras: each has its own JMX port, and their links come from 127.0.0.1.
	if err := n.WriteEnv(); err != nil {
		return err
	}

	line, err := d.enter(ctx, fmt.Sprintf("%s --script=false --ip %s,127.0.0.1 --config %s", command, n.Address, n.Config))
	if err != nil {
		return err
	}

	// The environment stands for the host's own /etc.
	agent, err := process.Start(process.Spec{Name: "agent of " + n.Name, Path: "sh", Args: []string{"-c", line}, Dir: n.Dir,
		Log: filepath.Join(n.Dir, "agent.log"), Env: []string{"PATH=" + d.Bin + ":" + os.Getenv("PATH"),
			"CSM_AGENT_CONFIG=" + filepath.Join(n.Dir, "agent.yaml")}})
	if err != nil {
		return err
	}
	d.joined = append(d.joined, agent)

	err = controllers.Eventually(ctx, 2*time.Minute, func() error {
		if out := agent.Tail(200); !strings.Contains(out, "next: start Cassandra") {
			return fmt.Errorf("got %s, want the word to start Cassandra", out)
		}
		return nil
	})
	if err != nil {
		return err
	}

	d.say("the pasted line says: next: start Cassandra")
	n.JVM = append(jvm, "-Dcassandra.ring_delay_ms=10000", "-Dcassandra.broadcast_interval_ms=10000")
	if err := n.Start(); err != nil {
		return err
	}
	if err := n.WaitReady(ctx); err != nil {
		return err
	}

	defer d.listRing(ctx)
	return d.logInAt(ctx, n)
}

// listRing makes the agents list the ring now, and not within ten minutes.
func (d *story) listRing(ctx context.Context) {
	_, _ = d.CSM(ctx, "cluster", "health", "shop", "--ask") // it fails while the ring changes
}

func (d *story) logInAt(ctx context.Context, n *ring.Node) error {
	c, refused := d.as("shop"), -1
	c.Hosts, c.HostFilter = []string{n.Address.String()}, gocql.WhiteListHostFilter(n.Address.String())

	opened := time.Now()
	if err := controllers.Eventually(ctx, time.Minute, func() error { refused++; return plainring.Connects(c) }); err != nil {
		return fmt.Errorf("log in at %s: %w", n.Address, err)
	}
	d.say("the application logs in there %.0f s after the port opened (%d tries failed)", time.Since(opened).Seconds(), refused)
	return nil
}

func (d *story) addNode(ctx context.Context) error {
	d.say("a fourth node joins")
	return d.join(ctx, "dc1", "csm cluster join-command shop/n4")
}

func (d *story) replaceNode(ctx context.Context) error {
	d.say("planted: the host of n4 is shut down for good")
	dead := d.Ring.Nodes[3]
	if err := dead.Stop(ctx); err != nil {
		return err
	}
	d.joined[0].Kill()

	return d.join(ctx, "dc1", "csm node replace shop/n4 --reason retired --dry-run",
		"-Dcassandra.replace_address_first_boot="+dead.Address.String())
}

func (d *story) addDatacenter(ctx context.Context) error {
	d.say("a second data centre joins")
	if err := d.join(ctx, "dc2", "csm cluster join-command shop/"+remoteNode); err != nil {
		return err
	}
	return plainring.Exec(d.as("admin"), `CREATE ROLE with_two_datacenters`)
}

func (d *story) removeDatacenter(ctx context.Context) error {
	d.say("the second data centre is decommissioned")
	n := d.Ring.Nodes[len(d.Ring.Nodes)-1]
	if _, err := n.RunNodetool(ctx, "decommission", "--force"); err != nil {
		return err
	}
	n.Kill()

	if err := plainring.Exec(d.as("admin"), `CREATE ROLE with_one_datacenter`); err != nil {
		return fmt.Errorf("create a role after the decommission: %w", err)
	}
	d.say("the first role change after it succeeds")

	var proposal api.DoctorFinding
	err := controllers.Eventually(ctx, 2*time.Minute, func() error {
		d.listRing(ctx)
		found, err := d.problems(ctx)
		i := slices.IndexFunc(found, func(f api.DoctorFinding) bool { return f.Type == "removal-proposed" })
		if i < 0 {
			return cmp.Or(err, errors.New("CSM does not propose to remove the node"))
		}
		proposal = found[i]
		return nil
	})
	if err != nil {
		return err
	}

	d.say("csm doctor: %s", proposal.Message)
	_, err = d.enter(ctx, proposal.Command.Line)
	return err
}

// evictRemovedNode replaces the peer CA by hand. CSM does that only once a day, and has done it for the replaced node.
func (d *story) evictRemovedNode(ctx context.Context) error {
	d.say("the peer CA is replaced, so that the removed node's key is refused")
	for _, step := range []struct{ plan, run string }{
		{plan: "plan --internode", run: "start --internode --bake 0s"},
		{plan: "retire --reason removed --dry-run", run: "retire"},
	} {
		var out string
		err := controllers.Eventually(ctx, 8*time.Minute, func() (err error) { // CSM's own rotation may still run
			out, err = d.CSM(ctx, strings.Fields("rotation "+step.plan+" -o json")...)
			return err
		})
		if err != nil {
			return err
		}

		var plan struct{ Hash string }
		if err := json.Unmarshal([]byte(out), &plan); err != nil {
			return fmt.Errorf("read the plan %q: %w", out, err)
		}

		if _, err := d.CSM(ctx, strings.Fields("rotation "+step.run+" --reason removed --wait --timeout 8m --plan "+plan.Hash)...); err != nil {
			return err
		}
	}
	return nil
}
