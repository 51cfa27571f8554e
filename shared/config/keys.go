package config

import (
	"encoding"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	tag      = "yaml"
	maxDepth = 16
)

// Key is one key that a configuration may set.
type Key struct {
	// Path is "listen.api".
	Path string
	Type reflect.Type
}

// Env is the environment variable that sets the key: "CSM_LISTEN_API".
func (k Key) Env() string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(k.Path, ".", "_"))
}

// Keys lists the keys of a struct type that a scalar or a list of strings can set, in order.
func Keys(t reflect.Type) []Key { return keysUnder(t, "", 0) }

func keysUnder(t reflect.Type, prefix string, depth int) []Key {
	var out []Key
	if depth > maxDepth {
		return nil
	}
	for _, f := range fieldsOf(t) {
		ft := indirect(f.Type)
		path := join(prefix, f.Name)
		switch {
		case isScalar(ft), ft.Kind() == reflect.Slice && isScalar(indirect(ft.Elem())):
			out = append(out, Key{path, ft})
		case ft.Kind() == reflect.Struct:
			out = append(out, keysUnder(ft, path, depth+1)...)
		}
	}
	return out
}

// valueAt returns the field of the struct v that the path of a Key names.
func valueAt(v reflect.Value, path string) reflect.Value {
	for name := range strings.SplitSeq(path, ".") {
		v, _ = fieldValue(writable(v), name)
	}
	return writable(v)
}

// fieldValue returns the field of the struct v that a key sets.
func fieldValue(v reflect.Value, key string) (reflect.Value, bool) {
	fields := fieldsOf(v.Type())
	i := slices.IndexFunc(fields, func(f field) bool { return f.Name == key })
	if i < 0 {
		return reflect.Value{}, false
	}
	for _, index := range fields[i].Index {
		v = writable(v).Field(index)
	}
	return v, true
}

// writable follows pointers. It copies what they point to, so that the caller's defaults do not change.
func writable(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer {
		next := reflect.New(v.Type().Elem())
		if !v.IsNil() {
			next.Elem().Set(v.Elem())
		}
		v.Set(next)
		v = next.Elem()
	}
	return v
}

type field struct {
	Name  string
	Type  reflect.Type
	Index []int
}

// fieldsOf gives the keys of a struct; embedded structs with the tag ",inline" or ",squash" add theirs.
func fieldsOf(t reflect.Type) []field {
	var out []field
	for i := range t.NumField() {
		f := t.Field(i)
		name, opts, _ := strings.Cut(f.Tag.Get(tag), ",")
		if strings.Contains(opts, "inline") || strings.Contains(opts, "squash") {
			for _, inner := range fieldsOf(indirect(f.Type)) {
				out = append(out, field{inner.Name, inner.Type, append([]int{i}, inner.Index...)})
			}
			continue
		}
		if !f.IsExported() || name == "-" {
			continue
		}
		if name == "" {
			name = strings.ToLower(f.Name)
		}
		out = append(out, field{name, f.Type, []int{i}})
	}
	return out
}

func join(prefix, key string) string {
	if prefix == "" {
		return key
	}
	return prefix + "." + key
}

func indirect(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

var (
	textUnmarshaler = reflect.TypeFor[encoding.TextUnmarshaler]()
	durationType    = reflect.TypeFor[time.Duration]()
	reference       = reflect.TypeFor[Reference]()
)

func isScalar(t reflect.Type) bool {
	if t == durationType || reflect.PointerTo(t).Implements(textUnmarshaler) {
		return true
	}
	switch t.Kind() {
	case reflect.Bool, reflect.String, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Float32, reflect.Float64:
		return true
	}
	return false
}
