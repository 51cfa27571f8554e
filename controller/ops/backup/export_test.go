package backup

import (
	"context"
	"crypto/sha256"
)

// Files returns a system's backups in a folder.
func Files(path, system string) ([]File, error) {
	return folder{path: path, system: system}.files(context.Background())
}

// Resum recomputes the checksum of a modified backup, as an attacker would.
func Resum(b []byte) []byte {
	end := len(b) - sha256.Size
	sum := sha256.Sum256(b[:end])
	return append(b[:end:end], sum[:]...)
}

// AddSegments is addSegments.
func (b *Backups) AddSegments(ctx context.Context, o *Order) { b.addSegments(ctx, o, b.Bucket) }
