package rights

import "time"

// The ports through which a client gets in.
const (
	CQL       = "cql"
	Internode = "internode"
	JMX       = "jmx"
	// OtherPort is any further port of a node, such as Jolokia's.
	OtherPort = "other"
)

// The kinds of holders.
const (
	Person      = "person"
	Application = "application"
	Node        = "node"
	// Nodes are all members of the ring, and their agents.
	Nodes = "nodes"
	CSM   = "csm"
	// PasswordsFile is each reader of the file that securing has written.
	PasswordsFile = "passwords-file"
	// Hosts are the users and programs on the nodes' hosts.
	Hosts = "hosts"
	// Certificates are the holders of any certificate that the port trusts.
	Certificates = "certificates"
	Anyone       = "anyone"
	// UnknownHolder has a role that CSM cannot tie to anyone.
	UnknownHolder = "unknown"
)

// AccessHolder has a credential.
type AccessHolder struct {
	Kind   string `json:"kind" enum:"person,application,node,nodes,csm,passwords-file,hosts,certificates,anyone,unknown"`
	Name   string `json:"name,omitempty" example:"orders" doc:"a person's subject, or the ID of an application or a node"`
	Bundle string `json:"bundle,omitempty" doc:"ID of the bundle that has the login"`
	Owner  string `json:"owner,omitempty" example:"user:alice" doc:"the subject that answers for it"`
}

// Login is what CSM knows of a role besides its row.
type Login struct {
	Holder AccessHolder
	// HasEnded means that CSM was told to end the role.
	HasEnded bool
	// HasJMX means that it can also log in to JMX.
	HasJMX bool
	// Sessions counts its open connections. OldSessions counts those that an earlier password opened.
	Sessions, OldSessions int
	LastLogin             time.Time
}

// Opening is a way in that needs no role, and gives everything.
type Opening struct {
	Port     string
	Holder   AccessHolder
	HasEnded bool
}

// Cluster is all that decides who can get in.
type Cluster struct {
	Roles
	// Identities gives the sorted certificate identities of each role.
	Identities map[string][]string
	Views      []View
	// Resources holds the names of the keyspaces, tables, views and functions. It is nil if they are unknown.
	Resources map[string]bool
	// TakesPasswords is set if clients log in only by password. A role without one then cannot log in.
	TakesPasswords bool
	Logins         map[string]Login
	Openings       []Opening
	// Unknown lists what could not be read.
	Unknown  []AccessGap
	ReadTime time.Time
}

// MayHave is false for a keyspace, table or role that the ring is known to lack.
func (c Cluster) MayHave(resource string) bool {
	switch root, name, item := split(resource); {
	case c.Resources == nil, name == "", root == AllMBeans:
		return true
	case root == AllRoles:
		_, exists := c.ByName[name]
		return exists
	case root == AllFunctions, item == "*":
		return c.Resources[AllKeyspaces+"/"+name]
	}
	return c.Resources[resource]
}

// The things that can be unknown.
const (
	UnknownRoles    = "roles"
	UnknownSessions = "sessions"
	UnknownPorts    = "ports"
)

// AccessGap is something that CSM could not read, so that an answer may lack entries.
type AccessGap struct {
	What   string `json:"what" enum:"roles,sessions,ports"`
	Detail string `json:"detail" example:"10.0.0.7:9042 does not answer"`
}
