package rudehsm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// Token is a fresh SoftHSM token in a temporary folder, and the rules by which it misbehaves.
type Token struct {
	Label, PIN string
	// Dir holds the configuration of SoftHSM, the objects of the token and the rules file.
	Dir string
	// Env are the variables (NAME=value) that a process needs to use the token through the module of Build.
	Env   []string
	Rules *Rules
}

// NewToken creates a token without rules, in a folder of the test.
func NewToken(t testing.TB, label, pin string) *Token {
	t.Helper()
	token, err := Create(t.TempDir(), label, pin)
	if err != nil {
		t.Fatal(err)
	}
	token.Rules.t = t
	return token
}

// Create creates a token without rules in an empty folder.
func Create(dir, label, pin string) (*Token, error) {
	config, rules := filepath.Join(dir, "softhsm2.conf"), filepath.Join(dir, "rules")
	objects := filepath.Join(dir, "tokens")
	if err := os.Mkdir(objects, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(config, fmt.Appendf(nil, "directories.tokendir = %s\nlog.level = ERROR\n", objects), 0o600); err != nil {
		return nil, err
	}
	if _, err := exec.LookPath("softhsm2-util"); err != nil {
		return nil, fmt.Errorf("softhsm2-util is missing (apt-get install softhsm2): %w", err)
	}
	c := exec.Command("softhsm2-util", "--init-token", "--free", "--label", label, "--pin", pin, "--so-pin", "so-"+pin)
	c.Env = append(os.Environ(), "SOFTHSM2_CONF="+config)
	if out, err := c.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("creating a SoftHSM token: %w\n%s", err, out)
	}
	return &Token{
		Label: label, PIN: pin, Dir: dir,
		Env:   []string{"SOFTHSM2_CONF=" + config, "RUDEHSM_MODULE=" + SoftHSM, "RUDEHSM_RULES=" + rules},
		Rules: &Rules{path: rules},
	}, nil
}

// Rules is the rules file of a token.
type Rules struct {
	t    testing.TB
	path string
}

// Set replaces all rules. They hold from the next call of any process that uses the token; counts start again.
// Without lines the token is healthy.
func (r *Rules) Set(lines ...string) {
	r.t.Helper()
	if err := r.Write(lines...); err != nil {
		r.t.Errorf("writing the rules of the HSM: %v", err)
	}
}

// Write is Set for programs that are no tests.
func (r *Rules) Write(lines ...string) error {
	half := r.path + ".new"
	var text []byte
	for _, line := range lines {
		text = fmt.Appendln(text, line)
	}
	if err := os.WriteFile(half, text, 0o600); err != nil {
		return err
	}
	// The kernel's own times advance in steps of milliseconds, so two quick changes could look like one.
	now := time.Now()
	if err := os.Chtimes(half, now, now); err != nil {
		return err
	}
	return os.Rename(half, r.path)
}
