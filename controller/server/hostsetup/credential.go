package hostsetup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const credentialSeal = "systemd-credential"

// credentialNames returns the credentials that the unit may have.
func (s *Service) credentialNames() []string {
	if s.cfg.Seal.Type == credentialSeal {
		return []string{hostkey.Credential, s.cfg.Seal.Name}
	}
	return []string{hostkey.Credential}
}

// giveCredentials creates the credentials of a new controller, and names them in its unit.
func (s *Service) giveCredentials(ctx context.Context, g *term.Global) error {
	if s.cfg.Seal.Type == credentialSeal {
		if err := createCredential(ctx, s.cfg.Seal.Name, credentialFile(s.cfg.Seal.Name)); err != nil {
			return err
		}
	}
	if !s.PrefersFile && !exists(hostkey.CredentialFile) {
		if err := createHostCredential(ctx); err != nil {
			g.Detail("the host key becomes a file: %v", err)
		}
	}

	var lines string
	for _, name := range s.credentialNames() {
		if exists(credentialFile(name)) {
			lines += "LoadCredentialEncrypted=" + name + ":" + credentialFile(name) + "\n"
		}
	}
	if lines == "" {
		return nil
	}
	return systemd.DropIn{Unit: settings.UnitName, Name: "seal", Text: "# Written by csm-controller for its seal.\n[Service]\n" + lines}.Write(ctx)
}

// openCredentials returns a folder in memory where the service's user can read the unit's credentials. The caller removes the folder,
// also after an error.
func (s *Service) openCredentials(ctx context.Context) (folder string, err error) {
	if folder, err = os.MkdirTemp("/run", "csm-seal-"); err != nil {
		return "", fmt.Errorf("create a folder for the credentials: %w", err)
	}

	for _, name := range s.credentialNames() {
		if !exists(credentialFile(name)) {
			continue
		}
		if err := runTool(ctx, "", "systemd-creds", "decrypt", "--name="+name, credentialFile(name), filepath.Join(folder, name)); err != nil {
			return folder, err
		}
	}
	return folder, runTool(ctx, "", "chown", "-R", s.unit["User"], folder)
}

func credentialFile(name string) string {
	return filepath.Join(filepath.Dir(settings.DefaultPath), name+".cred")
}

// createCredential binds a new secret to the TPM if there is one, but not to its PCRs, which an update of the firmware would change.
func createCredential(ctx context.Context, name, file string) error {
	if exists(file) {
		return nil
	}
	return runTool(ctx, rand.Text()+rand.Text(), "systemd-creds", "encrypt", "--tpm2-pcrs=", "--name="+name, "-", file)
}

// createHostCredential keeps the credential only if a unit that is confined like the controller's receives it.
func createHostCredential(ctx context.Context) error {
	trial := hostkey.CredentialFile + ".new"
	defer os.Remove(trial)

	if err := createCredential(ctx, hostkey.Credential, trial); err != nil {
		return err
	}
	if err := runTool(ctx, "", "systemd-run", "--quiet", "--wait", "--collect", "-p", "PrivateDevices=yes", "-p", "PrivateUsers=yes",
		"-p", "LoadCredentialEncrypted="+hostkey.Credential+":"+trial, "test", "-s", "${CREDENTIALS_DIRECTORY}/"+hostkey.Credential); err != nil {
		return err
	}
	return os.Rename(trial, hostkey.CredentialFile)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func runTool(ctx context.Context, stdin, program string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	c := exec.CommandContext(ctx, program, args...)
	c.Stdin = strings.NewReader(stdin)
	if out, err := c.CombinedOutput(); err != nil {
		return fault.Wrap(err, fault.Refused, "no-credential", "%s %s failed: %.300s", program, args[0], strings.TrimSpace(string(out))).
			Do("this seal needs systemd 250 or newer; or use --seal file")
	}
	return nil
}
