//go:build linux && components

package runbooks

import (
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// joinsThatWait: hosts whose certificates come from another CA ask to join under names that its rule does not cover.
func joinsThatWait(o operator) {
	o.t.Helper()
	ca := handmade.New(o.t)
	root := filepath.Join(o.p.Dir, "corporate-root.pem")
	if err := os.WriteFile(root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Root().Raw}), 0o600); err != nil {
		o.t.Fatal(err)
	}
	o.expect("csm cluster trust add-anchor prod-eu --file "+root+
		" --owner 'PKI team' --reason 'ring of today' --until 720h --network 10.1.0.0/16 --first-nodes 2", 0)
	waits := regexp.MustCompile(`(?m)^(\S+)\s+prod-eu/(n[89])\s+pending`)
	for name, number := range map[string]int{"n8": 5, "n9": 6} {
		a := o.agent(name, number)
		a.Node.Format, a.Node.Password = "PKCS12", "changeit-1"
		ca.Equip(a.Node)
		config, err := os.ReadFile(a.Config)
		if err != nil {
			o.t.Fatal(err)
		}
		text := regexp.MustCompile(`(?m)^join: .*$`).ReplaceAllString(string(config), "join: {method: possession, node: "+name+"}")
		if err := os.WriteFile(a.Config, []byte(text), 0o600); err != nil {
			o.t.Fatal(err)
		}
		if err := a.Start(); err != nil {
			o.t.Fatal(err)
		}
		list := o.expect("csm node join-request list", 0, "prod-eu/"+name, "pending", "the rule does not cover")
		found := waits.FindStringSubmatch(list)
		if found == nil || found[2] != name {
			o.t.Fatalf("pending requests: %s", list)
		}
		o.expect("csm node list --pending", 0, name)
		o.expect("csm node join-request get "+found[1], 0, "the rule does not cover "+a.Node.Address.String(), "possession")
		if name == "n8" {
			o.expect("csm node join-request approve "+found[1]+" --reason 'change 4711' --yes", 0, "approved")
			o.heardOf(a, `"joined"`)
			o.expect("csm node get prod-eu/n8", 0, "active")
			a.Process.Kill()
		} else {
			o.expect("csm node join-request deny "+found[1], 2, "give a reason")
			o.expect("csm node join-request deny "+found[1]+" --reason 'not ours' --yes", 0, "denied")
			o.heardOf(a, "denied this join", "not ours")
			o.expect("csm node get prod-eu/n9", 4)
			<-a.Process.Done() // a refused agent exits
		}
	}
	for _, name := range []string{"n7", "n8"} { // their agents are gone, which the next rehearsal would be told of
		o.planned("csm node remove prod-eu/" + name + " --reason 'end of the rehearsal'")
	}
}

// heardOf waits until the agent's log says it.
func (o operator) heardOf(a *controllers.Agent, patterns ...string) {
	o.t.Helper()
	if err := controllers.Eventually(o.t.Context(), 60*time.Second, func() error {
		log := process.Tail(a.Log(), 40)
		for _, p := range patterns {
			if !regexp.MustCompile(p).MatchString(log) {
				return fmt.Errorf("%q is not in the log: %s", p, log)
			}
		}
		return nil
	}); err != nil {
		o.t.Fatal(err)
	}
}
