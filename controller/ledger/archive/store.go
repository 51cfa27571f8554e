package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"
)

// MaxSegment is the largest segment file in bytes. Sources aim at a few megabytes.
const MaxSegment = 256 << 20

// The errors for a copy that cannot be used.
var (
	ErrMissing = errors.New("the file is missing")
	ErrDamaged = errors.New("the file is damaged")
)

// Store keeps segment files. It sees only ciphertext, and a file never changes. Every implementation must pass the
// contract in package archivetest.
type Store interface {
	// Put returns once the file is durable. It replaces a damaged copy, and returns ErrDamaged unless id is IDOf(file).
	Put(ctx context.Context, id string, file []byte) error
	// Open streams a file without checking it. It returns ErrMissing if there is none.
	Open(ctx context.Context, id string) (io.ReadCloser, error)
	// Delete removes a file. A missing file is no error.
	Delete(ctx context.Context, id string) error
	// List returns all files, in no order.
	List(ctx context.Context) ([]Object, error)
}

// Repairer is a Store that has further copies of each file.
type Repairer interface {
	// Repair replaces the copy that Open reads with an intact one.
	Repair(ctx context.Context, id string) error
}

// Object describes a file in a Store.
type Object struct {
	ID       string
	Size     int64
	Modified time.Time
}

// IDLength is the length of a segment's ID.
const IDLength = 32

var validID = regexp.MustCompile(`^[0-9a-f]{32}$`)

// IDOf returns the ID of a segment file: the first half of its SHA-256, in hex.
func IDOf(file []byte) string {
	sum := sha256.Sum256(file)
	return hex.EncodeToString(sum[:IDLength/2])
}

// ReadVerified reads a whole file. It returns ErrDamaged if the file cannot be read or does not match its ID.
func ReadVerified(ctx context.Context, s Store, id string) ([]byte, error) {
	r, err := s.Open(ctx, id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	file, err := io.ReadAll(io.LimitReader(r, MaxSegment))
	if isUnreachable(err) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrDamaged, err)
	}
	if IDOf(file) != id {
		return nil, ErrDamaged
	}
	return file, nil
}
