package backup

import "crypto/sha256"

// Resum recomputes the checksum of a modified backup, as an attacker would.
func Resum(b []byte) []byte {
	end := len(b) - sha256.Size
	sum := sha256.Sum256(b[:end])
	return append(b[:end:end], sum[:]...)
}
