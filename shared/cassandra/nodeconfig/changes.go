package nodeconfig

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The TLS sections of cassandra.yaml.
const (
	InternodeSection = "server_encryption_options"
	ClientSection    = "client_encryption_options"
)

// KeyChange is the change of one key of cassandra.yaml.
type KeyChange struct {
	Section string `json:"section,omitempty" doc:"absent for a key at the top level"`
	Key     string `json:"key"`
	From    string `json:"from,omitempty" doc:"the value in force; absent if the key is not set or not in use"`
	To      string `json:"to,omitempty" doc:"the new value as YAML; absent if the key is removed or is a password"`
	// Password marks a store password. It never leaves the node.
	Password bool `json:"password,omitempty" doc:"the value is a store password, which stays on the node"`
}

// String describes the change in one line.
func (c KeyChange) String() string {
	key, to := c.Path(), cmp.Or(c.To, "(remove the line)")
	if c.Password {
		to = "(the store password)"
	}
	if c.From != "" {
		to = c.From + " -> " + to
	}
	return key + ": " + to
}

// Paths are the files that a node chooses for itself.
type Paths struct {
	// StoreFolder takes the stores of a section that has none.
	StoreFolder string
	// ClientTruststore is the file that the client section must name before it asks for certificates, or empty.
	ClientTruststore string
	// Keystore and Truststore are the ordinary files of the internode section, after which its peer stores are named.
	Keystore, Truststore string
}

// Check refuses a change to a value that no migration writes. Settings come over the network, and end up in cassandra.yaml.
func Check(from, to Settings) error {
	if isWritable(from, to) {
		return nil
	}
	return fault.New(fault.Invalid, "bad-settings", "a migration does not write the settings %.300q", to.Proto().String()).
		Do("give all nodes the same authenticator; controllers and agents must be of compatible releases")
}

func isWritable(from, to Settings) bool {
	for _, o := range Options {
		if !o.mayChange(&from, &to) {
			return false
		}
	}
	if to.Access.Known() && !from.Access.Known() {
		return false
	}

	for _, value := range []string{to.Internode.ClientAuth, to.Client.ClientAuth} {
		if !slices.Contains([]string{"true", "false", "optional"}, value) {
			return false
		}
	}
	return slices.Contains([]string{"none", "dc", "rack", "all"}, to.Internode.Mode) && to.Internode.Peers <= OnlyPeerCA
}

// Changes lists the keys that take cassandra.yaml from one set of settings to another. It never removes a store, so the
// way forward stays open after the way back.
func Changes(from, to Settings, paths Paths) []KeyChange {
	a, b := from.Internode, to.Internode
	node, client := section{name: InternodeSection}, section{name: ClientSection}
	node.set("internode_encryption", a.Mode, b.Mode)
	// The default of optional depends on the other keys, so it is written out whenever they change.
	if a.Mode != b.Mode || a.optional() != b.optional() {
		node.write("optional", a.optional(), b.optional())
	}
	node.set("require_client_auth", a.ClientAuth, b.ClientAuth)
	node.set("require_endpoint_verification", strconv.FormatBool(a.VerifyEndpoints), strconv.FormatBool(b.VerifyEndpoints))
	node.movePeerStores(a, b, paths)

	c, d := from.Client, to.Client
	client.set("enabled", strconv.FormatBool(c.Enabled), strconv.FormatBool(d.Enabled))
	if c.Enabled != d.Enabled || c.Optional != d.Optional {
		client.write("optional", strconv.FormatBool(c.Optional), strconv.FormatBool(d.Optional))
	}
	client.set("require_client_auth", c.ClientAuth, d.ClientAuth)

	switch newNode, newClient := !a.AcceptsTLS() && b.AcceptsTLS(), !c.AcceptsTLS() && d.AcceptsTLS(); {
	case newNode && newClient:
		node.addStores(paths.StoreFolder, b.Peers.File("node"))
		client.addStores(paths.StoreFolder, "node")
	case newNode:
		node.addStores(paths.StoreFolder, b.Peers.File("internode"))
	case newClient:
		client.addStores(paths.StoreFolder, "client")
	}
	if c.ClientAuth == "false" && d.ClientAuth != "false" && paths.ClientTruststore != "" {
		client.addFile("truststore", paths.ClientTruststore)
	}

	var top section
	for _, o := range Options {
		if o.differs(&from, &to) {
			top.write(o.Key, *o.field(&from), o.yaml(&to))
		}
	}
	return slices.Concat(node.changes, client.changes, top.changes, from.Access.changesTo(to.Access),
		from.JVM.changesTo(to.JVM, paths.StoreFolder))
}

func (i Internode) optional() string {
	if i.OptionalUnset {
		return ""
	}
	return strconv.FormatBool(i.Optional)
}

// section collects the changes of one section.
type section struct {
	name    string
	changes []KeyChange
}

func (s *section) set(key, from, to string) {
	if from != to {
		s.write(key, from, to)
	}
}

func (s *section) write(key, from, to string) {
	if from == to {
		from = ""
	}
	s.changes = append(s.changes, KeyChange{Section: s.name, Key: key, From: from, To: to})
}

func (s *section) addStores(folder, store string) {
	s.write("store_type", "", "PKCS12")
	for _, key := range []string{"keystore", "truststore"} {
		s.addFile(key, path.Join(folder, store+"-"+key+".p12"))
	}
}

func (s *section) addFile(key, file string) {
	s.write(key, "", Quote(file))
	s.changes = append(s.changes, KeyChange{Section: s.name, Key: key + "_password", Password: true})
}

var plainPath = regexp.MustCompile(`^/[A-Za-z0-9_./-]*$`)

// Quote returns text as a YAML string. It leaves an ordinary path unquoted.
func Quote(text string) string {
	if plainPath.MatchString(text) {
		return text
	}
	return strconv.Quote(text) // YAML's double-quoted style knows each escape that Go writes
}
