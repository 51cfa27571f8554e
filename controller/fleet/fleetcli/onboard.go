package fleetcli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func clusterOnboard(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "onboard NAME", Short: "Add the cluster's CA to the truststores of nodes that use another CA",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "One node at a time, each agent in mode manage adds the CA to its truststore, reloads Cassandra, and a neighbour proves that both nodes still connect.\n" +
			"Existing certificates and trust anchors stay. To replace the certificates too, start a rotation afterwards.",
		Example: "  csm cluster onboard prod-eu --reason 'change 4711' --dry-run\n  csm cluster onboard prod-eu --reason 'change 4711' --plan HASH"}
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return clusterChange(s, name, op.OnboardCluster,
			"its stores of another CA take our anchors, one node at a time: csm node list -c "+cli.Short(name))
	})
}

// clusterChange does a grave change of a cluster by the hash of its plan.
func clusterChange(s *cli.Session, name string, change func(string, api.Why) op.Request[api.Cluster], done string) error {
	_, raw, err := cli.SendConfirmed(s, change(name, api.Why{Reason: s.Reason}))
	if err != nil || s.DryRun {
		return err
	}
	return s.Print(ui.View{Object: raw, Text: fmt.Sprintf("%s: %s\n", cli.Short(name), done)})
}

// handover is what the next owner of a ring must know. It holds no secret: keys and passwords stay on the nodes.
type handover struct {
	Cluster  string            `json:"cluster"`
	Written  time.Time         `json:"writeTime"`
	Reason   string            `json:"reason"`
	Nodes    []json.RawMessage `json:"nodes"`
	Anchors  []handoverAnchor  `json:"anchors"`
	Expiries []handoverExpiry  `json:"expiries"`
	// OtherExpiries are those of the CAs, bundles, gateways and applications.
	OtherExpiries []api.ClusterExpiry `json:"otherExpiries"`
	Next          []string            `json:"next"`
}

// handoverAnchor is an api.Anchor with the keys that hand-over files have, which begin with capitals.
type handoverAnchor struct {
	Name, Kind, SHA256, Subject, State, Owner, Reason, Creator, PEM string
	NotAfter, ExpireTime, CreateTime                                time.Time
	Rule                                                            *struct {
		DNS, Networks []string
		FirstNodes    int
		AnySource     bool
	}
	Revision uint64
}

type handoverExpiry struct {
	NotAfter time.Time `json:"notAfter"`
	Node     string    `json:"node"`
	Store    string    `json:"store"`
	State    string    `json:"state"`
	Leaf     string    `json:"leafSha256"`
	Keystore string    `json:"keystore"`
}

func clusterRelease(a *cli.App) *cobra.Command {
	var to string
	c := &cobra.Command{Use: "release NAME", Short: "Release a cluster from CSM for good; files on its nodes stay",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "The command prints when each certificate expires, and writes a hand-over file for the new owner: nodes, stores, trust anchors and expiry dates. The file\n" +
			"contains no key and no password. Afterwards CSM renews nothing in this cluster.",
		Example: "  csm cluster release prod-eu --reason 'goes to team B' --dry-run\n  csm cluster release prod-eu --reason 'goes to team B' --out prod-eu.json --plan HASH"}
	c.Flags().StringVar(&to, "out", "", "hand-over file to create (default CLUSTER-handover.json)")
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if to == "" {
			to = cli.Short(name) + "-handover.json"
		}
		h, err := handOver(s, name)
		if err != nil {
			return err
		}
		s.Say("hand-over file: %s", to)
		if !s.DryRun {
			if err := writeNew(to, h); err != nil {
				return err
			}
		}
		if err := clusterChange(s, name, op.ReleaseCluster, "let go; hand "+to+" to its new owner"); err != nil {
			if !s.DryRun && cli.MayHaveActed(err) {
				s.Say("the cluster may be released, so keep %s; to try again, name another file with --out", to)
			} else if !s.DryRun {
				_ = os.Remove(to)
			}
			return err
		}
		return nil
	})
}

func handOver(s *cli.Session, cluster string) (handover, error) {
	h := handover{Cluster: cluster, Written: s.Now().UTC(), Reason: s.Reason, Nodes: []json.RawMessage{},
		Expiries: []handoverExpiry{}, Next: []string{
			"renew each certificate before its notAfter: CSM no longer does",
			"stop and remove csm-agent on each node when the stores have a new owner; it changes nothing meanwhile",
			"keep the anchors in every truststore until no certificate chains to them",
			"if otherExpiries has a peer CA, keep its pem in the internode truststores until those ports have other certificates",
			"give each application a certificate from the new owner before its bundle or its own certificate expires",
			"if the cluster has a gateway, give it a certificate from the new owner, or let its clients connect to the nodes"}}
	nodes, raws, _, err := cli.List(s, op.ListNodes(cluster), 0)
	if err != nil {
		return h, err
	}
	for i, n := range nodes {
		h.Nodes = append(h.Nodes, raws[i].(json.RawMessage))
		for _, st := range n.Stores {
			if !st.NotAfter.IsZero() && n.State != "revoked" {
				h.Expiries = append(h.Expiries,
					handoverExpiry{st.NotAfter, n.Name, resource.Last(st.Name), st.State, st.LeafSHA256, st.KeystorePath})
			}
		}
	}

	others, _, err := cli.Get(s, op.GetClusterExpiries(cluster))
	if fault.Is(err, fault.NotFound) {
		s.Say("note: the controller runs an older release, so the hand-over lacks the expiries of CAs and bundles")
	} else if err != nil {
		return h, err
	}
	h.OtherExpiries = append([]api.ClusterExpiry{}, others.Expiries...)

	d, _, err := cli.Get(s, op.As[struct{ Anchors []handoverAnchor }](op.GetTrustDomain(trustDomainOf(cluster))))
	h.Anchors = d.Anchors
	return h, err
}

// writeNew writes a file that was not there.
func writeNew(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Create(path, append(b, '\n'), 0o600); err != nil {
		return fault.Wrap(err, fault.Refused, "no-handover", "the hand-over file cannot be written, so nothing was changed").
			Do("name another file with --out, in a folder that you may write: %s", filepath.Dir(path))
	}
	return nil
}
