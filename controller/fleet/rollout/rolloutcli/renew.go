package rolloutcli

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

// Renew shows the plan for new certificates on some nodes, starts it once the user has confirmed, and follows it to its end.
func Renew(s *cli.Session, cluster string, nodes []string, reason string) error {
	p, _, err := cli.Get(s, op.PlanRollout(cluster, api.RolloutBody{Kind: "renew", Nodes: nodes}))
	if err != nil {
		return err
	}
	waves := strings.TrimSuffix(wavesText(p), "\n")
	change := cli.Change{Verb: "renew the certificates of", Name: cluster, Etag: p.PlanHash, Effects: strings.Split(waves, "\n"),
		Impact: p.Impact}
	if err := s.Confirm(change); err != nil {
		return err
	}
	r, raw, err := cli.Send(s, op.StartRollout(cluster, api.RolloutStart{PlanHash: p.PlanHash, Reason: reason, Kind: "renew", Nodes: nodes}))
	if err != nil || s.DryRun {
		return err
	}
	return followRollout(s, r, raw, "done")
}
