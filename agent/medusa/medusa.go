// Package medusa reads and edits the configuration of Medusa, the backup tool, and keeps the files that it names.
//
// An edit can be undone from the file alone: the agent's lines are one marked block, and the lines that they replace stay as
// comments. No value of medusa.ini leaves this package, because the file holds passwords.
package medusa

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/trustedfile"
)

const (
	// DefaultConfig is the file that Medusa reads without --config-file.
	DefaultConfig = "/etc/medusa/medusa.ini"
	// maxConfig, in bytes, is many times the size of Medusa's example.
	maxConfig = 1 << 20
)

// IsInstalled reports whether Medusa's file or its program exists. path is a list of folders, as in PATH.
func IsInstalled(config, path string) bool {
	if _, err := os.Stat(filepath.Dir(config)); err == nil {
		// The folder may be closed to the agent's user.
		if _, err := os.Stat(config); !errors.Is(err, fs.ErrNotExist) {
			return true
		}
	}

	for _, folder := range append(filepath.SplitList(path), "/usr/local/bin", "/usr/bin") {
		if info, err := os.Stat(filepath.Join(folder, "medusa")); err == nil && info.Mode().IsRegular() {
			return true
		}
	}
	return false
}

// Config is one reading of medusa.ini.
type Config struct {
	// Lines are those that the agent has written.
	Lines Lines
	// HasOwnLogin and HasOwnJMXLogin describe the file without those lines. The role cassandra does not count, because CSM retires it.
	HasOwnLogin, HasOwnJMXLogin bool
	// Obstacle says why the agent must leave the file alone, or is empty.
	Obstacle string

	options map[string]string
}

// Read reads medusa.ini. storeFolder is the node's folder for new stores.
func Read(path, storeFolder string) (Config, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Config{}, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxConfig { // a pipe would block the agent
		return Config{}, fs.ErrInvalid
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return Config{}, err
	}

	text := string(data)
	own := optionsOf(withoutEdit(text))
	c := Config{options: optionsOf(text), Obstacle: whyNotEditable(text, storeFolder)}
	c.Lines = linesIn(c.options, text, storeFolder)
	c.HasOwnLogin = own[keyLogin] != "" || own["cql_username"] != "" && own["cql_username"] != nodeconfig.DefaultRole
	c.HasOwnJMXLogin = own[keyJMXUser] != "" || own[keyJMXSecrets] != ""

	if c.Obstacle == "" && !trustedfile.HasTrustedOwner(info) {
		c.Obstacle = "medusa.ini belongs to a user who could not read the agent's files"
	}
	return c, nil
}

// Facts says how Medusa reaches Cassandra.
func (c Config) Facts() *agentv1.MedusaFacts {
	// These are the lines that a bundle's `run.sh --edit` writes. The folder may be closed to the agent's user.
	folder, jmxFile := c.options[keyLogin], c.options[keyJMXFile]
	_, err := os.Stat(c.options[keyCert])
	namesBundle := c.Lines.TLS || c.options[keyCert] == filepath.Join(folder, certFile)
	hasBundle := namesBundle && !errors.Is(err, fs.ErrNotExist)

	// JMX accepts only the logins of CSM, so one that the file had before does not count.
	hasBundleLogin := hasBundle && jmxFile == filepath.Join(folder, "jmxremote.password")

	return &agentv1.MedusaFacts{IsRead: true, HasBundle: hasBundle, HasTls: c.options[keyAnchors] != "", UsesAgentFiles: c.Lines.TLS,
		HasJmxLogin:     hasBundleLogin || filepath.Base(jmxFile) == nodeconfig.JMXLoginFile,
		UsesDefaultRole: folder == "" && c.options["cql_username"] == nodeconfig.DefaultRole}
}
