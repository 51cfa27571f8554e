//go:build unix

package service

import (
	"errors"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// switchesUser reports whether a service manager starts the service as its user. The init scripts of kardianos/service ignore the user.
func switchesUser(platform string) bool {
	return platform == systemd || platform == upstart || platform == launchd
}

// BecomeUser gives up root for a user and its groups, for good. It does nothing for an empty name or the current user.
func BecomeUser(name string) error {
	if name == "" {
		return nil
	}
	if err := becomeUser(name); err != nil {
		return fault.Wrap(err, fault.Invalid, "no-user", "failed to switch to the user %q", name).
			Do("check that the user exists, and start the service as root")
	}
	return nil
}

func becomeUser(name string) error {
	u, err := user.Lookup(name)
	if err != nil || u.Uid == strconv.Itoa(os.Geteuid()) {
		return err
	}
	groups, err := u.GroupIds()
	if err != nil {
		return err
	}
	var ids []int
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.Atoi(text)
		if err != nil {
			return err
		}
		ids = append(ids, id)
	}
	// The user comes last: without root the groups cannot change.
	if err := syscall.Setgroups(ids[1:]); err != nil {
		return err
	}
	if err := syscall.Setgid(ids[1]); err != nil {
		return err
	}
	if err := syscall.Setuid(ids[0]); err != nil {
		return err
	}
	syscall.Umask(0o077) // as in the systemd unit
	return errors.Join(os.Setenv("HOME", u.HomeDir), os.Setenv("USER", u.Username), os.Setenv("LOGNAME", u.Username))
}
