package fleetcli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func nodeCycleLinks(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "cycle-links NODE", Short: "Close internode connections that still use pre-reload certificates",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "Connections that were open before a reload keep using the old certificates. An emergency rotation closes them all, and a routine one leaves most open. This\n" +
			"command closes them for one node. The node closes its old connections to one peer at a time, never while Cassandra streams, and waits until the peer has reconnected.\n" +
			"Client connections are never closed.\n" +
			"--dry-run shows what would be closed, and whether the node would refuse. With --wait the command shows progress: exit code 0 when no old connection is\n" +
			"left, 1 when it ended otherwise, 9 when --timeout ended first.",
		Example: "  csm node cycle-links prod-eu/n7 --dry-run\n  csm node cycle-links prod-eu/n7 --wait --timeout 10m --reason 'leaf of the old CA'"}
	return a.OnNode(c, func(s *cli.Session, name string) error {
		r, raw, err := cli.Send(s, op.CycleNodeLinks(name, api.CycleLinksBody{Reason: s.Reason}))
		if err != nil {
			return err
		}
		if s.DryRun || !s.Wait {
			text := oldLinks(r.Node)
			if s.DryRun {
				text += "; nothing was done"
			}
			return s.Print(linksText(name, raw, text))
		}
		n, raw, err := waitForLinks(s, name, r.Node, r.Generation)
		if err != nil {
			return err
		}
		if err := s.Print(linksText(name, raw, oldLinks(n))); err != nil || n.Links.Result == "done" {
			return err
		}
		return fault.New(fault.Internal, n.Links.Result, "%s: %s", cli.Short(name), n.Links.Detail).
			Do("fix the cause and try again; `csm node get %s` shows what is left", cli.Short(name))
	})
}

func linksText(name string, raw json.RawMessage, text string) term.View {
	return term.View{Object: raw, Text: text + "\n", Name: func(any) string { return name }}
}

// oldLinks describes a node's old connections in one sentence.
func oldLinks(n api.Node) string {
	l := n.Links
	switch {
	case l == nil:
		return cli.Short(n.Name) + ": its agent tells nothing of connections"
	case l.Unseen != "":
		return cli.Short(n.Name) + ": its connections are not known: " + l.Unseen
	case l.Old == 0:
		return cli.Short(n.Name) + ": no internode connection uses a certificate from before the last reload"
	}
	shown := l.Peers
	if len(shown) > 8 {
		shown = append(append([]string{}, shown[:8]...), fmt.Sprintf("and %d more", max(l.PeerCount, len(l.Peers))-8))
	}
	return fmt.Sprintf("%s: %d internode connections still use certificates from before %s, with %s", cli.Short(n.Name),
		l.Old, l.SinceTime.UTC().Format(time.RFC3339), strings.Join(shown, ", "))
}

// waitForLinks follows a node until the request of a generation has finished.
func waitForLinks(s *cli.Session, name string, n api.Node, generation int) (api.Node, json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), s.Timeout)
	defer cancel()
	line := s.Progress()
	var raw json.RawMessage
	show := func() {
		if n.Links != nil {
			line.Show("%s: %d old connections left; %s", cli.Short(name), n.Links.Old, n.Links.WaitsFor)
		}
	}
	show()
	err := watchNode(ctx, s, name, generation, &n, &raw, func() error {
		show()
		if raw == nil || n.Links == nil || n.Links.Cycled < generation {
			return nil
		}
		return cli.ErrDone
	})
	line.Done()
	if err != nil && s.Cmd.Context().Err() == nil && ctx.Err() != nil {
		err = fault.New(fault.Running, "still-running", "%s has not ended within %s", cli.Short(name), s.Timeout).
			Do("it continues: `csm node get %s`", cli.Short(name))
	}
	return n, raw, err
}
