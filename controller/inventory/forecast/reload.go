package forecast

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// readRingErrors returns, by node, why its agent's last listing of the ring failed. An agent lists the ring every ten minutes
// over the path by which it reloads, so the listing rehearses the reload.
func readRingErrors(ctx context.Context, q state.Querier, cluster string) (map[string]string, error) {
	out := map[string]string{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (none struct{}, err error) {
		var nodes string
		var encoded []byte
		if err := r.Scan(&nodes, &encoded); err != nil {
			return none, err
		}
		var view agentv1.RingView
		err = proto.Unmarshal(encoded, &view)
		for node := range strings.SplitSeq(nodes, ",") {
			out[node] = view.Error
		}
		return none, err
	}, `SELECT group_concat(s.node), v.view FROM ring_seen s JOIN nodes n ON n.name = s.node AND n.incarnation = s.incarnation
		JOIN ring_views v ON v.cluster = s.cluster AND v.sha256 = s.sha256 WHERE s.cluster = ? GROUP BY s.sha256`, cluster)
	return out, err
}

// reloadProblem returns how the node reloads, and why its agent cannot reach Cassandra. A stopped Cassandra needs no reload, and
// neither does one that polls its files.
func (e evidence) reloadProblem() (way, why string) {
	if r := e.node.Instance.Reload; r != nil {
		way = r.Way
	}
	if !e.node.Instance.Running || way == "poll" {
		return way, ""
	}
	return way, e.cluster.ringErrors[e.node.Name]
}

func checkJMX(e evidence) []FailureCause {
	if way, why := e.reloadProblem(); why != "" && way != "command" {
		return cause("jmx-unreachable", "correct `jmx` in agent.yaml and restart the agent; `csm-agent doctor` on the node tests it",
			"the agent cannot reach Cassandra over JMX to reload it: %s", why)
	}
	return nil
}

// checkReloadCommand only warns, because an operator's command may reach Cassandra in another way than the listing does.
func checkReloadCommand(e evidence) []FailureCause {
	if way, why := e.reloadProblem(); why != "" && way == "command" {
		return cause("reload-unverified", "correct `reload.ring` in agent.yaml and restart the agent",
			"nothing shows that the reload command reaches Cassandra: %s", why)
	}
	return nil
}
