package config

import (
	"cmp"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// Default paths. They are not in ProgramData, where every user may create files: agent.yaml names commands that the service runs.
var (
	DefaultPath     = filepath.Join(cmp.Or(os.Getenv("ProgramFiles"), `C:\Program Files`), "csm", "agent.yaml")
	DefaultStateDir = besideConfig("state")
	defaultHoldFile = besideConfig("HOLD")
)

const exampleYAML = `C:\cassandra\conf\cassandra.yaml`

// HostPath returns the agent.yaml of this host. An installation may have it at \etc\csm\agent.yaml. Every user may create that file,
// so it counts only if it belongs to the administrators or the caller.
func HostPath() string {
	const previous = `\etc\csm\agent.yaml`
	if _, err := os.Stat(DefaultPath); err != nil && hasTrustedOwner(previous) {
		return previous
	}
	return DefaultPath
}

func hasTrustedOwner(path string) bool {
	info, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil || info == nil {
		return false
	}
	owner, _, err := info.Owner()
	if err != nil || owner == nil {
		return false
	}
	caller, err := windows.GetCurrentProcessToken().GetTokenUser()
	return owner.IsWellKnown(windows.WinBuiltinAdministratorsSid) || owner.IsWellKnown(windows.WinLocalSystemSid) ||
		err == nil && owner.Equals(caller.User.Sid)
}
