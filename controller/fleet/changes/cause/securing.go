package cause

import "github.com/cassandra-security-manager/csm/controller/platform/health"

const (
	secureCommand  = "`csm cluster secure {cluster}`"
	startAgent     = "start its agent; if the host is lost, run `csm node remove {node} --reason ...`, or replace it"
	startCassandra = "start it, or take it out with `csm node remove {node} --reason ...`"
	acceptOutage   = "or run `csm migration resume --reason ...` to accept the outage"
	givePassword   = "give it a role and a password (--app), and restart it"
	nameTheLog     = "set log_file in agent.yaml to Cassandra's system.log, with org.apache.cassandra.net at level INFO"
	noRacks        = "leave out --by-rack and --whole-racks"
	askHealth      = "run `csm cluster health {cluster} --ask`"
	skipRoles      = "leave out the stages that write roles: --skip {others}"
)

// The state of a migration, and the steps of a node in it.
var (
	MigrationPaused = define("migration-paused", "paused: {detail}", "`csm migration resume --reason ...`")
	MigrationHalted = define("migration-halted", "halted: {detail}",
		"correct the cause, then `csm migration resume --reason ...`; or `csm migration rollback --reason ...`")
	MigrationRuns  = define("migration-runs", "this is the plan of {name}, which is {state}", "see `csm migration status`")
	Checking       = define("checking", "waiting for the agents to check the ring", "")
	AdoptionEnding = define("adoption-ending", "CSM retires the adoption, so that the internode port can get a CA of its own",
		"if this lasts, `csm rotation explain -c {cluster}` says what holds it")
	PasswordsForRoles = define("passwords-for-roles", "CSM needs your passwords to write the roles", secureCommand+" sends them")
	PasswordsForCheck = define("passwords-for-check", "CSM needs your passwords to check that you can log in as a superuser", secureCommand+" sends them")

	Preparing  = define("preparing", "preparing {id}", "")
	EditByHand = define("edit-by-hand", "cassandra.yaml of {id} needs {detail}",
		"change the file, and do not restart yet; or set manage_yaml: true in agent.yaml")
	RestartByHand = define("restart-by-hand", "{id} is ready for its restart", "on that node, run `nodetool drain` and restart Cassandra")
	Restarting    = define("restarting", "{id} restarts", "")
	RestartUnseen = define("restart-unseen", "{id} restarts: its agent is not connected", startAgent)
	StoreUnproved = define("store-unproved", "{detail}", "correct that, and the agent tries again; `csm node moves {node}` lists its attempts")
	NotRefused    = define("not-refused", "{id} has not refused {name} ({detail})",
		"the agent tries again; Cassandra may cache a login for credentials_validity. "+
			"If this lasts, run `csm migration abort --reason ...`, then "+secureCommand)
)

// The nodes that a migration cannot use, and the cases in which it needs them.
var (
	NoNodes      = define("no-nodes", "no agent has joined the cluster", "see `csm cluster join-command`").via(health.AddNodes)
	AgentLacking = define("agent-lacking", "the ring member {node} has no agent",
		"enrol it: `csm cluster join-command {cluster}/NODE --ip {node}`").via(health.AddNodes)
	Unmatched = define("unmatched", "the ring member {name} may be {id}, whose agent has not listed the ring",
		"check the jmx settings in agent.yaml of {id}; its log has the cause")

	NotManaged     = define("not-managed", "{id}", "run `csm-agent join --start --mode manage --allow edit,repair,restart` on the node")
	Disconnected   = define("disconnected", "{id}", startAgent)
	AgentHeld      = define("agent-held", "{id}", "see `csm node get {node}`").via(health.OpenNode)
	NodeProblem    = define("node-problem", "{id}", "{advice}")
	YAMLUnread     = define("yaml-unread", "{id}: its agent cannot read cassandra.yaml", "see `csm node get {node}`").via(health.OpenNode)
	NotRunning     = define("not-running", "{id}: Cassandra is not running", startCassandra)
	NotSinceBackup = define("not-since-backup", "{id}: its agent has not connected since the restore", "wait for it, or restart csm-agent on the node")

	MayBeDown          = define("may-be-down", "", "if its Cassandra is down too, "+askHealth+", and plan again. Otherwise {}")
	NeededForRepair    = define("needed-for-repair", "{}; the repair of system_auth needs each node", "")
	NeededForHandshake = define("needed-for-handshake", "{}; each pair of nodes must try a handshake before this pass", "")
	MemberMayBeGone    = define("member-may-be-gone", "", "start it; if it is gone for good, run `nodetool removenode`")
	NodeMayBeGone      = define("node-may-be-gone", "",
		"start it; if it is gone for good, run `nodetool removenode` and `csm node remove {node} --reason ...`")
	OneByOne = define("one-by-one", "", "wait: one by one")
)

