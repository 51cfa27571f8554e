package cause

import "github.com/cassandra-security-manager/csm/controller/platform/health"

const (
	seeWhy     = "see `csm why {node}`"
	startPeers = "start Cassandra and its agent on the nodes where `csm node list` shows them missing"
	setAside   = "`csm rotation set-aside {name} --reason ...`"
	waive      = "`csm rotation {verb} --except {except} --reason ...`"
	leaveLinks = "`csm rotation resume --except links --reason ...`"
)

// The state of a rotation, and what prevents its start.
var (
	RotationPaused = define("rotation-paused", "an operator has paused it", "`csm rotation resume --reason ...`")
	AwaitsRetire   = define("awaits-retire", "the old CA stays trusted until you retire it", "`csm rotation retire --dry-run`")
	WavesRun       = define("waves-run", "the waves of this phase are under way: {detail}", "see `csm rollout explain`")
	WavesStopped   = define("waves-stopped", "the waves of this phase are {state}: {detail}",
		"fix what `csm rollout explain` shows, then run `csm rotation resume --reason ...`; to go back, use `csm rotation rollback`")
	RenewalRuns = define("renewal-runs", "the rollout {name} has not ended, and a cluster runs one rollout at a time",
		"the rotation renews every node, so end that rollout: `csm rollout abort --reason ...`")
	RotationRuns = define("rotation-runs", "{name} is under way in phase {state}{detail}",
		"wait until it ends, or roll it back: `csm rotation rollback --reason ...`; `csm rotation explain` shows how to end its waits")

	Released        = define("released", "the cluster was released, so CSM changes nothing on its nodes", "")
	NotOnboarded    = define("not-onboarded", "the cluster is not onboarded, so no agent changes a truststore that CSM did not write", "{advice}")
	NothingToRotate = define("nothing-to-rotate", "every node already has a certificate from the newest issuer of this CA",
		"first create the authority to move to: `csm ca create NEW --region REGION`").via(health.CreateAuthority)
	CannotSign = define("cannot-sign", "{detail}",
		"if the CA only lacks an issuer, run `csm ca create-issuer NAME --region REGION`; otherwise use another CA")
	VersionsDiffer = define("versions-differ", "{detail}", "{advice}")
	TooManyAnchors = define("too-many-anchors", "the bundle would hold more than {count} anchors", "retire what is no longer used first")
	UnknownKeyType = define("unknown-key-type", "no node is known to take certificates signed with {name}", "make an authority with one of {others}")
	OwnTLSFactory  = define("own-tls-factory", "loads its {port} certificates by a class of its own ({detail}), which may not take {name}",
		"go to an authority with the algorithm of the present one")
	NotCrossSigned = define("not-cross-signed", "{detail}",
		"have `csm ca csr {name} --cross` signed, and install it; if no client needs it, run `csm ca cross-remove {others} {except} --reason REASON`")
	StoreShared  = define("store-shared", "{detail}", "{advice}")
	AwaitsSigner = define("awaits-signer", "waits for a certificate from {name}", "see `csm ca orders {name}`")

	NothingWithdrawn = define("nothing-withdrawn", "an emergency must take trust away, and this takes none",
		"make an authority with a root of its own (`csm ca create`) and go to that; anchors of others: `csm cluster trust remove-anchor`")
	RootStays      = define("root-stays", "{}: the root stays, so the key of the old issuer is still trusted, and Cassandra reads no revocation list", "")
	ForeignAnchors = define("foreign-anchors", "{}: the old CA's anchors are not CSM's, and stay in the truststores", "")

	NoPeerCA = define("no-peer-ca", "not every internode port of the cluster uses a peer CA",
		"give it one first: `csm cluster secure {cluster}`").via(health.SecureCluster)
	PeerCALost       = define("peer-ca-lost", "the nodes trust a peer CA that the controllers do not have", "replace it first: `{advice}`")
	MarkerImpossible = define("marker-impossible",
		"an internode port asks for no certificate, and this take-over waits for a certificate that only the other CA can issue",
		"run `csm rotation rollback --reason ...`, and start the take-over again")
	TrustByReload = define("trust-by-reload", "no handshake has shown that {others} loaded the new CA; if a reload failed there, "+
		"new connections to the nodes that already have a new certificate fail",
		"look for SSLFactory errors in Cassandra's log there; correct them now, or run `csm rotation rollback --reason ...`")

	NoMembers     = define("no-members", "no member of the ring is known", "let its nodes join: `csm cluster join-command`").via(health.AddNodes)
	RotationNeeds = define("rotation-needs-ring", "", startPeers+"; remove a member that is lost with `nodetool removenode`")
)

