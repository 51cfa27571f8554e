// Package config reads YAML files that users write. Load reads the configuration of a program from defaults, a file,
// CSM_* environment variables and flags, each overriding the one before. Text reads any other document, such as a
// policy.
//
// A file is read as typed, or refused: text that looks like a number stays text, and input that YAML would silently
// drop is an error. Every problem names the file, line, key and remedy, and all problems are reported at once. A
// configuration holds no secret, only a Reference to it.
//
// Fields carry the tag `yaml:"key"`. The environment variable for the key listen.api is CSM_LISTEN_API; lists are
// comma-separated there.
package config

import (
	"errors"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// EnvPrefix begins each environment variable that sets a key.
const EnvPrefix = "CSM_"

// MaxFile bounds a configuration file, in bytes.
const MaxFile = 1 << 20

// Options say where a configuration comes from. The zero value reads the environment alone.
type Options struct {
	// Path of the YAML file; none is read when empty.
	Path string
	// Text, if not nil, is read in place of the file, as when an edit is checked before it is written.
	Text []byte
	// Optional lets the file be absent.
	Optional bool
	// Environ is the environment as "NAME=value"; os.Environ() when nil.
	Environ []string
	// Flags that were set on the command line override all other sources. FlagKeys maps a flag's name to its key where
	// they differ; "data-dir" maps to data_dir by default. Flags without a matching key are ignored.
	Flags    *pflag.FlagSet
	FlagKeys map[string]string
}

// Checker is implemented by configuration types that validate themselves after loading.
type Checker interface{ Check(*Problems) }

// Load reads a configuration into a copy of defaults, which must be a struct. The error is a fault of code Invalid
// whose message lists the problems, one per line.
func Load[T any](defaults T, o Options) (T, error) {
	text, err := o.readFile()
	if err != nil {
		return defaults, err
	}
	p := &Problems{Path: o.Path, lines: map[string]int{}}
	out := defaults
	v := reflect.ValueOf(&out).Elem()
	decode(text, v, p)
	o.applyEnvironment(v, p)
	o.applyFlags(v, p)
	if err := p.Err(); err != nil {
		return defaults, err
	}
	if c, ok := any(&out).(Checker); ok {
		c.Check(p)
	}
	return out, p.Err()
}

func (o Options) readFile() ([]byte, error) {
	if o.Path == "" || o.Text != nil {
		return o.Text, nil
	}
	text, err := readAtMost(o.Path, MaxFile)
	switch {
	case errors.Is(err, os.ErrNotExist) && o.Optional:
		return nil, nil
	case errors.Is(err, os.ErrNotExist):
		return nil, fault.New(fault.Invalid, "no-config", "there is no configuration file %s", o.Path).
			Do("write it (docs/reference/configuration.md), or name another with --config")
	case errors.Is(err, errTooLarge):
		return nil, fault.New(fault.Invalid, "bad-config", "%s is larger than %d bytes", o.Path, MaxFile).
			Do("name the configuration file, not another")
	case err != nil:
		return nil, fault.Wrap(err, fault.Invalid, "no-config", "the configuration file %s cannot be read", o.Path).
			Do("check its owner and mode")
	}
	return text, nil
}

var errTooLarge = errors.New("the file is too large")

// readAtMost counts what it reads, because pipes and devices report no size.
func readAtMost(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, limit+1))
	if int64(len(b)) > limit {
		return nil, errTooLarge
	}
	return b, err
}

// applyEnvironment looks up the variable of each known key. It cannot derive keys from variable names, because keys may
// contain underscores.
func (o Options) applyEnvironment(v reflect.Value, p *Problems) {
	environ := o.Environ
	if environ == nil {
		environ = os.Environ()
	}
	values := map[string]string{}
	for _, e := range environ {
		name, value, _ := strings.Cut(e, "=")
		values[name] = value
	}
	for _, k := range Keys(v.Type()) {
		if text := values[k.Env()]; text != "" {
			if m := setKey(valueAt(v, k.Path), text); m != nil {
				p.add(Problem{Key: k.Env(), Message: m.message, Remedy: m.remedy + ", or unset this environment variable"})
			}
		}
	}
}

func (o Options) applyFlags(v reflect.Value, p *Problems) {
	if o.Flags == nil {
		return
	}
	keys := Keys(v.Type())
	o.Flags.VisitAll(func(f *pflag.Flag) {
		path, ok := o.FlagKeys[f.Name]
		if !ok {
			path = strings.ReplaceAll(f.Name, "-", "_")
		}
		if !f.Changed || !slices.ContainsFunc(keys, func(k Key) bool { return k.Path == path }) {
			return
		}
		var m *mistake
		target := valueAt(v, path)
		if list, ok := f.Value.(pflag.SliceValue); ok && !isScalar(target.Type()) {
			m = setList(target, list.GetSlice())
		} else {
			m = setKey(target, f.Value.String())
		}
		if m != nil {
			p.add(Problem{Key: "--" + f.Name, Message: m.message, Remedy: m.remedy})
		}
	})
}

// setKey sets a scalar, or a list from comma-separated text.
func setKey(v reflect.Value, text string) *mistake {
	if isScalar(v.Type()) {
		return setScalar(v, text)
	}
	var items []string
	for s := range strings.SplitSeq(text, ",") {
		if s = strings.TrimSpace(s); s != "" {
			items = append(items, s)
		}
	}
	return setList(v, items)
}

func setList(v reflect.Value, items []string) *mistake {
	v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	for i, item := range items {
		if m := setScalar(writable(v.Index(i)), item); m != nil {
			return m
		}
	}
	return nil
}
