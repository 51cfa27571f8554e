package cli

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/pki/scan"
)

// report rates this node alone, with the same facts and wording that the controllers use for a whole ring.
func report(ctx context.Context, conf config.Config, in config.Instance, inst *cassandra.Instance,
	ports *agentv1.ListenerFacts, now time.Time) (readiness.NodeReport, safety.Verdict, error) {
	installer, err := install.New(install.Options{StateDir: filepath.Join(conf.Folder(in), "install"), Hold: conf.HoldFile,
		Reloader: noReload{}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return readiness.NodeReport{}, safety.Verdict{}, err
	}
	n := readiness.Node{Name: in.StateName(), Scanned: true, Agent: &agentv1.AgentFacts{Mode: conf.AgentMode()},
		Instance: inst.Facts(!node.Detect(ctx, inst).Down()), File: inst.Security.Proto()}
	n.Instance.Migration = &agentv1.MigrationFacts{File: inst.Settings().Proto()}
	for _, s := range inst.Stores {
		n.Stores = append(n.Stores, installer.Facts(install.Site{Instance: inst, Store: s}))
	}
	n.Instance.Findings = append(n.Instance.Findings, node.PasswordFindings(installer, inst)...)
	found, err := scan.Files(ctx, node.ScanRoots(conf, in, inst), node.ScanOptions(conf, inst, now))
	if err != nil {
		return readiness.NodeReport{}, safety.Verdict{}, err
	}
	for _, f := range found.Found {
		if p, err := readiness.Parse(f.DER); err == nil {
			n.Found = append(n.Found,
				readiness.Found{Parsed: p, Path: f.Path, Entry: f.Entry, HasPrivateKey: f.HasPrivateKey, Mode: uint32(f.Mode)})
		}
	}

	configured := slices.ContainsFunc(conf.Cassandra, func(c config.Instance) bool { return c.Config == in.Config })
	if !configured {
		n.Agent = nil
		for _, f := range n.Instance.Findings {
			if f.Code == "outside-roots" { // it blocks only an agent, and this node has none
				f.Blocks, f.Severity = false, string(readiness.Info)
			}
		}
	}

	rating := readiness.Judge([]readiness.Node{n}, now).Nodes[0]

	n.Instance.Migration = &agentv1.MigrationFacts{File: inst.Settings().Proto(), Doors: &agentv1.DoorFacts{Listeners: ports}}
	verdict, _ := safety.Cluster{Name: "This node", Nodes: []safety.Node{safety.OfNode(n.Instance, now)}}.Judge()
	return rating, verdict, nil
}
