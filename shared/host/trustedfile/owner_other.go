//go:build !unix

package trustedfile

import "io/fs"

// HasTrustedOwner trusts no file, because this system has no owner to check.
func HasTrustedOwner(fs.FileInfo) bool { return false }
