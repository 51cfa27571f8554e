//go:build !(linux || windows || darwin || dragonfly || freebsd || netbsd || openbsd)

package csm

import "os"

// tryLock excludes nothing on a system without a suitable lock. Overlapping renewals then cost a second certificate.
func tryLock(*os.File) (locked bool, err error) { return true, nil }