// The members of a ring in a rotation. Readers put the member's name before these messages.
var (
	NoAgent = define("no-agent", "is in the ring but has no agent, so CSM cannot check which CAs it trusts",
		"let it join: `csm cluster join-command`, or remove it from the ring").via(health.AddNodes)
	AgentPassive = define("agent-passive", "has an agent that is suspended, revoked or not in mode manage", seeWhy).via(health.OpenNode)
	RevokedButUp = define("revoked-but-up", "is still up in the ring, and has no agent that could install the new CA",
		"if the host is yours, run `csm node rejoin {node}`, or stop its Cassandra. To cut it off now, "+
			"which costs the ring that replica: "+setAside).via(health.RejoinNode)
	MemberObstacle = define("member-obstacle", "is blocked", "{advice}")

	Down = define("down", "is down, so CSM cannot check which CAs it trusts",
		"if it is stopped, start it, or continue without it: "+setAside)
	NotSeenUp = define("not-seen-up", "is down or unconfirmed: no other node reports it",
		"if it is stopped, start it, or continue without it: "+setAside)
	RunsUnconfirmed  = define("runs-unconfirmed", "runs, but no other node confirms that", startPeers)
	Unsettled        = define("unsettled", "is {state} in the ring", "wait until it is done")
	RingStateUnknown = define("ring-state-unknown", "may be joining or leaving: no other node reports its state", startPeers)
	NeverStarted     = define("never-started", "has never started Cassandra, and could start with outdated stores",
		"start it when `csm-agent ensure` exits with 0; or `csm node remove` if it is not to come")
	MissedRotation = define("missed-rotation", "was set aside in an earlier rotation and has not caught up", "bring it back, or remove it from the ring")
	NoProber       = define("no-prober", "asks for client certificates, and no other node has TLS, so no agent can verify what it trusts",
		"set require_client_auth: false in its cassandra.yaml, and restart it; `csm cluster secure` turns that on again")

	NoStores         = define("no-stores", "has not reported its stores", seeWhy).via(health.OpenNode)
	NeverJoined      = define("never-joined", "", "let it join: `csm cluster join-command`").via(health.AddNodes)
	StoreBehind      = define("store-behind", "has not installed this phase's files in store {store} yet", seeWhy)
	StoreChanging    = define("store-changing", "has an unfinished change of store {store}", seeWhy)
	LacksNewCA       = define("lacks-new-ca", "lacks the new CA in the truststore of store {store}", seeWhy)
	TrustUnverified  = define("trust-unverified", "is not yet proved to trust the new CA on port {port}", seeWhy)
	ReloadUnverified = define("reload-unverified", "is not yet proved to have reloaded the truststore of port {port}", seeWhy)
	LeafUnverified   = define("leaf-unverified", "has a certificate in store {store} that no handshake has proved yet", seeWhy)
	LeafNotNew       = define("leaf-not-new", "does not serve a certificate of the new CA from store {store} yet", seeWhy)
	LeafNotRestored  = define("leaf-not-restored", "does not serve a certificate of the previous CA from store {store} yet", seeWhy)
)

// What prevents the rollback of a take-over. The causes of a saved certificate are the detail of CannotRestore.
var (
	CannotRestore = define("cannot-restore", "cannot restore the previous certificate of store {store}",
		"finish the take-over, or let the node keep CSM's certificate: add --except {except} to the rollback, or to resume if the rollback has begun")
	LacksPreviousCA = define("lacks-previous-ca", "lacks the previous CA in the truststore of store {store}, and would refuse the restored certificates",
		"add that CA to its truststore, remove the node from the ring, or finish the take-over")

	CopyMissing   = define("copy-missing", "its agent no longer has {name}", "")
	CopyDiffers   = define("copy-differs", "its agent has saved a different certificate than {name}", "")
	CopyUntrusted = define("copy-untrusted", "its truststore no longer has the CA of {name}", "")
	CopyExpires   = define("copy-expires", "{name} expires too soon; the last time to restore it was {time}", "")
)

