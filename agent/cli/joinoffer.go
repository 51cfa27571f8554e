package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// answerWithin keeps a script that runs on a terminal from waiting forever.
const answerWithin = 2 * time.Minute

// pasteWithin is how long the rest of a paste may take to arrive.
const pasteWithin = 100 * time.Millisecond

// offerChanges asks once whether the agent may edit and restart a Cassandra that is likely to be secured.
func offerChanges(ctx context.Context, g *term.Global, h *setup.Host, r setup.Request) error {
	if h.Config.Mode != "manage" || !h.IsUndecided() {
		return nil
	}
	// A node with TLS is often only adopted. But one command for all hosts comes from the setup, which ends in `cluster secure`.
	if len(h.Cassandra.Stores) > 0 && !isForAllHosts(r) {
		return nil
	}
	keyboard := openKeyboard(g)
	if keyboard == nil {
		return nil
	}
	defer keyboard.Close()

	what, offer := []string{setup.AllowEdit}, "edit the security options of cassandra.yaml"
	if medusa.IsInstalled(h.Instance().MedusaFile(), os.Getenv("PATH")) {
		offer += " and medusa.ini"
	}
	if hook, err := h.ProposeHook(); err == nil {
		what, offer = append(what, setup.AllowRestart), offer+",\nand restart Cassandra "+hook.Does
	} else {
		g.Say("%s", fault.From(err).Message)
	}
	what = append(what, setup.AllowRepair)
	fmt.Fprintf(g.Err, "\nAfter you have confirmed a plan, the agent can %s.\n"+
		"Once the cluster is secured, it can also put those options back if the file loses them.\nAllow that on this host? [y/N] ", offer)
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(keyboard).ReadString('\n')
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(answerWithin):
		fmt.Fprintln(g.Err, "no answer")
		return nil
	case answer := <-answers:
		if answer != "y" && answer != "yes" {
			what = nil
		}
		return h.Allow(what)
	}
}

func isForAllHosts(r setup.Request) bool { return r.Token != "" && r.Node == "" }

// openKeyboard returns what a person types, or nil if none is there. Standard input may carry the token.
func openKeyboard(g *term.Global) io.ReadCloser {
	if !term.Terminal(g.Err) {
		return nil
	}
	if term.Terminal(g.In) {
		return io.NopCloser(g.In)
	}
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return nil
	}

	// An empty line that was pasted after the token is no answer.
	if tty.SetReadDeadline(time.Now().Add(pasteWithin)) == nil {
		_, _ = io.Copy(io.Discard, tty) // it ends at the deadline
		_ = tty.SetReadDeadline(time.Time{})
	}
	return tty
}

// prepareChanges creates the store folder of a Cassandra without TLS, and says who edits and restarts it.
func prepareChanges(g *term.Global, h *setup.Host) {
	site := h.Instance().RestartSite(h.Path())
	allowed := allowsChanges(h.Instance())
	edits, restarts := "by you, when CSM says so", "by you, when CSM says so"
	if site.ManageYAML {
		edits = "by the agent"
	}
	if h.Instance().RepairYAML {
		edits += ", which also repairs a weaker file by itself"
	}
	if site.Hook != "" {
		restarts = "by " + site.Hook
	}
	g.Say("%-15s %s\n%-15s %s (join --allow edit,repair,restart or --allow none changes both)", "edits", edits, "restarts", restarts)
	warn := func(err error) {
		if f := fault.From(err); err != nil {
			g.Say("%-15s %s\n%-15s %s", "problem", f.Message, "  do", f.Remedy)
		}
	}
	if found := h.Supervisor(); found != nil && site.Hook == "" && len(h.Cassandra.Stores) == 0 {
		g.Say("%-15s %s\n%-15s %s", "supervisor", found.Why, "  do", found.Remedy)
	}
	if len(h.Cassandra.Stores) == 0 && (allowed || h.Config.Mode == "manage") {
		warn(h.MakeStoreFolder())
	}
	warn(h.MakeLostFolders())
	if allowed {
		_, err := restart.Trusted(h.Path())
		warn(err)
		warn(h.RefreshHook())
	}
}
