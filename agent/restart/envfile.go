package restart

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

func (s Site) envFile() string { return filepath.Join(filepath.Dir(s.Config), tlschange.EnvFile) }

// editEnv adds or removes CSM's own lines in cassandra-env.sh. They are constants, so a request cannot put a command there.
func (s Site) editEnv(want tlschange.JVM) error {
	if want.IsIn(s.envScript()) {
		return nil
	}

	path, err := resolve(s.envFile())
	if errors.Is(err, fs.ErrNotExist) {
		return unwritable(err, s.envFile())
	}
	if err != nil {
		return err
	}
	script, err := readFile(path)
	if err != nil {
		return err
	}
	return unwritable(rewrite(path, []byte(want.Script(string(script)))), path)
}

// envScript returns the content of cassandra-env.sh, or "" if it is unreadable.
func (s Site) envScript() string {
	path, _ := filepath.EvalSymlinks(s.envFile())
	script, _ := readFile(path)
	return string(script)
}
