package setup

import (
	"net"
	"regexp"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Request holds the flags of `csm-agent join`.
type Request struct {
	// Path is the absolute path of agent.yaml.
	Path         string
	Controllers  []string
	Pin, Cluster string
	// Node is the short name that the command was printed for; it may be empty.
	Node string
	// Method is token or possession.
	Method, Token string
	// Mode is empty if the operator gave none: observe for a first join, else unchanged.
	Mode string
	// Allow is the argument of Host.Allow. If it is empty, agent.yaml keeps what it allows.
	Allow []string
	// Rejoin replaces an identity that the agent already has.
	Rejoin bool
	// User and WorkDir override what the running Cassandra shows.
	User, WorkDir string
	Search        cassandra.Search

	// fromFile is set if the command names no system, so agent.yaml says where and how to join.
	fromFile bool
	// joined is set if the agent has an identity, so that repeating the command needs no token.
	joined bool
}

// namesNoSystem is true for a command like `csm-agent join --start`.
func (r Request) namesNoSystem() bool {
	return len(r.Controllers) == 0 && r.Pin == "" && r.Cluster == "" && r.Token == "" && !r.Rejoin
}

var tokenShape = regexp.MustCompile(`^csmt_[A-Za-z0-9_-]{43}$`)

// check finds a command that was mistyped or cut off, before anything is written.
func (r Request) check() error {
	bad := func(format string, args ...any) error {
		return fault.New(fault.Invalid, "usage", format, args...).
			Do("copy the whole command that `csm cluster join-command` or `csm-controller dev` printed")
	}
	if r.Mode != "" {
		if err := checkMode(r.Mode); err != nil {
			return err
		}
	}
	if r.fromFile {
		return nil
	}
	if len(r.Controllers) == 0 || r.Pin == "" || r.Cluster == "" {
		return bad("--controllers, --pin and --cluster are needed to write agent.yaml")
	}
	for _, address := range r.Controllers {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
			return bad("--controllers: %.100q is not host:port", address)
		}
	}
	if _, err := identity.ParsePin(r.Pin); err != nil {
		return bad("--pin: %s", fault.From(err).Message)
	}
	switch {
	case r.Node != "" && resource.CheckID("node", r.Node) != nil:
		return bad("--node: %.80q is not the short name of a node", r.Node)
	case r.Method != "token" && r.Method != "possession":
		return bad("--method: %.40q is neither token nor possession", r.Method)
	case r.Method == "possession" && r.Token != "":
		return bad("--method possession takes no token")
	case r.joined && r.Token == "" && !r.Rejoin:
	case r.Method == "token" && !tokenShape.MatchString(r.Token):
		return bad("--token is missing or incomplete: a join token starts with csmt_ and has 48 characters")
	}
	return nil
}
