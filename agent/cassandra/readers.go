package cassandra

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
)

// Properties of the JVM's default TLS context, which JMX uses.
const (
	keyStoreProperty   = "javax.net.ssl.keyStore"
	trustStoreProperty = "javax.net.ssl.trustStore"
)

// maxReaders bounds the findings about other readers of the stores.
const maxReaders = 8

// readers finds what else loads the node's stores. A reload reaches only the two TLS sections of cassandra.yaml.
func (r *reader) readers(top *snakeyaml.Mapping) {
	r.jmxStores(top, r.args)
	before := len(r.inst.Findings)
	report := func(s *Store, who, program string) {
		if s != nil && len(r.inst.Findings)-before < maxReaders {
			r.add(Finding{Code: "store-read-at-start", Severity: Warning, Store: s.Name,
				Message: who + " also uses store " + s.Name + ", and a reload of Cassandra does not reach it",
				Remedy:  "give it files of its own, or restart " + program + " after each renewal and each change of the CA"})
		}
	}
	r.otherSections(top, report)
	for _, arg := range r.args {
		name, value, _ := strings.Cut(arg, "=")
		ofJMX := r.inst.JMX.TLS && (name == "-D"+keyStoreProperty || name == "-D"+trustStoreProperty)
		if strings.HasPrefix(name, "-") && !ofJMX {
			report(r.storeInOption(name, value), "the JVM option "+name, "Cassandra")
		}
	}
	r.otherProcesses(report)
}

// jmxStores notes which of the node's files JMX over TLS uses. Package readiness judges them.
func (r *reader) jmxStores(top *snakeyaml.Mapping, args []string) {
	j := &r.inst.JMX
	if !j.TLS || j.Port == 0 {
		return
	}
	keystore, truststore := lastValue(args, "-D"+keyStoreProperty), lastValue(args, "-D"+trustStoreProperty)
	if file := lastValue(args, "-D"+jvm+"ssl.config.file"); j.agent && file != "" {
		data, _ := readBounded(r.absolute(file))
		lines := strings.Split(string(data), "\n")
		keystore, truststore = lastValue(lines, keyStoreProperty), lastValue(lines, trustStoreProperty)
	}
	if m := snakeyaml.AsMapping(snakeyaml.AsMapping(top.Get("jmx_server_options")).Get("jmx_encryption_options")); m != nil && !j.agent {
		keystore, truststore = m.Text("keystore", ""), m.Text("truststore", "")
	}
	if s := r.storeWith(keystore); s != nil {
		j.keystoreOf = s.Name
	}
	if s := r.storeWith(truststore); s != nil && j.ClientAuth {
		j.truststoreOf, j.truststoreChanged = s.Name, r.changedSinceStart(r.absolute(truststore))
	}
}

// otherSections looks at the rest of cassandra.yaml, such as the parameters of an authenticator.
func (r *reader) otherSections(top *snakeyaml.Mapping, report func(s *Store, who, program string)) {
	for _, key := range top.Keys {
		if key == "server_encryption_options" || key == "client_encryption_options" || key == "jmx_server_options" {
			continue
		}
		if on, _ := snakeyaml.AsMapping(top.Get(key)).Boolean("enabled", true); !on {
			continue
		}
		s := r.storeBelow(top.Get(key))
		if s != nil && key == "transparent_data_encryption_options" {
			r.block(s, "store-holds-data-keys", top.LineOf(key),
				key+" keeps its keys in a file of store "+s.Name+", and a new certificate would replace that file",
				"copy the file, name the copy in "+key+", and restart Cassandra")
			continue
		}
		report(s, key+" in cassandra.yaml", "Cassandra")
	}
}

// otherProcesses looks at the options of the other programs on this host. It compares text only: their paths may hang.
func (r *reader) otherProcesses(report func(s *Store, who, program string)) {
	for _, p := range r.processes {
		args := p.Args
		// nodetool and the agent's own JMX client start again for each call.
		if p.NamesCassandra() || slices.Contains(args, "org.apache.cassandra.tools.NodeTool") ||
			slices.Contains(args, "Client") {
			continue
		}
		for _, arg := range args {
			name, value, _ := strings.Cut(arg, "=")
			for _, s := range r.inst.Stores {
				if strings.HasPrefix(name, "-") && value != "" && (value == s.KeystorePath || value == s.TruststorePath) {
					report(s, "the program "+filepath.Base(args[0])+" (option "+name+")", "that program")
				}
			}
		}
	}
}

// storeInOption finds a store in the value of a JVM option, or in the configuration file of a Java agent such as Jolokia or
// the Prometheus exporter.
func (r *reader) storeInOption(name, value string) *Store {
	for _, word := range words(value) {
		if s := r.storeWith(word); s != nil {
			return s
		}
		isConfig := slices.Contains([]string{".yaml", ".yml", ".properties"}, filepath.Ext(word))
		if !isConfig || !strings.HasPrefix(name, "-javaagent:") {
			continue
		}
		data, _ := readBounded(r.absolute(word))
		if s := r.storeInOption("", string(data)); s != nil {
			return s
		}
	}
	return nil
}

func words(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune("=,;:\"' \t\r\n", c) })
}

// storeBelow finds a store among the values below a node. It does not follow aliases to collections, which may be cyclic.
func (r *reader) storeBelow(n *yaml.Node) *Store {
	if n == nil {
		return nil
	}
	if v := snakeyaml.Deref(n); v != nil && v.Kind == yaml.ScalarNode {
		return r.storeWith(v.Value)
	}
	for _, c := range n.Content {
		if s := r.storeBelow(c); s != nil {
			return s
		}
	}
	return nil
}

// storeWith returns the store that has this file, or nil.
func (r *reader) storeWith(path string) *Store {
	path = r.absolute(path)
	for _, s := range r.inst.Stores {
		for _, file := range []string{s.KeystorePath, s.TruststorePath} {
			// Compare extensions first, to avoid touching data folders, which may be on a failed disk.
			if filepath.Ext(path) == filepath.Ext(file) && paths.SameFile(path, file) {
				return s
			}
		}
	}
	return nil
}

// lastValue returns the value of the last key=value among the lines.
func lastValue(lines []string, key string) (value string) {
	for _, line := range lines {
		if k, v, _ := strings.Cut(line, "="); strings.TrimSpace(k) == key {
			value = strings.TrimSpace(v)
		}
	}
	return value
}

// changedSinceStart reports whether a file was written after Cassandra started. It is false when that is not known.
func (r *reader) changedSinceStart(path string) bool {
	const jvmStart = time.Second // a JVM reads no store sooner
	file, err := os.Stat(path)
	started := r.inst.Process.Started
	return err == nil && !started.IsZero() && file.ModTime().After(started.Add(jvmStart))
}
