package survey

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

const (
	medusaFile = "etc/medusa/medusa.ini"
	// maxMedusaFile, in bytes, is many times the size of Medusa's example.
	maxMedusaFile = 1 << 20
)

// HasMedusa reports whether Medusa is installed below root. path is a list of folders, as in PATH.
func HasMedusa(root, path string) bool {
	if _, err := os.Stat(filepath.Join(root, "etc/medusa")); err == nil {
		// The folder may be closed to the agent's user.
		if _, err := os.Stat(filepath.Join(root, medusaFile)); !errors.Is(err, fs.ErrNotExist) {
			return true
		}
	}

	for _, folder := range append(filepath.SplitList(path), "/usr/local/bin", "/usr/bin") {
		if info, err := os.Stat(filepath.Join(root, folder, "medusa")); err == nil && info.Mode().IsRegular() {
			return true
		}
	}
	return false
}

// ReadMedusa says how Medusa reaches Cassandra, or returns nil if it is not installed. No value of medusa.ini leaves this function,
// because the file holds passwords.
func ReadMedusa(root, path string) *agentv1.MedusaFacts {
	if !HasMedusa(root, path) {
		return nil
	}

	options, err := readCassandraSection(filepath.Join(root, medusaFile))
	if err != nil {
		return &agentv1.MedusaFacts{}
	}

	// These are the lines that a bundle's `run.sh --edit` writes. The folder may be closed to the agent's user.
	folder, jmxFile := options["cql_k8s_secrets_path"], options["nodetool_password_file_path"]
	_, err = os.Stat(filepath.Join(root, folder, "cert"))
	hasBundle := options["usercert"] == filepath.Join(folder, "cert") && !errors.Is(err, fs.ErrNotExist)

	// JMX accepts only the logins of CSM, so one that the file had before does not count.
	hasBundleLogin := hasBundle && jmxFile == filepath.Join(folder, "jmxremote.password")

	return &agentv1.MedusaFacts{IsRead: true, HasBundle: hasBundle, HasTls: options["certfile"] != "",
		HasJmxLogin:     hasBundleLogin || filepath.Base(jmxFile) == tlschange.JMXLoginFile,
		UsesDefaultRole: folder == "" && options["cql_username"] == tlschange.DefaultRole}
}

// readCassandraSection returns the options of [cassandra] as Python's configparser reads them, without continued lines.
func readCassandraSection(file string) (map[string]string, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxMedusaFile { // a pipe would block the agent
		return nil, fs.ErrInvalid
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	options, section := map[string]string{}, ""
	for line := range strings.Lines(string(data)) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			section, _, _ = strings.Cut(line[1:], "]")
		} else if at := strings.IndexAny(line, "=:"); at > 0 && section == "cassandra" { // a comment gets a key that starts with ; or #
			options[strings.ToLower(strings.TrimSpace(line[:at]))] = strings.TrimSpace(line[at+1:])
		}
	}
	return options, nil
}
