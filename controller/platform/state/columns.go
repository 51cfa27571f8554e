package state

import (
	"database/sql"
	"errors"
)

// Found converts a Scan error into whether the row exists. sql.ErrNoRows gives false and no error.
func Found(err error) (bool, error) {
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return err == nil, err
}

// Flag converts a bool to its column value, 0 or 1.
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
