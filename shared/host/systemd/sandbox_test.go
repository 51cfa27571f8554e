package systemd

import (
	"strings"
	"testing"
)

func TestAFolderOutsideTheSandboxNeedsLines(t *testing.T) {
	u := Unit{"ProtectSystem": "strict", "ProtectHome": "yes", "StateDirectory": "csm", "ReadWritePaths": `-/srv/a "-/srv/b c" /home/csm`}

	for folder, want := range map[string]string{"/var/lib/csm/kek": "", "/srv/a": "", "/srv/b c/d": "", ".": "",
		"/srv/ab": "ReadWritePaths=/srv/ab NoExecPaths=/srv/ab", "/home/csm": "ProtectHome=read-only"} {
		if got := strings.Join(u.linesToWrite(folder), " "); got != want {
			t.Errorf("%s: got %q, want %q", folder, got, want)
		}
	}
	if got := (Unit{}).linesToWrite("/srv"); got != nil {
		t.Errorf("without a unit: got %q, want none", got)
	}
}
