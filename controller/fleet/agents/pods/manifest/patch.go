package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
)

const (
	// defaultStorePassword is no secret, as none in a manifest can be. The stores never leave the pod's volume.
	defaultStorePassword = "csm-pod-stores"
	// ManagementSecret holds the certificate of the management API and of its clients.
	ManagementSecret = "management-api"
)

// firstSecuredRelease is the first Cassandra with an audit log, and with the key optional for the internode port.
var firstSecuredRelease = release.Release{Major: 4}

// Patch is a merge patch for the resource of a manifest.
type Patch struct{ root *yaml.Node }

// YAML returns the patch for `kubectl patch --type merge`.
func (p Patch) YAML() ([]byte, error) { return encode(p.root) }

// Settings returns the patch that makes these changes. Of two changes of one key, the later holds.
func (m *Manifest) Settings(changes []nodeconfig.KeyChange) (Patch, error) {
	p := Patch{mapping()}
	options := itemsAt(m.resource, m.jvmOptions)

	for _, c := range m.withAuditDefaults(changes) {
		path, value := m.cassandraYAML+"."+c.Path(), text(m.storePassword())

		switch {
		case c.Section == nodeconfig.EnvFile:
			options = withOption(options, podconfig.JVMOptions[c.Key], c.To == "true")
			path, value = m.jvmOptions, list(options...)
		case !c.Password:
			parsed, err := parse(c.To)
			if err != nil {
				return p, fmt.Errorf("read the new value of %s: %w", c.Path(), err)
			}
			value = parsed
		}

		if err := m.checkDatacenters(path); err != nil {
			return p, err
		}
		set(p.root, path, value)
	}
	return p, nil
}

// withAuditDefaults puts a new audit log on the data volume. Beside Cassandra's other logs, it would end with each pod.
// A manifest without an audit log also gets CSM's categories and daily files, or that volume would take every query.
func (m *Manifest) withAuditDefaults(changes []nodeconfig.KeyChange) []nodeconfig.KeyChange {
	turnsOn := func(c nodeconfig.KeyChange) bool {
		return c.Section == nodeconfig.AuditSection && c.Key == "enabled" && c.To == "true"
	}
	if !slices.ContainsFunc(changes, turnsOn) {
		return changes
	}

	var defaults []nodeconfig.KeyChange
	if at(m.resource, m.cassandraYAML+"."+nodeconfig.AuditSection) == nil {
		defaults = newAuditLog()
	}
	defaults = append(defaults, nodeconfig.KeyChange{Section: nodeconfig.AuditSection, Key: "audit_logs_dir", To: auditFolder})

	return slices.Concat(changes, slices.DeleteFunc(defaults, m.hasOwnAuditOption))
}

// newAuditLog returns the keys with which securing turns on the audit log of a host.
func newAuditLog() []nodeconfig.KeyChange {
	off := nodeconfig.Settings{Access: nodeconfig.Access{Authorizer: nodeconfig.Permissions}}
	on := off
	on.Access.AuditLog = true

	return append(nodeconfig.Changes(off, on, nodeconfig.Paths{}), nodeconfig.DailyAuditFiles)
}

func withOption(options []*yaml.Node, option string, on bool) []*yaml.Node {
	options = slices.DeleteFunc(slices.Clone(options), func(n *yaml.Node) bool { return n.Value == option })
	if on {
		options = append(options, text(option))
	}
	return options
}

// storePassword prefers the password of the CQL port's keystore, with which the agent also writes that port's truststore.
func (m *Manifest) storePassword() string {
	of := func(section string) string {
		return textAt(m.resource, m.cassandraYAML+"."+section+".keystore_password")
	}
	return cmp.Or(of(nodeconfig.ClientSection), of(nodeconfig.InternodeSection), defaultStorePassword)
}

// checkDatacenters refuses a path for which a data centre of a K8ssandraCluster has its own value.
func (m *Manifest) checkDatacenters(path string) error {
	own := strings.TrimPrefix(path, "spec.cassandra.")
	for _, dc := range itemsAt(m.resource, "spec.cassandra.datacenters") {
		if at(dc, own) != nil {
			return errManifest("move that setting up to spec.cassandra",
				"the data centre %.63q sets %s, which would override the patch", textAt(dc, "metadata.name"), own)
		}
	}
	return nil
}