// What prevents the start of a migration.
var (
	ProcessUnseen = define("process-unseen", "{id}: its agent cannot see the Cassandra process",
		"run the agent as Cassandra's user, in its process namespace")
	EditedSinceStart = define("edited-since-start", "{id}: cassandra.yaml was changed after Cassandra started, so a restart may do more than the plan shows",
		"check the file, then restart the node; `csm migration plan --goal restart` does it for the ring")
	TooOldForLogins = define("too-old-for-logins", "{id}: logins by certificate need Cassandra {name} or later", "upgrade it, or use --goal mutual-tls")
	NeedsPasswords  = define("needs-passwords", "{id}: logins by certificate start from {name}", "turn on passwords and create the roles first")

	AuthorizerUnreported = define("authorizer-unreported", "{id}: its agent has not reported the authorizer",
		"see `csm node get {node}`").via(health.OpenNode)
	AuthorizerUnknown = define("authorizer-unknown", "{id}: its running authorizer is unknown", "restart the node")
	NotAdopted        = define("not-adopted", "{id}: it has a certificate of another CA",
		"run `csm cluster adopt {cluster}` first").via(health.AdoptCluster)
	OtherAuthenticator = define("other-authenticator", "{id}: CSM cannot write the roles of {name}", skipRoles)
	TooOldForRoles     = define("too-old-for-roles", "{id}: CSM writes roles only on Cassandra 4.1 or later", "upgrade it, or "+skipRoles)
	NewerProtocolOnly  = define("newer-protocol-only", "{id}: it refuses version 4 of the CQL protocol, which CSM speaks",
		"set native_transport_allow_older_protocols: true in cassandra.yaml, and restart Cassandra")

	LacksAddresses  = define("lacks-addresses", "{id}: its certificate would lack addresses from cassandra.yaml", "run `{advice}`")
	LacksHostNames  = define("lacks-host-names", "{id}: its certificate would lack host names that Cassandra verifies", "run `{advice}`")
	HostNameRefused = define("host-name-refused", "{id}: Cassandra would verify a host name that CSM does not certify", "{advice}")
	PortsShareStore = define("ports-share-store",
		"without the stage nodes-only both ports share a keystore, so clients would get certificates of CSM, not of {name}",
		"run "+secureCommand+" with the stage nodes-only")
	PeerNeedsRSA = define("peer-needs-rsa",
		"encrypting the links would cut off {id}: its cipher_suites need peers with RSA keys, and {others} gets an elliptic-curve key",
		"use the same cipher_suites in server_encryption_options on all nodes, or remove the option")

	RackUnsafe = define("rack-unsafe", "a rack cannot restart at once",
		noRacks+". They need three racks, and NetworkTopologyStrategy for each keyspace with several replicas")
	KeyspacesUnread = define("keyspaces-unread", "", askHealth+" and correct what it names, or "+noRacks)
	AgentsNeedRelay = define("agents-need-relay", "", "the agents need a login for that. So that CSM gives them one first, {advice}; or "+noRacks)
	AgentsNeedLogin = define("agents-need-login", "",
		"the agents need a login for that, from `csm cluster secure` or, with TLS, `csm db connect`; then "+askHealth+". Or "+noRacks)
)

