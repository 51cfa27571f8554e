package vault

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// lockedPause is the time between login attempts for a role that may be locked. Vault does not count these attempts.
const lockedPause = 30 * time.Second

// lockoutGuard keeps a controller from repeating an AppRole login that Vault refused. By default five failures lock the role ID
// for 15 minutes, for all controllers that share it (Vault documentation, "User lockout"). The caller holds the client's gate.
type lockoutGuard struct {
	// path is the file that identifies the refused credential across restarts. If it is empty, the record is only in memory.
	path string
	// unsaved is the refused credential if the file could not be written.
	unsaved string
	// locked is the credential that found its role locked, and lockedUntil is when to try it again.
	locked      string
	lockedUntil time.Time
}

// credentialID identifies a login without revealing its secret. A change of any part permits a new attempt.
func credentialID(cfg Config, secretID any) string {
	parts := []any{cfg.Address, cfg.Namespace, cfg.Login.Mount, cfg.Login.Role, secretID}
	return fmt.Sprintf("%x\n", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// allow returns the reason why a credential must not be sent now, or nil.
func (g *lockoutGuard) allow(id string, l Login, now time.Time) error {
	if saved, _ := os.ReadFile(g.path); id == string(saved) || id == g.unsaved {
		return g.errRefused("")
	}
	if id == g.locked && now.Before(g.lockedUntil) {
		return errRoleLocked(l)
	}
	return nil
}

// recordLoginFailure records the failure of an AppRole login and converts it to a fault.
func (c *Client) recordLoginFailure(id string, err error) *fault.Error {
	g := &c.lockout
	var answer *api.ResponseError
	switch {
	case !errors.As(err, &answer):
	case answer.StatusCode == http.StatusForbidden:
		g.locked, g.lockedUntil = id, c.clock.Now().Add(lockedPause)
		return errRoleLocked(c.cfg.Login)
	case answer.StatusCode == http.StatusBadRequest && !isDown(toFault(err, "log in")):
		if g.path == "" {
			g.unsaved = id
		} else if err := atomicfile.Replace(g.path, []byte(id), 0o600); err != nil {
			c.log.Warn("failed to record the refused secret ID; a restart sends it once more", "error", err)
			g.unsaved = id
		}
		return g.errRefused(" (" + joinMessages(answer.Errors) + ")")
	}
	return errLoginRefused(toFault(err, "log in by approle"), c.cfg.Login)
}

// reset permits one more attempt with any credential.
func (g *lockoutGuard) reset() error {
	g.unsaved, g.locked = "", ""
	if err := os.Remove(g.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (g *lockoutGuard) errRefused(detail string) *fault.Error {
	again := "run `csm key vault test CONTROLLER --retry-login`"
	if g.path != "" {
		again += " or remove " + g.path
	}
	return fault.New(fault.Unauthenticated, LoginRefused,
		"Vault refused the role ID or secret ID%s; the controller does not send them again, because Vault would lock the role", detail).
		Do("write a new secret ID to what vault.login.secret names; if you corrected the role in Vault, %s", again)
}

// errRoleLocked explains "permission denied" at login. Vault gives this answer to correct credentials of a locked role.
func errRoleLocked(l Login) *fault.Error {
	return fault.New(fault.Unavailable, RoleLocked,
		"Vault denies the login: the role is locked after failed logins, or auth/%s is not enabled", l.Mount).
		Do("see `vault read sys/locked-users`; a lock ends after 15 minutes by default, and the controller keeps trying").After(lockedPause)
}
