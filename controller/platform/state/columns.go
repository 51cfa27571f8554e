package state

import (
	"database/sql"
	"errors"
)

// Found tells an absent row from an error.
func Found(err error) (bool, error) {
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return err == nil, err
}

// Flag is a truth value as a column holds it.
func Flag(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Text scans a row of one string, for Collect.
func Text(r Scanner) (s string, err error) { return s, r.Scan(&s) }

// Bytes scans a row of one BLOB, for Collect.
func Bytes(r Scanner) (b []byte, err error) { return b, r.Scan(&b) }
