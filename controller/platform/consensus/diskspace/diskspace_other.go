//go:build !unix

package diskspace

// FreeShare is not measured here: controllers run on Unix.
func FreeShare(string) (float64, error) { return 1, nil }

// FreeBytes is not measured here either.
func FreeBytes(string) (uint64, error) { return 1 << 62, nil }