// Secured returns a copy for a new ring with all protections but these. A ring that runs without them would split.
func (m *Manifest) Secured(without ...string) (*Manifest, error) {
	if err := m.checkNew(); err != nil {
		return nil, err
	}

	settings, err := m.securedSettings(without)
	if err != nil {
		return nil, err
	}
	if m.GuardsManagementAPI() {
		return m.With(settings), nil
	}

	management, err := m.ManagementAPI()
	if err != nil {
		return nil, err
	}
	return m.With(settings).With(management), nil
}

// checkNew refuses a ring that Secured would split, or whose server would not start with its settings.
func (m *Manifest) checkNew() error {
	if m.exists {
		return errManifest("leave out --new, and see docs/guides/kubernetes.md#secure-a-running-ring; for a copy, remove metadata.uid and status",
			"the %s %.63q exists in Kubernetes, and all protections at once would split its ring", m.Kind, m.Name)
	}

	const remedy = "use Apache Cassandra 4.0 or later"
	if server := cmp.Or(textAt(m.resource, m.serverType), "cassandra"); server != "cassandra" {
		return errManifest(remedy, "CSM has no settings for the serverType %.20q", server)
	}
	if m.runsBefore(firstSecuredRelease) {
		return errManifest(remedy, "Cassandra before 4.0 does not start with the secured settings")
	}
	return nil
}

// runsBefore reports whether any data centre names a release before r.
func (m *Manifest) runsBefore(r release.Release) bool {
	return slices.ContainsFunc(m.Datacenters(), func(dc Datacenter) bool {
		version, known := release.Parse(dc.version)
		return known && version.Before(r)
	})
}

// securedSettings returns the patch with what securing gives a host.
func (m *Manifest) securedSettings(without []string) (Patch, error) {
	for _, o := range nodeconfig.Options {
		if o.IsClass && m.hasOwnClass(o.Key) {
			without = append(without, o.Protection)
		}
	}
	if m.runsBefore(podconfig.FirstHybridRelease) {
		without = append(without, nodeconfig.PostQuantum)
	}

	changes := nodeconfig.Changes(nodeconfig.Shipped(), nodeconfig.Secured(without...), nodeconfig.Paths{StoreFolder: storeFolder})
	changes = append(changes, nodeconfig.DailyAuditFiles)
	return m.Settings(slices.DeleteFunc(changes, m.hasOwnAuditOption))
}

// hasOwnClass reports whether the user has chosen an authenticator or an authorizer that checks anything.
func (m *Manifest) hasOwnClass(key string) bool {
	path := m.cassandraYAML + "." + key
	class := cmp.Or(textAt(m.resource, path+".class_name"), textAt(m.resource, path))
	return class != "" && !strings.Contains(class, "AllowAll")
}

func (m *Manifest) hasOwnAuditOption(c nodeconfig.KeyChange) bool {
	return c.Section == nodeconfig.AuditSection && c.Key != "enabled" && at(m.resource, m.cassandraYAML+"."+c.Path()) != nil
}

// GuardsManagementAPI reports whether the management API asks for client certificates.
func (m *Manifest) GuardsManagementAPI() bool {
	isOpen := func(dc *yaml.Node) bool { return at(dc, "managementApiAuth.manual") == nil }
	datacenters := itemsAt(m.resource, "spec.cassandra.datacenters")

	return at(m.resource, m.managementAPI+".manual") != nil || len(datacenters) > 0 && !slices.ContainsFunc(datacenters, isOpen)
}

// ManagementAPI returns the patch that puts the management API behind the CA of ManagementSecret.
func (m *Manifest) ManagementAPI() (Patch, error) {
	p := Patch{mapping()}
	set(p.root, m.managementAPI+".insecure", null())
	set(p.root, m.managementAPI+".manual.clientSecretName", text(ManagementSecret))
	set(p.root, m.managementAPI+".manual.serverSecretName", text(ManagementSecret))

	if at(m.resource, "spec.reaper") != nil {
		set(p.root, "spec.reaper.httpManagement.keystores.name", text(ManagementSecret))
	}
	return p, m.checkDatacenters(m.managementAPI)
}