// The internode connections of a member, and the cases in which they do not end by themselves.
var (
	LinksUnknown = define("links-unknown", "may have internode connections that still use the previous certificates", takeTurns)
	OldLinks     = define("old-links", "has {count} internode connections that still use the previous certificates", takeTurns)
	NotRedialled = define("not-redialled", "has not yet dialled a peer under the new CA", takeTurns)

	LinksUnlisted  = define("links-unlisted", "", "restart Cassandra there, or skip this check: "+waive)
	CloserAway     = define("closer-away", "", "start its agent, because the other nodes wait for it. If the host is lost, set it aside")
	CloserDown     = define("closer-down", "", "start Cassandra there, or set the node aside")
	ClosedByHand   = define("closed-by-hand", "", "you chose a rolling restart: in phase reissued, restart Cassandra on one node at a time")
	CannotClose    = define("cannot-close", "", "restart Cassandra there, or delete its pod; one node at a time")
	ClosingFailed  = define("closing-failed", "", "correct the cause and run `csm rotation resume --reason ...`, or restart Cassandra there")
	ClosingStopped = define("closing-stopped", "", "correct the cause and run `csm node cycle-links {name}`, or restart Cassandra there")

	Strangers        = define("strangers", "may still have connections of a former node", takeTurns)
	MayStream        = define("may-stream", "", "wait. If it streams, and that may fail: `csm rotation resume --except streams --reason ...`")
	StrangersUnknown = define("strangers-unknown", "cannot list its connections", "restart Cassandra there. To leave them open: "+leaveLinks)
	StrangersStay    = define("strangers-stay", "cannot close the connections of a former node",
		"correct the cause and run `csm rotation resume --reason ...`, or restart Cassandra there. To leave them open: "+leaveLinks)
)

const (
	takeTurns = "wait: the nodes take turns"
	reconnect = "make the client reconnect, or accept that it may lose access: " + waive
)

// The clients of a ring in a rotation. The last ones describe a client, and are the detail of the first ones.
var (
	NoCanary      = define("no-canary", "one node must test the new CA with its clients first, but it is down or not chosen yet", "wait, or start that node")
	CanaryWaits   = define("canary-waits", "has the first new certificate. The other nodes wait, because {detail}", reconnect)
	MayLoseAccess = define("may-lose-access", "may lose access", reconnect)
	LosesAccess   = define("loses-access", "may lose access", "give it a certificate of the CA that stays, or accept that it loses access: "+waive)
	BundleBreaks  = define("bundle-breaks", "would break", "{advice}; or let it break: "+waive)

	AllMayLoseAccess = define("all-may-lose-access", "clients may lose access, and their number is unknown", "")
	ClientsUnseen    = define("clients-unseen", "", UnseenClientsAdvice+waive)

	ClientUntested      = define("client-untested", "{client} uses TLS with {others}, and must trust the new CA before it reconnects", "")
	ClientNotBack       = define("client-not-back", "{client} uses TLS with {others}, and has not reconnected to a node with a new certificate", "")
	ClientsUnknown      = define("clients-unknown", "CSM cannot see the clients of {others}", "")
	ConnectTimesUnknown = define("connect-times-unknown", "CSM cannot see when the clients of {others} connected", "")
	ClientOfOutgoingCA  = define("client-of-outgoing-ca", "{client} has a certificate of the outgoing CA until {time}, and none of the CA that stays", "")
	ClientsUnchecked    = define("clients-unchecked", "the outgoing CA has more than {count} valid certificates; CSM has not checked the rest", "")
)

// UnseenClientsAdvice comes before the command that gives up the check for clients that CSM cannot see.
const UnseenClientsAdvice = "let the agents list clients (`cql` in agent.yaml). Or make sure that every application trusts the new CA, " +
	"and give up this check for all of them: "

// How a rotation goes on after a wait that can last for days. A member must stop before it is set aside, because its peers would refuse it.
var (
	Waive          = define("waive", "", "{}. To go on regardless: `csm rotation resume --except {except} --reason ...`")
	LeaveLinksOpen = define("leave-links-open", "", "{}. To go on and leave old connections open: "+leaveLinks)
	SetAside       = define("set-aside", "", "{}. To go on without it, stop its Cassandra and run "+setAside)
	SetAsideOrDrop = define("set-aside-or-remove", "",
		"{}. To go on without it, stop its Cassandra and run "+setAside+", or `csm node remove` if it has left the ring")
	StillJoining = define("still-joining", "", "it is joining the ring, and an agent changes no files until Cassandra's CQL port is open")
)
