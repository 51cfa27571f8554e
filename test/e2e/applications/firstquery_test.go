//go:build linux && components

package applications_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// prepareAsPrinted starts a managed ring, types the section "Prepare the cluster", and returns the gateway's process.
func (r *reader) prepareAsPrinted() *process.Process {
	r.must(r.StartRing(r.t.Context()))
	var commands []string
	for _, b := range r.page.Section(r.t, "Prepare the cluster").Blocks() {
		commands = append(commands, strings.Split(strings.TrimSpace(b.Text), "\n")...)
	}
	if len(commands) != 4 {
		r.t.Fatalf("the guide promises four commands and no file: %q", commands)
	}
	metadata, err := port.Free()
	r.must(err)
	cql, err := port.Free()
	r.must(err)
	r.admin.Words["cql.example.com"] = fmt.Sprintf("localhost --metadata-port %d --cql-port %d", metadata, cql)

	r.typed(commands[0], "yes", 0)
	gateway := r.runGateway("gateway.log")
	r.typed(commands[2], "wrong", 3, "refuses this password")
	r.typed(commands[2], "cassandra", 0, "ready", "shop")
	r.prints(r.admin, commands[3], 0, "MODIFY, SELECT on shop")
	return gateway
}

func (r *reader) runGateway(log string) *process.Process {
	command := r.page.Section(r.t, "Run a gateway").Blocks("sh")[1].Text
	p, err := process.Start(process.Spec{Name: "gateway", Path: filepath.Join(r.Bin, "csm"), Log: filepath.Join(r.Dir, log),
		Args: append(strings.Fields(command)[1:], "--bind", "127.0.0.1"), Env: append(r.Env(), "XDG_STATE_HOME="+r.Dir)})
	r.must(err)
	r.t.Cleanup(p.Kill)
	r.await("cat "+log, "gateway is ready")
	return p
}

// agentSeesClients shows that the agent has a login, although agent.yaml names none. The controller is such a client.
func (r *reader) agentSeesClients() {
	r.await("csm cluster health prod --ask >/dev/null 2>&1 || true; csm app clients prod -o json", `"csm"`)
}

func (r *reader) withCqlsh(who manual.Shell) manual.Shell {
	who.Bin += string(os.PathListSeparator) + filepath.Dir(python(r.t, "cqlsh"))
	return who
}

func (r *reader) opensShell(command string) {
	command, alice := strings.TrimSpace(command), r.withCqlsh(r.alice)
	pending := r.prints(alice, command+" --timeout 3s", 9)
	r.prints(r.admin, regexp.MustCompile(`csm approval approve \w+`).FindString(pending)+" --yes", 0)
	r.prints(alice, "echo 'SELECT id FROM shop.orders;' | "+command, 0, "python", "(1 rows)")
}

// followsRemedies adds a keyspace as the error says, and types the other guide's way to connect.
func (r *reader) followsRemedies() {
	r.agentSeesClients()
	r.must(r.AsSuperuser(r.t.Context(), `CREATE KEYSPACE stock WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`))
	const grant = "csm db grant -c prod --app orders --keyspace stock"
	r.typed(regexp.MustCompile("csm db connect[^`]*").FindString(r.prints(r.admin, grant, 3)), "cassandra", 0, "access to: stock")
	r.prints(r.admin, grant, 0, "on shop", "on stock")

	// This ring's port requires a client certificate. Any of the cluster's CA will do.
	r.admin.Run(r.t, `mkdir -p own; unzip -qj first.zip ca.crt cert key -d own; unzip -qjo first.zip python/sitecustomize.py
		printf '%s\n' '[connection]' 'ssl = true' '[ssl]' 'certfile = own/ca.crt' 'usercert = own/cert' 'userkey = own/key' \
			'[auth_provider]' 'module = pydoc' 'classname = importfile' 'path = sitecustomize.py' > cqlshrc`)
	printed := manual.Read(r.t, "guides/database-roles.md").Section(r.t, "Without giving CSM the password").Blocks("sh")[0].Text
	r.prints(r.withCqlsh(r.admin), strings.Replace(printed, "NODE", "-p cassandra "+r.Node.Address.String(), 1), 0, "ready")
}

func (r *reader) gatewayRestartsAlone(gateway *process.Process) {
	r.prints(r.alice, "csm bundle create orders -c prod --id second --out second.zip", 0)
	r.Plane.Controllers[0].Kill()
	gateway.Kill()
	r.runGateway("restarted.log")
	r.connect("second.zip")
}
