package config

import (
	"reflect"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Text reads one YAML document that is not a program's configuration. No environment or flags apply, and an empty
// document is refused. name is the file name in problems. The error is a fault of code Invalid.
func Text[T any](name string, text []byte) (T, error) {
	return read[T](text, &Problems{Path: name, lines: map[string]int{}, text: true})
}

// Stored reads a document that CSM accepted earlier and kept, such as a policy in the state or a plan in a transcript.
// It agrees with Text on everything that Text accepts. Where Text refuses because YAML would drop or change something,
// Stored follows YAML: an upgrade must not make a stored document unreadable.
func Stored[T any](name string, text []byte) (T, error) {
	return read[T](text, &Problems{Path: name, lines: map[string]int{}, text: true, stored: true})
}

func read[T any](text []byte, p *Problems) (T, error) {
	var out T
	if len(text) > MaxFile {
		return out, fault.New(fault.Invalid, "bad-config", "%s is larger than %d bytes", p.Path, MaxFile)
	}
	decode(text, reflect.ValueOf(&out).Elem(), p)
	if err := p.Err(); err != nil {
		return out, err
	}
	if c, ok := any(&out).(Checker); ok {
		c.Check(p)
	}
	return out, p.Err()
}
