//go:build !linux

package atomicfile

// keepAttributes does nothing: a new file inherits what the folder grants.
func keepAttributes(_, _ string) error { return nil }
