//go:build linux && components

package secured

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

type story struct {
	*plainring.System
	t         *testing.T
	began     time.Time
	tls       *tls.Config
	passwords map[string]string
	// stock is the first cassandra.yaml of n2.
	stock []byte
	pages <-chan plainring.Page
	// hasRevivedRole is true once the test has made cassandra a superuser again.
	hasRevivedRole bool
	// delays has one line for each weakening.
	delays []string
	// joined are the agents of later nodes, oldest first.
	joined []*process.Process
}

func TestASecuredRingStaysSecured(t *testing.T) {
	tier.Full(t)
	d := &story{t: t, began: time.Now()}
	o := plainring.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Cache: "../../../build/cassandra", Nodes: 3, Controllers: 1,
		Spares: 3, Env: true, Say: func(text string) { d.say("%s", text) }}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	defer cancel()

	var err error
	if d.System, err = plainring.Start(ctx, o); err != nil {
		t.Fatal(err)
	}
	defer d.Close()

	if err := d.run(ctx); err != nil {
		t.Fatal(err)
	}
}

func (d *story) say(format string, args ...any) {
	fmt.Fprintf(d.t.Output(), "%4.0f s  %s\n", time.Since(d.began).Seconds(), fmt.Sprintf(format, args...))
}

func (d *story) as(role string) *gocql.ClusterConfig {
	c := d.Login(d.tls, role, d.passwords[role])
	c.Hosts, c.HostFilter = c.Hosts[:d.Nodes], gocql.DataCenterHostFilter("dc1")
	return c
}

func (d *story) run(ctx context.Context) error {
	defer func() {
		for _, agent := range d.joined {
			agent.Kill()
		}
	}()
	if err := d.secure(ctx); err != nil {
		return fmt.Errorf("secure the cluster: %w", err)
	}
	var err error
	if d.pages, err = d.ConnectPager(ctx); err != nil {
		return fmt.Errorf("connect the pager: %w", err)
	}

	load, err := plainring.StartLoad(ctx, d.as("shop"))
	if err != nil {
		return fmt.Errorf("start the load: %w", err)
	}

	for _, step := range []func(context.Context) error{d.addNode, d.putOldFileBack, d.restartWithoutLogins, d.reviveDefaultRole,
		d.replaceNode, d.addDatacenter, d.removeDatacenter, d.evictRemovedNode, d.dismissReopening, d.checkNothingIsLeft} {
		if err = step(ctx); err != nil {
			break
		}
	}

	r := load.Stop()
	fmt.Fprintf(d.t.Output(), "\nseconds from each weakening to its page:\n%s", strings.Join(d.delays, ""))
	fmt.Fprintf(d.t.Output(), "queries failed: %d of %d at QUORUM (the driver sent %d to a second node)\n", r.Failed, r.Sent, r.Retried)
	if err == nil && r.Failed > 0 {
		return fmt.Errorf("queries failed: %v", r.Errors)
	}
	return err
}

func (d *story) secure(ctx context.Context) (err error) {
	if d.stock, err = os.ReadFile(d.Ring.Nodes[1].Config); err != nil {
		return err
	}
	if _, err = d.enter(ctx, "csm cluster secure shop --app shop --quiet-period 0s"); err != nil {
		return err
	}
	if d.tls, err = d.ClientTLS(ctx); err != nil {
		return err
	}
	d.passwords, err = d.SavedPasswords()
	return err
}

var planHash = regexp.MustCompile(`--plan (\w+)`)

// enter runs a command line of csm and confirms it. After a dry run, it runs the plan.
func (d *story) enter(ctx context.Context, line string) (string, error) {
	d.say("$ %s", line)
	args := strings.Fields(strings.Replace(line, " --dry-run", "", 1))[1:]
	if !strings.Contains(line, "--dry-run") {
		return d.CSM(ctx, append(args, "--yes")...)
	}

	out, err := d.Command(ctx, append(args, "--dry-run")...).CombinedOutput()
	hash := planHash.FindStringSubmatch(string(out))
	if hash == nil {
		return "", errors.Join(err, fmt.Errorf("got %q, want the hash of a plan", out))
	}
	return d.CSM(ctx, append(args, "--plan", hash[1])...)
}

// show is enter, and prints the answer.
func (d *story) show(ctx context.Context, line string) error {
	out, err := d.enter(ctx, line)
	for text := range strings.Lines(out) {
		fmt.Fprint(d.t.Output(), "          ", text)
	}
	return err
}

// problems returns the cluster's warnings and errors, and any notice of a new data centre.
func (d *story) problems(ctx context.Context) (found []api.DoctorFinding, err error) {
	out, failure := d.CSM(ctx, "doctor", "-o", "json") // its exit code tells of findings
	var all []api.DoctorFinding
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		return nil, cmp.Or(failure, err)
	}

	for _, f := range all {
		if (f.Severity != "info" || f.Type == "datacenter-joining") && strings.Contains(f.Resource, "/clusters/shop") {
			found = append(found, f)
		}
	}
	return found, nil
}

func (d *story) checkNothingIsLeft(ctx context.Context) error {
	for len(d.pages) > 0 {
		if p := <-d.pages; !d.isAboutRevivedRole(p) {
			return fmt.Errorf("a page came without a weakening: %s", p.Summary)
		}
	}

	err := controllers.Eventually(ctx, 2*time.Minute, func() error {
		found, err := d.problems(ctx)
		for _, f := range found {
			isAboutAGoneNode := f.Type == "datacenter-unreachable" || strings.HasSuffix(f.Resource, "/"+remoteNode)
			if f.Severity == "critical" || !strings.Contains(f.Resource, "/nodes/") || isAboutAGoneNode {
				return fmt.Errorf("a problem remains: %s: %s", f.Resource, f.Message)
			}
		}
		return err
	})
	return cmp.Or(err, d.show(ctx, "csm protection prove shop"), d.show(ctx, "csm cluster get shop"))
}
