package state

import (
	"database/sql"
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"
)

// Millis is a target of Scan for a column of unix milliseconds. 0 and NULL give the zero time.
func Millis(to *time.Time) sql.Scanner {
	return decoder[int64](func(ms int64) error {
		*to = Time(ms)
		return nil
	})
}

// JSON is a target of Scan for a column that holds JSON.
func JSON[T any](to *T) sql.Scanner {
	return decoder[[]byte](func(text []byte) error { return json.Unmarshal(text, to) })
}

// Proto is a target of Scan for a column that holds a protobuf message.
func Proto[M proto.Message](to *M) sql.Scanner {
	return decoder[[]byte](func(encoded []byte) error {
		*to = (*to).ProtoReflect().Type().New().Interface().(M)
		return proto.Unmarshal(encoded, *to)
	})
}

// decoder scans a column as a V and passes it on.
type decoder[V any] func(V) error

func (decode decoder[V]) Scan(column any) error {
	var v sql.Null[V]
	if err := v.Scan(column); err != nil {
		return err
	}
	return decode(v.V)
}
