//go:build unix

package hostcheck

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// whyNotWritable checks what an install needs: it creates a file in each folder and gives it the owner of the file it replaces.
func whyNotWritable(folders, files []string) (message, remedy string) {
	var denied []string
	for _, dir := range folders {
		switch err := unix.Faccessat(unix.AT_FDCWD, dir, unix.W_OK, unix.AT_EACCESS); {
		case errors.Is(err, unix.EROFS):
			return dir + " is read-only for the agent",
				"if systemd runs the agent: `systemctl edit csm-agent`, add ReadWritePaths=" + dir + ", and restart it"
		case errors.Is(err, unix.EACCES):
			denied = append(denied, dir)
		}
	}
	uid, gid := os.Geteuid(), os.Getegid()
	groups, _ := os.Getgroups()
	for _, f := range files {
		var st unix.Stat_t
		if uid == 0 || unix.Stat(f, &st) != nil {
			continue
		}
		if int(st.Uid) != uid || int(st.Gid) != gid && !slices.Contains(groups, int(st.Gid)) && !inheritsGroup(f, st.Gid) {
			denied = append(denied, f)
		}
	}
	if len(denied) == 0 {
		return "", ""
	}
	paths := strings.Join(denied, " ")
	return "the agent's user cannot replace the stores, because it does not own or may not write " + strings.Join(denied, ", "),
		fmt.Sprintf("as root: chown %d:%d %s && chmod u+w %[3]s", uid, gid, paths)
}

// inheritsGroup reports whether a new file beside this one gets the group from a set-group-ID folder.
func inheritsGroup(file string, gid uint32) bool {
	var st unix.Stat_t
	return unix.Stat(filepath.Dir(file), &st) == nil && st.Mode&unix.S_ISGID != 0 && st.Gid == gid
}
