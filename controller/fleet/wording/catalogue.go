package wording

// Code selects a sentence. Codes are not stored, so their values may change.
type Code int

// The codes.
const (
	// AsStored is for a message whose stored sentence is clear.
	AsStored Code = iota

	FewWitnesses
	OperationsUnknown
	Busy
	SeenDown
	NotListed
	NoRingReport
	OneRingReport
	MemberUnconfirmed

	NotBegun
	Changing
	AwaitsReload
	Unverified
	ChangingOutside
	UnverifiedOutside
	ChangedAgain
	Baking
	Stopped
	AgentAway

	NoStores
	NoAgent
	AgentPassive
	Down
	NotSeenUp
	RunsUnconfirmed
	RingStateUnknown
	AwaitsRetire
	NeverStarted
	StoreBehind
	StoreChanging
	LacksNewCA
	TrustUnverified
	ReloadUnverified
	LeafUnverified
	LeafNotNew
	LeafNotRestored
	LinksUnknown
	OldLinks
	NotRedialled
	NoCanary
	CanaryWaits
	MayLoseAccess
	AllMayLoseAccess

	ClientUntested
	ClientNotBack
	ClientsUnknown
	ConnectTimesUnknown
	ClientOfOutgoingCA
	ClientsUnchecked

	CannotRestore
	CopyMissing
	CopyDiffers
	CopyUntrusted
	CopyExpires
	LacksPreviousCA
	Released
	NothingToRotate

	ControllerUnseen
	NotConnectedSince
	LacksBothRoots
	LacksRoot
	RenewsIdentity
	IdentityNotRenewed
	IdentityUnused
	MayInstallOutgoing
	TrustsOutgoing

	endOfCodes
)

var catalogue = [endOfCodes]string{
	// The health of a ring.
	FewWitnesses:      "{count} of {of} required peers have reported the health of {node}",
	OperationsUnknown: "{node} has not reported yet whether it is repairing or streaming",
	Busy:              "{node} is busy",
	SeenDown:          "{node} is down according to {others}",
	NotListed:         "{node} is not in the ring according to {others}",
	NoRingReport:      "no connected node reports the members of the ring{others}",
	OneRingReport:     "only {others} reports this ring of {of} members; two nodes must report it",
	MemberUnconfirmed: "no other node reports the member {node}",

	// The nodes of a rollout.
	NotBegun:          "the agent of {node} has not begun the change yet",
	Changing:          "{node} is changing its stores",
	AwaitsReload:      "{node} has new files, and waits for Cassandra to reload them",
	Unverified:        "{node} has new files that no handshake has proved yet",
	ChangingOutside:   "{node} is changing its stores outside this rollout",
	UnverifiedOutside: "{node} changed outside this rollout, and no handshake has proved it yet",
	ChangedAgain:      "the files of {node} changed again after this rollout proved them",
	Baking:            "the pause between two waves ends at {time}",
	Stopped:           "Cassandra is stopped on {node}",
	AgentAway:         "the agent of {node} is not connected, so the node's state is unknown",

	// The gates of a rotation. Readers put the member's name before these sentences.
	NoStores:         "has not reported its stores",
	NoAgent:          "is in the ring but has no agent, so CSM cannot check which CAs it trusts",
	AgentPassive:     "has an agent that is suspended, revoked or not in mode manage",
	Down:             "is down, so CSM cannot check which CAs it trusts",
	NotSeenUp:        "is down or unconfirmed: no other node reports it",
	RunsUnconfirmed:  "runs, but no other node confirms that",
	RingStateUnknown: "may be joining or leaving: no other node reports its state",
	AwaitsRetire:     "the old CA stays trusted until you retire it",
	NeverStarted:     "has never started Cassandra, and could start with outdated stores",
	StoreBehind:      "has not installed this phase's files in store {store} yet",
	StoreChanging:    "has an unfinished change of store {store}",
	LacksNewCA:       "lacks the new CA in the truststore of store {store}",
	TrustUnverified:  "is not yet proved to trust the new CA on port {port}",
	ReloadUnverified: "is not yet proved to have reloaded the truststore of port {port}",
	LeafUnverified:   "has a certificate in store {store} that no handshake has proved yet",
	LeafNotNew:       "does not serve a certificate of the new CA from store {store} yet",
	LeafNotRestored:  "does not serve a certificate of the previous CA from store {store} yet",
	LinksUnknown:     "may have internode connections that still use the previous certificates",
	OldLinks:         "has {count} internode connections that still use the previous certificates",
	NotRedialled:     "has not yet dialled a peer under the new CA",
	NoCanary:         "one node must test the new CA with its clients first, but it is down or not chosen yet",
	CanaryWaits:      "has the first new certificate. The other nodes wait, because {client}",
	MayLoseAccess:    "may lose access",
	AllMayLoseAccess: "clients may lose access, and their number is unknown",

	// The clients of a ring.
	ClientUntested:      "{client} uses TLS with {others}, and must trust the new CA before it reconnects",
	ClientNotBack:       "{client} uses TLS with {others}, and has not reconnected to a node with a new certificate",
	ClientsUnknown:      "CSM cannot see the clients of {others}",
	ConnectTimesUnknown: "CSM cannot see when the clients of {others} connected",
	ClientOfOutgoingCA:  "{client} has a certificate of the outgoing CA until {time}, and none of the CA that stays",
	ClientsUnchecked:    "the outgoing CA has more than {count} valid certificates; CSM has not checked the rest",

	// What prevents a rollback or a start.
	CannotRestore:   "cannot restore the previous certificate of store {store}",
	CopyMissing:     "its agent no longer has {leaf}",
	CopyDiffers:     "its agent has saved a different certificate than {leaf}",
	CopyUntrusted:   "its truststore no longer has the CA of {leaf}",
	CopyExpires:     "{leaf} expires too soon; the last time to restore it was {time}",
	LacksPreviousCA: "lacks the previous CA in the truststore of store {store}, and would refuse the restored certificates",
	Released:        "the cluster was released, so CSM changes nothing on its nodes",
	NothingToRotate: "every node already has a certificate from the newest issuer of this CA",

	// The gates of the system CA's rotation. Readers put the identity's name before these sentences.
	ControllerUnseen:   "is not reached by any other controller",
	NotConnectedSince:  "has not connected since the rotation began",
	LacksBothRoots:     "does not trust both roots yet",
	LacksRoot:          "does not trust the {stays} root yet",
	RenewsIdentity:     "is renewing its certificate, which another controller must then verify",
	IdentityNotRenewed: "has no certificate from the {stays} root yet",
	IdentityUnused:     "has not used the certificate from the {stays} root yet",
	MayInstallOutgoing: "was issued a certificate from the {goes} root, and may still install it",
	TrustsOutgoing:     "still trusts the {goes} root",
}
