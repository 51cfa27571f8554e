package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/node/hostcheck"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

var modeMeanings = map[string]string{
	"observe": "the agent changes nothing until you run `csm-agent mode manage`",
	"stage":   "the agent shows what it would do, and changes nothing until you run `csm-agent mode manage`",
	"manage":  "the agent may write stores; it replaces those of another CA only after you confirm a plan",
}

// showHost prints what join found, and what would keep the agent from managing this node.
func showHost(g *term.Global, h *setup.Host) {
	line := func(key, format string, args ...any) {
		g.Say("%-15s %s", key, term.OneLine(fmt.Sprintf(format, args...)))
	}
	i, in := h.Cassandra, h.Instance()
	running := "no process found"
	if h.Located.PID != 0 {
		running = strings.TrimSpace(i.Process.Version + " running")
	}
	line("cassandra.yaml", "%s (%s)", in.Config, h.Located.Source)
	line("Cassandra", "%s, cluster %q, address %s, JMX port %d", running, i.ClusterName, i.Listen, cmp.Or(in.JMX.Port, 7199))
	for _, s := range i.Stores {
		line("keystore", "%s: %s", cmp.Or(s.KeystorePath, "relative path"), describeKeystore(s))
		if !s.TrustUnused {
			line("truststore", "%s", cmp.Or(s.TruststorePath, "relative path"))
		}
	}
	folders := in.StoreFolders()[:1] // new stores go into the first
	if len(i.Stores) > 0 {
		folders = h.StoreFolders()
	}
	line("store folders", "%s", strings.Join(folders, ", "))
	line("agent.yaml", "%s", h.Path())
	line("agent", "runs as %s, state in %s", h.Account.Name, h.Config.StateDir)
	line("mode", "%s: %s", h.Config.Mode, modeMeanings[h.Config.Mode])
	problem := func(message, remedy string) {
		line("problem", "%s", message)
		line("  do", "%s", remedy)
	}
	lost := h.LostFolders()
	for _, dir := range lost {
		line("lost folder", "%s; this command creates it, and the agent restores the stores", dir)
	}
	for _, f := range i.Findings {
		if f.Code == "store-folder-missing" && len(lost) > 0 {
			continue
		}
		if f.Code == "relative-path" {
			problem(f.Message, "run this command again with --work-dir FOLDER")
		} else if f.Blocks || f.Code == cassandra.MovedCode {
			problem(f.Message, f.Remedy)
		}
	}
	for _, f := range hostcheck.WritableFindings(i) {
		problem(f.Message, f.Remedy)
	}
	if len(i.Stores) == 0 && h.Located.PID == 0 {
		line("TLS", "off; a secured cluster gives this node its settings, and in another one `csm cluster secure` turns it on")
	} else if len(i.Stores) == 0 {
		line("TLS", "off; when all nodes have joined, `csm cluster secure` turns it on (for TLS alone: `csm migration plan`)")
	}
	if i.JMX.Login && in.JMX.User == "" {
		problem("JMX requires a login, so the agent cannot reload Cassandra",
			"add jmx.user and jmx.password_file to the entry in "+h.Path())
	}
}

func describeKeystore(s *cassandra.Store) string {
	ks, _, err := readPair(s)
	switch {
	case err != nil:
		return "cannot be read: " + fault.From(err).Message
	case ks == nil:
		return "does not exist yet"
	}
	leaf := ks.Leaf()
	return fmt.Sprintf("%s, issued by %s, expires %s", leaf.Subject, leaf.Issuer, leaf.NotAfter.UTC().Format("2006-01-02"))
}
