package registry

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Cluster is one Cassandra ring.
type Cluster struct {
	Name          string         `json:"name"`
	UID           string         `json:"uid"`
	CassandraName string         `json:"cassandraName,omitempty" doc:"cluster_name of cassandra.yaml"`
	Authority     string         `json:"authority" doc:"authority that signs for its nodes"`
	Region        string         `json:"region,omitempty" doc:"issuers of this region are preferred"`
	TrustDomain   string         `json:"trustDomain"`
	BundleVersion uint64         `json:"bundleVersion"`
	Anchors       []string       `json:"anchors,omitempty" doc:"SHA-256 of each trust anchor"`
	Nodes         int            `json:"nodes" doc:"number of nodes"`
	Connected     int            `json:"connected" doc:"nodes whose agent has an open stream to some controller"`
	Pushed        int            `json:"pushed,omitempty" doc:"nodes that are reached over SSH and whose agent does not run now"`
	Moving        []string       `json:"moving,omitempty" doc:"nodes with an open claim"`
	Frozen        *freeze.Freeze `json:"frozen,omitempty"`
	Onboarded     time.Time      `json:"onboardTime,omitzero" doc:"since when stores of another CA may take our anchors"`
	Released      *Release       `json:"released,omitempty"`
	Conditions    []Condition    `json:"conditions,omitempty"`
	CreateTime    time.Time      `json:"createTime"`
	UpdateTime    time.Time      `json:"updateTime"`
	Revision      uint64         `json:"revision"`
}

// Release records who released a cluster from management, when and why.
type Release struct {
	Actor  string    `json:"actor"`
	Reason string    `json:"reason"`
	Time   time.Time `json:"time"`
}

// ClusterSpec describes a cluster to create.
type ClusterSpec struct {
	Name          string
	CassandraName string
	Authority     string
	Region        string
}

