package cause

const (
	askWitnesses = "see that the agents of two other members run and are connected (`csm node list`). " +
		"A member without an agent cannot tell: `csm cluster join-command`"
	startReporters = "let the agents of two members run beside a running Cassandra; `csm node get` says why one cannot list the ring"
	addReporter    = "let the agents of two members run beside a running Cassandra; " +
		"a ring with one agent: `csm node renew NODE` moves that node without a rollout"
)

// The health of a ring, as its members report it.
var (
	NotEnrolled       = define("not-enrolled", "{node} is not enrolled in this ring", askWitnesses)
	FewWitnesses      = define("few-witnesses", "{count} of {of} required peers have reported the health of {node}", askWitnesses)
	SomeLackAgents    = define("some-lack-agents", "{}: no agent runs on {others}", "")
	OperationsUnknown = define("operations-unknown", "{node} has not reported yet whether it is repairing or streaming", askWitnesses)
	FewProbes         = define("few-probes", "{count} of {of} other nodes could read a range that {node} owns",
		"let the agents read the ring: `cql` in agent.yaml (docs/guides/agent.md)")
	Busy      = define("busy", "{node} is busy", "wait: `nodetool netstats` shows it. A repair counts only until `csm system finalize-upgrade`")
	SeenDown  = define("seen-down", "{node} is down according to {others}", "")
	NotNormal = define("not-normal", "{node} is not normal", "")
	NotListed = define("not-listed", "{node} is not in the ring according to {others}",
		"wait a minute until gossip has settled. If it has left the ring for good: `csm node remove`; "+
			"if it runs: `nodetool disablegossip` and `enablegossip` there")
	RangeUnread = define("range-unread", "a range of {node} could not be read",
		"see which replica does not answer: `nodetool status` and its log; `csm cluster health` shows each read. "+
			"If the table says nothing of your data, name another one: `cql.table` in agent.yaml")
)

// The members of a ring.
var (
	NoRingReport      = define("no-ring-report", "no connected node reports the members of the ring", startReporters)
	RingUnlisted      = define("ring-unlisted", "no connected node reports the members of the ring; {count} could not list it, as {node} says", startReporters)
	OneRingReport     = define("one-ring-report", "only {others} reports this ring of {of} members; two nodes must report it", addReporter)
	MemberUnconfirmed = define("member-unconfirmed", "no other node reports the member {node}", addReporter)
	ViewsDiffer       = define("views-differ", "{others} see the member {name} at {node}, {detail} do not",
		"wait a minute until gossip has settled. A member that is gone and that some still list: `nodetool removenode`, "+
			"or `nodetool assassinate` where that does not help")
	SameHostID = define("same-host-id", "{others} say that they are the member {name}",
		"see both nodes with `csm node get`, and suspend the copy: `csm node suspend`")

	ChangingRanges = define("changing-ranges", "{node} is {state}", "wait until it is done: `nodetool status` on any node")
	MemberDown     = define("member-down", "{node} is down as its peers see it",
		"start it. Gone for good: `nodetool removenode`. Or bear it: a plan with `--max-unavailable 1`")
	MemberUnreported = define("member-unreported", "no other node confirms that {node} is up",
		"start Cassandra and its agent on the nodes where `csm node list` shows them missing")
	Stopped   = define("stopped", "Cassandra is stopped on {node}", "start it")
	AgentAway = define("agent-away", "the agent of {node} is not connected, so the node's state is unknown",
		"start the agent, or see why it cannot reach a controller")
)

// What other parts of CSM report, in their own words.
var (
	Frozen       = define("frozen", "{detail}", "{advice}")
	NodeObstacle = define("node-obstacle", "{node} is blocked", "{advice}")
)
