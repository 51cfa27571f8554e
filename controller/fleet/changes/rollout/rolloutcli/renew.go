package rolloutcli

import (
	"encoding/json"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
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

// AwaitRunning returns when the cluster's present rollout has ended well, if it has one.
func AwaitRunning(s *cli.Session, cluster string) error {
	all, _, _, err := cli.List(s, op.ListRollouts(cluster), 0)
	if err != nil {
		return err
	}

	for _, r := range all {
		if r.EndTime.IsZero() {
			return awaitEnd(s, r)
		}
	}
	return nil
}

// RenewQuietly is Renew as one step of a confirmed command. It shows one line of progress.
func RenewQuietly(s *cli.Session, cluster string, nodes []string, reason string) error {
	p, _, err := cli.Get(s, op.PlanRollout(cluster, api.RolloutBody{Kind: "renew", Nodes: nodes}))
	if err != nil {
		return err
	}
	r, _, err := cli.Send(s, op.StartRollout(cluster, api.RolloutStart{PlanHash: p.PlanHash, Reason: reason, Kind: "renew", Nodes: nodes}))
	if err != nil {
		return err
	}
	return awaitEnd(s, r)
}

func awaitEnd(s *cli.Session, r api.Rollout) error {
	var raw json.RawMessage
	isDone, err := cli.Await(s, op.GetRollout(r.Name), &r, &raw, func() string {
		if isOver(r) {
			return ""
		}
		return "the rollout " + cli.Short(r.Name) + firstAwait(r)
	})
	if err != nil {
		return err
	}

	if !isDone {
		return fault.New(fault.Running, "still-running", "%s is %s%s", cli.Short(r.Name), r.State, firstAwait(r)).Do("%s", Outlook(r))
	}
	return endError(r, "done")
}
