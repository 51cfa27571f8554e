package adoptcli

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/shared/readiness"
)

// ring is what the controllers report of one cluster. Every decision of the package is a function of it.
type ring struct {
	Cluster cluster
	Nodes   []node
	Report  report
	// Rotation is the one that has not ended, or the zero value.
	Rotation rotation
	// Plan is that of a rotation to the cluster's own CA. It is read only while no rotation runs.
	Plan rotationPlan
}

type report struct{ Nodes []nodeReport }

// nodeReport is the part of a node's readiness report that adopt uses.
type nodeReport struct {
	Node         string
	Findings     []readiness.Concern
	Unseen       []readiness.Unseen
	MissingNames *readiness.HostNames
}

type cluster struct {
	Name, UID, State, Authority, TrustDomain string
	OnboardTime                              time.Time
}

type node struct {
	Name, State, Why string
	Incarnation      uint64
	Names            readiness.HostNames
	Agent            struct {
		Mode              string
		Connected, Pushed bool
	}
	Instance struct {
		Datacenter, Rack                            string
		ListenAddress, BroadcastAddress, RPCAddress string
		Running                                     bool
	}
	Stores []store
	Claim  *view.Move
	// Obstacle is set when only an operator can end the node's state.
	Obstacle *reason
}

type store struct {
	State, WantedSha256, LeafSha256, KeystorePath string
	Generation, Installed                         uint64
	Unproved                                      bool
}

type rotation struct {
	Name, Kind, Phase string
	EndTime           time.Time
}

type rotationPlan struct {
	Kind, Hash      string
	Members         []member
	Clients         []struct{ Detail string }
	Holds, Blockers []reason
}

// member is a Cassandra in the ring. Node is empty if it has no agent.
type member struct {
	Name, Node string
	Up         bool
	Unprovable []string
}

// reason is something that stops or delays the adoption, or that the operator should know.
type reason struct {
	Code    string `json:"code"`
	Node    string `json:"node,omitempty"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// takeover reports whether a node serves a certificate of another CA.
func (r ring) takeover() bool { return r.Plan.Kind == "takeover" }

// foreign reports whether the store holds a certificate that CSM did not ask for.
func (s store) foreign() bool { return s.LeafSha256 != "" && s.WantedSha256 == "" }

func (s store) absent() bool { return s.State == "absent" }

func (n node) has(is func(store) bool) bool { return slices.ContainsFunc(n.Stores, is) }

func readRing(ctx context.Context, s *cli.Session, name string) (r ring, err error) {
	if r.Cluster, _, err = cli.ReadIn[cluster](ctx, s, name, nil); err != nil {
		return r, err
	}
	if r.Nodes, err = readNodes(s, name); err != nil {
		return r, err
	}
	if r.Report, _, err = cli.ReadIn[report](ctx, s, name+":checkReadiness", nil); err != nil {
		return r, err
	}
	rotations, _, _, err := cli.List[rotation](s, r.Cluster.TrustDomain+"/rotations", nil, 0)
	if err != nil {
		return r, err
	}
	if i := slices.IndexFunc(rotations, func(x rotation) bool { return x.EndTime.IsZero() }); i >= 0 {
		r.Rotation = rotations[i]
		return r, nil
	}
	// Not s.Post: the question changes nothing, so --dry-run must not turn it into a check.
	answer, err := s.Client.Do(ctx, cli.Call{Method: http.MethodPost, Path: "/v1/" + r.Cluster.TrustDomain + "/rotations:plan",
		Body: map[string]any{"authority": r.Cluster.Authority}})
	if err == nil {
		err = cli.Decode(answer.Body, &r.Plan)
	}
	return r, err
}

func readNodes(s *cli.Session, cluster string) ([]node, error) {
	nodes, _, _, err := cli.List[node](s, cluster+"/nodes", nil, 0)
	return nodes, err
}
