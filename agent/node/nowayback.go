package node

import (
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// wordFile is a file in the state folder. With it an operator allows an install that cannot be rolled back.
const wordFile = "no-way-back"

// wordFor is how long that permission lasts.
const wordFor = time.Hour

// AllowNoWayBack allows installs without a rollback for one hour, on the node that owns the state folder.
func AllowNoWayBack(folder string) error {
	if err := os.WriteFile(filepath.Join(folder, wordFile), []byte("an operator's word: csm-agent renew --no-way-back\n"),
		0o600); err != nil {
		return fault.Wrap(err, fault.Internal, "no-way-back", "the word could not be written to %s", folder).
			Do("run this as the user of the agent, where it has run before")
	}
	return nil
}

// noWayBack reports whether an install may go ahead without a rollback. The operator must have allowed it within
// wordFor, and the current leaf must have expired. The permission never applies to a valid leaf.
func noWayBack(folder string, notAfter, now time.Time) bool {
	if notAfter.IsZero() || now.Before(notAfter) {
		return false
	}
	info, err := os.Stat(filepath.Join(folder, wordFile))
	return err == nil && info.Mode().IsRegular() && now.Sub(info.ModTime()).Abs() < wordFor
}
