//go:build !unix

package hostcheck

func freeBytes(string) (free uint64, known bool) { return 0, false }
