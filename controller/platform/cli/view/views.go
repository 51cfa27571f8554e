// Package view holds the resource fields that the tables of csm show. -o json shows the whole resource.
package view

import (
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// Status is the status of the control plane.
type Status struct {
	ClusterID, TrustDomain, Controller, Leader, State, CAPin string
	FIPS140                                                  bool
	FIPS140Module                                            string
	Term, Applied                                            uint64
	AgeMs                                                    float64
	Quorum                                                   bool
	Problems                                                 []string
	Conditions                                               []Condition
	Nodes                                                    []Trouble
	Regions                                                  []Region
	Controllers                                              []Controller
	Freezes                                                  []Freeze
	Grace                                                    *Freeze
}

// Freeze is a freeze in force.
type Freeze struct {
	Scope, Actor, Reason string
	Since, Until         time.Time
}

// Condition is a problem that an operator should know about.
type Condition = health.Condition

// Trouble is a condition that several nodes of a cluster share.
type Trouble struct {
	Cluster, Type, Severity string
	Nodes                   int
	First                   Condition
}

// Region is what the controllers of a region can do.
type Region struct {
	Name, State, Leader                    string
	StateTime                              time.Time
	Controllers, Answering, Voters, Agents int
	LeaderRTTMs                            float64
}

// Controller is a member of the control plane.
type Controller struct {
	Name, State, Region, Zone, Address, Version, KeyFingerprint string
	Voter, Leader, Reachable                                    bool
	Applied, Lag                                                uint64
	ClockOffsetMs, LastContactMs, DiskFree                      float64
}

// Cluster is a Cassandra ring.
type Cluster struct {
	Name, State, Authority, TrustDomain, CassandraName, Region, ETag string
	BundleVersion, Revision                                          uint64
	Nodes, Connected                                                 int
	Moving                                                           []string
	Frozen                                                           *Freeze
	Conditions                                                       []Condition
	CreateTime                                                       time.Time
}

// Node is a Cassandra node.
type Node struct {
	Name, UID, Cluster, State, StateReason, Why, ETag string
	Incarnation, Generation, Revision                 uint64
	Names                                             struct{ DNS, IPs []string }
	Agent                                             struct {
		Version, Mode, Hold, Controller string
		Region, WhyController           string
		Connected, Pushed               bool
		TransitionTime, JoinTime        time.Time
	}
	Instance struct {
		ClusterName, HostID, ListenAddress, Datacenter, Rack, Version string
		StoragePort, NativePort                                       uint32
		Running                                                       bool
		Findings                                                      []struct{ Code, Severity, Message, Remedy string }
	}
	Stores     []Store
	Links      *Links
	Claim      *Move
	Frozen     *Freeze
	Conditions []Condition
	Obstacle   *Obstacle
}

// Obstacle is a state of a node that only an operator can end.
type Obstacle struct{ Code, Store, Message, Remedy string }

// Risk is what the new certificates of a plan would break.
type Risk struct {
	Severity, Code, Message, Remedy string
	Nodes                           []string
}

// Links describes a node's internode connections that use an old certificate.
type Links struct {
	Unseen, Uncuttable, Result, Detail, Waits, WaitsFor string
	Old                                                 uint32
	Peers                                               []string
	SinceTime, RecordTime                               time.Time
	Cycled                                              uint64
}

// Store is a keystore and truststore pair.
type Store struct {
	Name, Format, State, Reason, LeafSha256, ProvenSha256, KeystorePath, TruststorePath, Detail string
	Generation, Installed                                                                       uint64
	NotAfter, RenewAt                                                                           time.Time
	Ports                                                                                       []struct {
		Kind, Address string
		Port          int
	}
}

// Move is one change of a store.
type Move struct {
	Claim, Node, Store, Kind, State, Outcome, BeforeSha256, AfterSha256, Detail string
	Generation                                                                  uint64
	Seconds                                                                     float64
	OpenTime, CloseTime, ExpireTime                                             time.Time
	Proofs                                                                      []Proof
}

// Proof is what a neighbour saw on a port.
type Proof struct {
	Prober, Verdict, ServedSha256, Detail string
	Port                                  struct {
		Kind, Address string
		Port          uint32
	}
	Millis int64
}

// Certificate is an issued certificate.
type Certificate struct {
	Name, State, Serial, Subject, Issuer, Cluster, Node, Store, Template, Identity, Algorithm, Actor, PEM, Chain, RevokeReason string

	Archived, Withheld bool

	DNS, IPs, URIs, Policies                               []string
	TemplateVersion                                        uint32
	NotBefore, NotAfter, RenewTime, CreateTime, RevokeTime time.Time
}

// CertificateKey is a private key that a controller made.
type CertificateKey struct {
	Name, State, Certificate, Algorithm, Actor, TakenBy string
	CreateTime, ExpireTime, TakeTime                    time.Time
}

// Found is a certificate that an agent found.
type Found struct {
	Node, Path, Entry, Format, SHA256, Subject, Issuer, Algorithm, Mode, Owner, Known string
	NotAfter, SeenTime                                                                time.Time
	HasPrivateKey                                                                     bool
}

// Authority is a certificate authority.
type Authority struct {
	Name, State, DisplayName, Algorithm, KeyProtection, Signatures string
	CreateTime                                                     time.Time
	Issuers                                                        []Issuer
}

// Issuer is an issuer of an authority.
type Issuer struct {
	Name, State, Kind, Region, Subject, SHA256, Algorithm, PublicID string
	NotAfter, CreateTime                                            time.Time
	Shards                                                          int
	BaseURLs                                                        []string
	Keys                                                            []IssuerKey
}

// IssuerKey is a private key of an issuer.
type IssuerKey struct {
	Algorithm, Place string
	Shredded         bool
}

// Shredded reports whether the issuer's keys were destroyed.
func (i Issuer) Shredded() bool { return len(i.Keys) > 0 && i.Keys[0].Shredded }

// Shredded reports whether keys of the authority were destroyed, and none is left.
func (a Authority) Shredded() (shredded bool) {
	for _, i := range a.Issuers {
		if len(i.Keys) > 0 && !i.Shredded() {
			return false
		}
		shredded = shredded || i.Shredded()
	}
	return shredded
}

// WorstStore returns the worst state and the earliest expiry among the node's stores.
func (n Node) WorstStore() (state string, until time.Time) {
	order := map[string]int{"failed": 9, "contested": 8, "rolled-back": 7, "moving": 6, "foreign": 5, "absent": 4,
		"installed-unproven": 3, "proven": 1}
	for _, st := range n.Stores {
		if state == "" || order[st.State] > order[state] {
			state = st.State
		}
		if !st.NotAfter.IsZero() && (until.IsZero() || st.NotAfter.Before(until)) {
			until = st.NotAfter
		}
	}
	return state, until
}

// ActorName shortens an actor's SPIFFE ID for display.
func ActorName(actor string) string {
	if strings.HasPrefix(actor, "spiffe://") {
		parts := strings.SplitN(actor, "/", 5)
		return strings.Join(parts[3:], "/")
	}
	return actor
}