// What a restart would break.
var (
	QuorumLost = define("quorum-lost", "{name} has lost a node since the plan, so each restart is an outage for queries that need a quorum",
		"add a node, "+acceptOutage)
	QueriesFail = define("queries-fail", "queries on {name} can fail while {id} restarts, and the plan has not named that",
		"give the keyspace three replicas and repair it, "+acceptOutage)
	LoginsFail = define("logins-fail", "logins can fail while {id} restarts, and the plan has not named that",
		"give system_auth three replicas in each data centre and repair it, "+acceptOutage)
	OutageUnknown = define("outage-unknown", "CSM cannot tell yet whether a restart is an outage",
		"the agents try again; to go on without this check, run `csm migration resume --reason ...`")
	RepairRuns = define("repair-runs", "a restart of {id} can end a repair",
		"it restarts after this wait regardless. To let the repair finish, run `csm migration pause --reason ...`")
	HintsPending = define("hints-pending", "{id} has yet to deliver its hints to {others}",
		"the next rack restarts after this wait regardless. To give the hints more time, run `csm migration pause --reason ...`")
	WouldWeaken = define("would-weaken", "with its present cassandra.yaml, {id} would restart without {others}",
		"run `csm protection repair {cluster}`; if you mean it, see `csm protection lower --help`").via(health.RepairProtections)
	EditedDuringRun = define("edited-during-run", "", "undo the edit; if you mean it, abort this migration and plan again")
)

// The links between the nodes in a migration.
var (
	HandshakeMissing = define("handshake-missing", "{id} has not reported its handshakes with the other nodes yet", "")
	HandshakeFailed  = define("handshake-failed", "{id} failed a mutual handshake with {others}",
		"give both nodes the same cipher_suites and accepted_protocols, and compare their stores with `csm-agent doctor`; "+
			"after an edit, `csm migration resume --restart NODE --reason ...`")
	PeerSilent = define("peer-silent", "",
		"check that the peer runs, and that no firewall or missing route closes its internode port; the agent tries again")

	LinksUnchecked = define("links-unchecked", "{id} cannot check its links", nameTheLog)
	LinksUnlogged  = define("links-unlogged", "the log of {id} does not show whether its links from {others} are encrypted",
		nameTheLog+"; if the log was rotated, ")
	NoLinks = define("no-links", "{id} has reported no link from another node yet",
		"if this lasts and the nodes share a machine, move {id} off 127.0.0.1: its peers dial from that address")
	PlaintextLink = define("plaintext-link", "the link from {others} to {id} is in plaintext", "find what cuts TLS handshakes between them; then ")
	RestartNode   = define("restart-node", "", "{}`csm migration resume --restart {id} --reason ...` makes its peers dial again")
	RestartPod    = define("restart-pod", "", "{}a restart of the pod {id} makes its peers dial again")

	PeerUnknown = define("peer-unknown", "{others} could be cut off from {id}, whose running TLS settings are unknown",
		"start the agent of {id}; if it is connected, check cassandra.yaml and restart that node")
	PeerCutOff = define("peer-cut-off", "{others} would be cut off from {id}, which {detail}",
		"set {advice} in server_encryption_options of {id}, and restart it")
	LinksEdited = define("links-edited", "", "undo the edit of server_encryption_options; to change the links, use `csm migration plan`")
)

// The clients of a ring in a migration.
var (
	QuietPeriod = define("quiet-period", "watching the clients for {name} before {detail}",
		"wait, or shorten it with `csm migration resume --quiet-period ... --reason ...`")
	HistoryIncomplete = define("history-incomplete", "{}; CSM can miss a brief client, because Cassandra's history of clients is incomplete: {others}", "")

	ClientsUnlisted = define("clients-unlisted", "{id} cannot list its clients",
		"see `cql` in agent.yaml. To go on without this check: `csm migration resume --allow-client all --reason ...`")
	TooManyClients = define("too-many-clients", "{}: it has more clients than its agent reports", "")
	ListerAway     = define("lister-away", "{}: its agent is not connected", startAgent)
	ListerStopped  = define("lister-stopped", "", startCassandra)

	BriefClient = define("brief-client", "client {client} connected briefly to {id}; only Cassandra's history shows it, without user or TLS",
		"check that each job at that address can {advice}. Then confirm it: `csm migration resume --allow-client {except} --reason ...`")
	PlaintextClient   = define("plaintext-client", "client {client} connects in plaintext", "move it to TLS, or close it")
	NeedsCertificate  = define("needs-certificate", "client {client} connects in plaintext", "move it to TLS with a certificate, or close it")
	TLSClient         = define("tls-client", "client {client} connects with TLS", "{advice}")
	CertificatesAdded = define("certificates-added", "",
		"{}. If it cannot show a certificate, run `csm migration abort --reason ...`, and leave out --add client-certificates")
	CertificatesByDefault = define("certificates-by-default", "", "{}. If it cannot show a certificate, run `csm migration abort --reason ...`, "+
		"and then `csm cluster secure {cluster} --skip {others}` with your other flags")

	RoleWithoutRights = define("role-without-rights", "client {client} has a new role, which may have no permissions",
		"run "+secureCommand+" again, which grants them; if the cluster had no logins, add --app with its name")
	UsesOneNode  = define("uses-one-node", "client {client} uses only {id}, so no canary can show that it has a password", givePassword+"; then allow it")
	UsesPods     = define("uses-pods", "client {client} may have no password, and pods have no canary that could show it", givePassword+"; then allow it")
	AvoidsCanary = define("avoids-canary", "client {client} avoids {id}, which asks for a login", givePassword)
	SecondClient = define("second-client", "client {client} has {count} connections without a login and only {of} to {id}, "+
		"so a second program at that address may have no password", givePassword)
	WrongPassword = define("wrong-password", "client {client} has sent {id} a wrong password{detail}, last at {time}",
		"correct its password and restart it; the wait ends one quiet period after its last failure")
	UsesDefaultRole      = define("uses-default-role", "client {client} logs in with the role that is to be retired", "give it a role of its own (--app)")
	AgentUsesDefaultRole = define("agent-uses-default-role", "the agent of {id} logs in as cassandra",
		"remove cql.username and cql.password from its agent.yaml, and restart the agent")
	JMXClient = define("jmx-client", "{client} uses the JMX port of {id}, which is about to become local",
		"abort, and begin again with --add jmx-login (docs/guides/doors.md#jmx)")

	AllowClient = define("allow-client", "", "{}. To go on regardless: `csm migration resume --allow-client {except} --reason ...`")
)