// Node is one Cassandra node. Its UID identifies it, not its name or address.
type Node struct {
	Name        string          `json:"name"`
	UID         string          `json:"uid"`
	Cluster     string          `json:"cluster"`
	Incarnation uint64          `json:"incarnation" doc:"counts up each time the node is replaced; 0 before the first join"`
	State       string          `json:"state" enum:"pending,active,suspended,revoked" doc:"state of the agent's identity"`
	StateReason string          `json:"stateReason,omitempty"`
	Names       nodenames.Names `json:"names" doc:"what its certificates carry"`
	// Generation is the generation of the node's target.
	Generation uint64          `json:"generation"`
	Agent      AgentView       `json:"agent"`
	Instance   Instance        `json:"instance"`
	Stores     []Store         `json:"stores,omitempty"`
	Links      *ring.NodeLinks `json:"links,omitempty" doc:"internode connections that still use certificates from before the last reload"`
	Claim      *Move           `json:"claim,omitempty" doc:"the open claim, if there is one"`
	Frozen     *freeze.Freeze  `json:"frozen,omitempty"`
	Conditions []Condition     `json:"conditions,omitempty"`
	Obstacle   *Obstacle       `json:"obstacle,omitempty" doc:"the first thing that an operator must do before its certificates can change"`
	// Liveness is one of the constants of package nodehealth.
	Liveness string `json:"liveness,omitempty" enum:"running,starting,stopped,unreachable,unknown" doc:"whether Cassandra runs; unreachable: its agent is not connected"`
	// Why explains in one sentence what the node is waiting for, or that it is up to date.
	Why        string    `json:"why"`
	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`
	Revision   uint64    `json:"revision"`

	reported  *agentv1.InstanceFacts
	lifecycle trust.Lifecycle
	// failed holds the newest move of each store, if it ended without success.
	failed []failedMove
}

// AgentView describes a node's agent.
type AgentView struct {
	Version    string `json:"version,omitempty"`
	Protocol   uint32 `json:"protocol,omitempty"`
	OS         string `json:"os,omitempty"`
	Arch       string `json:"arch,omitempty"`
	Mode       string `json:"mode,omitempty" enum:"observe,stage,manage"`
	Hold       string `json:"hold,omitempty" doc:"reason of a local HOLD file"`
	Connected  bool   `json:"connected" doc:"its stream is open, and the controller that holds it answers"`
	Pushed     bool   `json:"pushed,omitempty" doc:"the controllers start it over SSH, and only while there is work"`
	Controller string `json:"controller,omitempty" doc:"controller that holds, or last held, its stream"`
	// Region is the agent's region, and RegionSource says how the agent determined it. WhyController explains the agent's
	// choice of controller.
	Region        string    `json:"region,omitempty" doc:"region whose controllers it prefers"`
	RegionSource  string    `json:"regionSource,omitempty" doc:"how it knows its region: config (agent.yaml), datacenter, nearest"`
	WhyController string    `json:"whyController,omitempty" doc:"why it uses this controller"`
	Transition    time.Time `json:"transitionTime,omitzero" doc:"when it last connected or disconnected"`
	Joined        time.Time `json:"joinTime,omitzero"`
	chooses       bool      // the agent reports its choice of region, which may be empty
	orphaned      bool      // the controller that held its stream is unreachable
}

// Instance describes Cassandra as the agent detected it.
type Instance struct {
	ClusterName         string              `json:"clusterName,omitempty"`
	HostID              string              `json:"hostId,omitempty"`
	ConfigPath          string              `json:"configPath,omitempty"`
	ListenAddress       string              `json:"listenAddress,omitempty"`
	BroadcastAddress    string              `json:"broadcastAddress,omitempty"`
	RPCAddress          string              `json:"rpcAddress,omitempty"`
	BroadcastRPCAddress string              `json:"broadcastRpcAddress,omitempty"`
	StoragePort         uint32              `json:"storagePort,omitempty"`
	NativePort          uint32              `json:"nativePort,omitempty"`
	Datacenter          string              `json:"datacenter,omitempty"`
	Rack                string              `json:"rack,omitempty"`
	Version             string              `json:"version,omitempty"`
	Running             bool                `json:"running"`
	Findings            []Finding           `json:"findings,omitempty"`
	InternodeTLS        string              `json:"internodeTls,omitempty" enum:"none,one-way,mutual" doc:"as cassandra.yaml sets it; absent if unknown"`
	Reload              *storeupdate.Reload `json:"reload,omitempty" doc:"how Cassandra is made to read its stores again"`

	Allows []string `json:"allows,omitempty" doc:"what agent.yaml allows: edit, restart and, in a cluster with protections, repair"`

	KeptFiles []KeptFile `json:"keptFiles,omitempty" doc:"what CSM leaves on the host; absent until the agent has learned of a release"`
}

// KeptFile is a file or folder that stays on the host of a released cluster.
type KeptFile struct {
	Path    string `json:"path"`
	Purpose string `json:"purpose" enum:"store,jmx-logins,medusa,note,agent" doc:"Cassandra or Medusa needs all but note and agent"`
}

// Finding is a problem or a notable fact on a node, with its remedy.
type Finding = nodehealth.Finding

// Store is the desired and the actual state of one keystore and truststore pair.
type Store struct {
	Name   string `json:"name"`
	Format string `json:"format,omitempty" enum:"pkcs12,jks,pem"`
	State  string `json:"state" doc:"absent, foreign, installed-unproven, proven, rolled-back, contested, moving, failed"`
	// Generation is the desired generation. The store has to move while Installed is lower.
	Generation uint64 `json:"generation"`
	Installed  uint64 `json:"installed"`
	Reason     string `json:"reason,omitempty" doc:"why the newest generation was made"`
	// Wanted is the desired leaf, Leaf the installed one, and Proven the last one that a neighbour proved.
	Wanted         string    `json:"wantedSha256,omitempty"`
	Leaf           string    `json:"leafSha256,omitempty"`
	Proven         string    `json:"provenSha256,omitempty"`
	NotAfter       time.Time `json:"notAfter,omitzero"`
	RenewAt        time.Time `json:"renewAt,omitzero"`
	KeystorePath   string    `json:"keystorePath,omitempty"`
	TruststorePath string    `json:"truststorePath,omitempty"`
	KeystoreHash   string    `json:"keystoreSha256,omitempty"`
	TruststoreHash string    `json:"truststoreSha256,omitempty"`
	Ports          []Port    `json:"ports,omitempty"`
	Detail         string    `json:"detail,omitempty"`
	// Revoked is true if the installed certificate is revoked.
	Revoked bool `json:"revoked,omitempty" doc:"the certificate in place was revoked"`
	// Unproved is true while a renewal awaits its proof. Other nodes of the cluster wait for that proof.
	Unproved bool `json:"unproved,omitempty"`

	Verifiers   []PortVerifier `json:"verifiers,omitempty" doc:"which node saw the installed certificate on each port"`
	WhyUnproved string         `json:"whyUnproved,omitempty" doc:"the failed probe that keeps the installed certificate unproved"`

	foreign  bool      // the files hold no leaf that CSM issued for this store
	rotating bool      // a rotation has named the authority of its next leaf
	planned  bool      // a rollout requested the newest generation, and decides whether to retry a failed move
	ordered  string    // the authority without keys whose answer the next move waits for
	stalled  string    // its entry in StalledStores
	moveAt   time.Time // the next planned move; it differs from RenewAt if it renews only the agent's client certificate
	required []string  // addresses without which the agent refuses a certificate
}

// Port is a TLS port of a node.
type Port struct {
	Kind    string `json:"kind" enum:"internode,cql"`
	Address string `json:"address"`
	Port    uint32 `json:"port"`
}

// Move is a claim and its outcome.
type Move struct {
	Claim       string    `json:"claim"`
	Node        string    `json:"node"`
	Incarnation uint64    `json:"incarnation"`
	Store       string    `json:"store"`
	Kind        string    `json:"kind" enum:"first,renew,trust,shrink,take-over,give-back"`
	Generation  uint64    `json:"generation"`
	State       string    `json:"state" enum:"open,closed,lapsed"`
	Outcome     string    `json:"outcome,omitempty" doc:"proven, unproven, rolled-back, refused, failed; empty while open or when it was never reported"`
	Before      string    `json:"beforeSha256,omitempty"`
	After       string    `json:"afterSha256,omitempty"`
	Certificate string    `json:"certificate,omitempty"`
	Detail      string    `json:"detail,omitempty"`
	Seconds     float64   `json:"seconds,omitempty" doc:"as the agent measured it"`
	Opened      time.Time `json:"openTime"`
	Expires     time.Time `json:"expireTime"`
	Closed      time.Time `json:"closeTime,omitzero"`
	Proofs      []Proof   `json:"proofs,omitempty"`
}

// Proof is one probe of one port.
type Proof struct {
	Task      string    `json:"task"`
	Prober    string    `json:"prober" doc:"node whose agent probed; the node itself for its own proofs"`
	Port      Port      `json:"port"`
	Verdict   string    `json:"verdict" doc:"accepted, refused, unknown, wrong-leaf, down; pending while not answered"`
	Authority string    `json:"authority,omitempty" doc:"authority whose certificate was offered; empty: the prober's own"`
	Asked     bool      `json:"certificateAsked,omitempty" doc:"the port asked for a client certificate"`
	Anchor    string    `json:"anchorSha256,omitempty" doc:"anchor that the served chain led to"`
	Expected  string    `json:"expectedSha256,omitempty"`
	Served    string    `json:"servedSha256,omitempty"`
	Millis    int64     `json:"millis,omitempty"`
	Detail    string    `json:"detail,omitempty"`
	Begun     time.Time `json:"askTime,omitzero"`
	Deadline  time.Time `json:"deadline,omitzero"`
	Time      time.Time `json:"time,omitzero"`
}

// Alarm is a recorded security event.
type Alarm struct {
	Revision uint64    `json:"revision"`
	Kind     string    `json:"kind" doc:"token-reused, copied-state, expires-frozen, removal-proposed"`
	Resource string    `json:"resource"`
	Message  string    `json:"message"`
	Time     time.Time `json:"time"`
}

// Page selects part of a list: Size entries (100 if 0, at most 1000) after Token.
type Page struct {
	Size  int
	Token string
}
