package bundlefile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// cqlshVerifier makes cqlsh verify its server. README.md says how cqlsh comes to load it.
const cqlshVerifier = "python/sitecustomize.py"

// verifierSection ends each cqlshrc.
const verifierSection = `[auth_provider]
# Makes cqlsh verify the server, which validate does not with cassandra-driver 3.29 or later.
module = pydoc
classname = importfile
path = ./` + cqlshVerifier + "\n"

var cqlshPath = regexp.MustCompile(`(?m)^(certfile|usercert|userkey|credentials|path) = `)

// Cqlsh is what a run of cqlsh needs to use a bundle from any folder.
type Cqlsh struct {
	// Config is the value for --cqlshrc.
	Config string
	// PythonPath is the value for the variable PYTHONPATH.
	PythonPath string
}

// WriteForCqlsh writes the files that cqlsh needs into dir. cqlsh then verifies its server, whatever made the archive.
func WriteForCqlsh(archive []byte, dir string) (Cqlsh, error) {
	if strings.ContainsRune(dir, os.PathListSeparator) {
		return Cqlsh{}, fmt.Errorf("the path %s has a %q, which PYTHONPATH cannot hold; set TMPDIR", dir, os.PathListSeparator)
	}

	files, _, err := Unpack(archive)
	if err != nil {
		return Cqlsh{}, err
	}
	if files[cqlshVerifier], err = settingsFolder.ReadFile("settings/" + cqlshVerifier); err != nil {
		return Cqlsh{}, err
	}

	config, _, _ := strings.Cut(string(files["cqlshrc"]), "[auth_provider]")
	files["cqlshrc"] = []byte(cqlshPath.ReplaceAllStringFunc(config+verifierSection, func(key string) string {
		return key + dir + string(filepath.Separator)
	}))

	verifierDir := filepath.Dir(filepath.Join(dir, cqlshVerifier))
	if err := os.Mkdir(verifierDir, 0o700); err != nil {
		return Cqlsh{}, err
	}
	for _, name := range []string{"cqlshrc", "credentials", "ca.crt", "cert", "key", cqlshVerifier} {
		if err := os.WriteFile(filepath.Join(dir, name), files[name], 0o600); err != nil {
			return Cqlsh{}, err
		}
	}

	pythonPath := append([]string{verifierDir}, filepath.SplitList(os.Getenv("PYTHONPATH"))...)
	return Cqlsh{Config: filepath.Join(dir, "cqlshrc"), PythonPath: strings.Join(pythonPath, string(os.PathListSeparator))}, nil
}
