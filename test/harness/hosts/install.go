//go:build linux

package hosts

import (
	"bytes"
	"crypto/rand"
	"embed"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"

	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

//go:embed files
var files embed.FS

// JMXUser is the login of remote JMX.
const JMXUser = "reaper"

// A layout says where a host has Cassandra's files, and who runs it.
type layout struct {
	Home, Conf, Data, Logs string
	// Script starts Cassandra, and Tools is the folder of nodetool.
	Script, Tools string
	User          string
}

func (k Kind) layout() layout {
	home := "/opt/cassandra"
	if k.Versioned {
		home += "-" + k.Release.Version
	}

	l := layout{Home: home, Conf: home + "/conf", Data: home + "/data", Logs: home + "/logs", Script: home + "/bin/cassandra", Tools: home + "/bin"}
	if k.Packaged {
		l = layout{Home: "/usr/share/cassandra", Conf: "/etc/cassandra", Data: "/var/lib/cassandra", Logs: "/var/log/cassandra",
			Script: "/usr/sbin/cassandra", Tools: "/usr/bin"}
	}

	l.User = "cassandra"
	if k.AsRoot {
		l.User = "root"
	}
	return l
}

// JMXPasswordFile holds the login of remote JMX.
func (h *Host) JMXPasswordFile() string { return h.Conf + "/jmxremote.password" }

// templateData is what the templates in files can use.
type templateData struct {
	*Host
	// Java runs Cassandra, and ToolJava nodetool. Each has the options that its version needs.
	Java, JavaOptions, ToolJava string
	Seed, Listen, JMXPassword   string
	// Topology is cassandra-topology.properties.
	Topology string
}

func (c *Cluster) install(h *Host) error {
	data, err := c.templateData(h)
	if err != nil {
		return err
	}

	paths := map[string]string{"install.sh": "/root/install.sh", "cassandra": h.Script, "nodetool": h.Tools + "/nodetool"}
	for _, name := range []string{"cassandra.yaml", "cassandra-env.sh", "jvm-server.options", "logback.xml"} {
		paths[name] = h.Conf + "/" + name
	}
	for name, path := range paths {
		if err := h.render(name, path, data); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}

	if err := h.write("/etc/hosts", []byte(c.hostsFile(h.Number))); err != nil {
		return err
	}
	if err := c.addExtras(h); err != nil {
		return err
	}

	_, err = h.Run(c.t.Context(), "/root/install.sh")
	return err
}

func (c *Cluster) templateData(h *Host) (templateData, error) {
	options, err := os.ReadFile(c.dist.Arguments())
	if err != nil {
		return templateData{}, err
	}

	first := &Host{Kind: c.Kind, Number: 1, addressNumber: 1}
	data := templateData{Host: h, ToolJava: c.dist.Java, JMXPassword: rand.Text(),
		Java:        strings.Replace(c.dist.Runtime(), filepath.Dir(c.dist.Dir), "/mnt", 1),
		JavaOptions: strings.ReplaceAll(string(options), "-Djava.net.preferIPv4Stack=true\n", ""),
		Seed:        netip.AddrPortFrom(first.Address(), uint16(c.Ports.Internode)).String(),
		Listen:      h.Addresses()[0].String(),
	}

	for i, datacenter := range c.Datacenters {
		peer := &Host{Kind: c.Kind, addressNumber: i + 1}
		data.Topology += fmt.Sprintf("%s=%s:%s\n", peer.Address(), datacenter, c.RackOf(i+1))
	}

	if c.usesNames() {
		data.Seed = first.FullName()
	}
	if c.Addressing == Named || c.Addressing == DualStack {
		data.Listen = h.FullName()
	}
	return data, nil
}

func (h *Host) render(name, path string, data templateData) error {
	t, err := template.New(name+".tmpl").Funcs(template.FuncMap{"comments": comments}).ParseFS(files, "files/"+name+".tmpl")
	if err != nil {
		return err
	}

	var text bytes.Buffer
	if err := t.Execute(&text, data); err != nil {
		return err
	}
	return h.write(path, text.Bytes())
}

// comments stands for the many settings that Apache's file explains and leaves commented out.
func comments(settings int) string {
	const paragraph = `
# Setting %[1]d is not in use. A value here: "quoted", 'also quoted', {in: braces} or 100%% — all of it stays a comment.
#
#   - an indented item, with a blank at its end 
#   - authenticator: is a word here, and no key
#
# Min unit: KiB
# unused_setting_%[1]d: 128KiB
`
	var text strings.Builder
	for n := range settings {
		fmt.Fprintf(&text, paragraph, n)
	}
	return text.String()
}

// addExtras installs what does not come with Cassandra.
func (c *Cluster) addExtras(h *Host) error {
	if c.Jolokia {
		if err := h.Copy(c.jolokia, "/opt/jolokia/jolokia.jar"); err != nil {
			return err
		}
	}

	if c.HasTLS() {
		return c.writeCompanyStores(h)
	}
	return nil
}

func fetchJolokia(t *testing.T) (jar string) {
	folder := thirdparty.Folder(t, "jolokia-2.1.2", func(dir string) {
		_, maven := thirdparty.Java(t)
		thirdparty.Run(t, dir, maven, "-B", "-q", "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
			"-Dartifact=org.jolokia:jolokia-agent-jvm:2.1.2:jar:javaagent", "-DoutputDirectory=.")
	})
	return filepath.Join(folder, "jolokia-agent-jvm-2.1.2-javaagent.jar")
}
