package rollout

// remedies maps a reason's code to what an operator should do if the ring does not recover by itself.
var remedies = map[string]string{
	"busy": "wait: `nodetool netstats` and `compactionstats` show it. A repair schedule that never rests (Reaper) must pause meanwhile",
	"quorum-failed": "see which replica does not answer: `nodetool status` and its log; `csm cluster health` shows each read. " +
		"If the table says nothing of your data, name another one: `cql.table` in agent.yaml",
	"member-unseen":   "wait a minute until gossip has settled. If it has left the ring for good: `csm node remove`; if it runs: `nodetool disablegossip` and `enablegossip` there",
	"health-unknown":  "see that the agents of two other members run and are connected (`csm node list`). A member without an agent cannot tell: `csm cluster join-command`",
	"health-unprobed": "let the agents read the ring: `cql` in agent.yaml (docs/guides/agent.md)",

	"ring-no-views":     "let the agents of two members run beside a running Cassandra; `csm node get` says why one cannot list the ring",
	"ring-few-views":    "let the agents of two members run beside a running Cassandra; a ring with one agent: `csm node renew` moves that node without a rollout",
	"ring-views-differ": "wait a minute until gossip has settled. A member that is gone and that some still list: `nodetool removenode`, or `nodetool assassinate` where that does not help",
	"ring-two-of-one":   "see both nodes with `csm node get`, and suspend the copy: `csm node suspend`",
}

// Remedy returns what to do about a reason of the ring, or "".
func Remedy(code string) string { return remedies[code] }
