//go:build !linux

package storefs

func xattrs(string) map[string][]byte { return nil }

func setXattr(string, string, []byte) error { return nil }