const (
	getMedusaFile = "run `csm cluster secure {cluster} --app medusa`"
	installByHand = "unpack {cluster}-medusa.zip into a folder DIR on the node, and run `sh DIR/run.sh --edit /etc/medusa/medusa.ini`. To get that zip, {}"
)

// Medusa on a node, and the cases of who can give it its files.
var (
	MedusaUsesDefaultRole = define("medusa-uses-default-role", "Medusa on {id} logs in as cassandra, so its backups would stop", getMedusaFile)
	MedusaLacksBundle     = define("medusa-lacks-bundle", "Medusa on {id} has no bundle, so its backups would stop", getMedusaFile)
	MedusaLacksJMXLogin   = define("medusa-lacks-jmx-login", "Medusa on {id} has no login to JMX, so its backups would be empty",
		"run `csm bundle renew {cluster}-medusa --jmx --out {cluster}-medusa.zip --replace`")

	MedusaServed    = define("medusa-served", "", "wait a minute for its agent to give it one")
	MedusaRetried   = define("medusa-retried", "", "its agent has failed to give it one, and retries: {advice}")
	MedusaUnread    = define("medusa-unread", "", "let the agent's user read medusa.ini. Unless the agent may edit files, also "+installByHand)
	MedusaNotServed = define("medusa-not-served", "", "its agent cannot set it up ({advice}). Correct that, or "+installByHand)
	MedusaByHand    = define("medusa-by-hand", "", installByHand)
)

// A ring in pods. Name is the file of a patch.
var (
	PodNotStarted = define("pod-not-started", "{id}: its agent has not seen Cassandra start yet", "if this lasts a minute, read the pod's logs")
	PodNotAsked   = define("pod-not-asked", "{id}: its agent has not asked Cassandra over JMX yet", "if this lasts a minute, check jmx in its agent.yaml")
	AwaitsPatch   = define("awaits-patch", "the pods are ready for the patch {name}",
		"apply it to the resource of each data centre; `csm migration plan --manifest FILE --out-dir DIR` writes it")
	PodsRestart = define("pods-restart", "waiting for Kubernetes to restart {others} with {name}",
		"if no pod restarts, check that each data centre has the patch, and read the logs of the newest pod")
	PatchEarly    = define("patch-early", "{name} came too early; apply {others}", "let all pods restart with it before any other patch")
	ThenResume    = define("then-resume", "", "{}; when this wait has gone, run `csm migration resume --reason ...`")
	PodHoldsRacks = define("pod-holds-racks",
		"cass-operator updates no rack while {id} is down; if it does not start, apply the patch and then set forceUpgradeRacks: [{name}]",
		"see docs/guides/kubernetes.md#go-back")
)
