package push

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	maxJumps     = 3
	folderPrefix = "csm-push-"
	programName  = "csm-agent"
)

// Settings say how the controllers log in to the targets of a cluster, and how they run the agent there.
type Settings struct {
	// User logs in. RunAs runs the agent, through sudo if it is another user.
	User  string `json:"user"`
	RunAs string `json:"runAs"`
	// UploadDir holds the agent's program while it runs.
	UploadDir string         `json:"uploadDir"`
	Mode      string         `json:"mode"`
	Jumps     []sshhost.Host `json:"jumps,omitempty"`
	// VaultKey names the secret with the key. If it is empty, the keyring holds the key of PublicKey.
	VaultKey  string `json:"vaultKey,omitempty"`
	PublicKey string `json:"publicKey,omitempty"`
	// Certificate is an SSH CA's certificate for PublicKey.
	Certificate string `json:"certificate,omitempty"`

	sealedKey []byte
	revision  uint64
}

// SettingsName returns the resource name of a cluster's settings.
func SettingsName(cluster string) string { return cluster + "/pushSettings" }

// ReadSettings reads the settings of a cluster.
func ReadSettings(ctx context.Context, store state.Viewer, cluster string) (Settings, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (s Settings, err error) {
		var text []byte
		found, err := state.Found(q.QueryRowContext(ctx, `SELECT settings, sealed_key, revision FROM push_settings WHERE cluster = ?`,
			cluster).Scan(&text, &s.sealedKey, &s.revision))
		if !found {
			return s, cmp.Or(err, errNoSettings(cluster))
		}
		return s, json.Unmarshal(text, &s)
	})
}

// NoSettings is the reason of the fault for a cluster without settings.
const NoSettings = "no-push-settings"

func errNoSettings(cluster string) error {
	return fault.New(fault.NotFound, NoSettings, "%s has no push settings", resource.Short(cluster)).
		Do("run `csm node push setup -c %s --user USER`", resource.Last(cluster))
}

// applyDefaults fills in the defaults and validates everything but the key.
func (s *Settings) applyDefaults() error {
	s.RunAs, s.UploadDir, s.Mode = cmp.Or(s.RunAs, "cassandra"), cmp.Or(s.UploadDir, "/tmp"), cmp.Or(s.Mode, "manage")
	switch {
	case s.User == "":
		return fault.New(fault.Invalid, "bad-user", "the SSH user is missing").Do("name it with --user")
	case !slices.Contains([]string{"observe", "stage", "manage"}, s.Mode):
		return fault.New(fault.Invalid, "bad-mode", "%.40q is not a mode", s.Mode).Do("use observe, stage or manage")
	case len(s.Jumps) > maxJumps:
		return fault.New(fault.Invalid, "too-many-jumps", "at most %d jump hosts are supported", maxJumps).Do("use a shorter route")
	case strings.ContainsAny(s.UploadDir, `*?[]\`):
		return fault.New(fault.Invalid, "bad-path", "sudo would read the upload folder %.100q as a pattern", s.UploadDir).
			Do(`choose a path without * ? [ ] and \`)
	}
	for _, jump := range s.Jumps {
		if err := jump.Check(); err != nil {
			return err
		}
	}
	if s.VaultKey != "" {
		if err := resource.CheckID("key in Vault", s.VaultKey); err != nil {
			return err
		}
	}
	s.UploadDir = path.Clean(s.UploadDir)
	return cmp.Or(sshhost.CheckUser(s.User), sshhost.CheckUser(s.RunAs), checkPath(s.UploadDir))
}

// checkPath refuses a path that is relative, too long or has control characters. It accepts an empty path.
func checkPath(p string) error {
	if p != "" && (!path.IsAbs(p) || len(p) > 1024 || strings.ContainsFunc(p, unicode.IsControl)) {
		return fault.New(fault.Invalid, "bad-path", "%.100q is not an absolute path on one line", p).Do("begin it with /")
	}
	return nil
}

// route returns the hosts to log in to, in order.
func (s Settings) route(target sshhost.Host) []sshhost.Host {
	route := append(slices.Clone(s.Jumps), target)
	for i := range route {
		route[i].User = cmp.Or(route[i].User, s.User)
	}
	return route
}

var sudoersEscapes = strings.NewReplacer(" ", `\ `, ",", `\,`, ":", `\:`, "=", `\=`, "#", `\#`)

// SudoRule returns the line of sudoers that a push needs, or "" if it needs none.
func (s Settings) SudoRule() string {
	if s.User == s.RunAs {
		return ""
	}
	return s.User + " ALL=(" + s.RunAs + ") NOPASSWD: " + path.Join(sudoersEscapes.Replace(s.UploadDir), folderPrefix+"*", programName) + " once"
}

// InstallSudoRule is like SudoRule for the installation of the packaged agent.
func (s Settings) InstallSudoRule() string {
	if s.User == "root" {
		return ""
	}
	return s.User + " ALL=(root) NOPASSWD: /usr/bin/dpkg, /usr/bin/rpm, " + packagedProgram
}
