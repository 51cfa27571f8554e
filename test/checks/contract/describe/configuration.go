package describe

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	agent "github.com/cassandra-security-manager/csm/agent/config"
	csm "github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// configuration describes the keys of each kind of configuration file, and whether the examples load.
func configuration(examples string) ([]contract.Block, error) {
	a, err := configFile("agent.yaml", filepath.Join(examples, "agent"), agent.Defaults())
	if err != nil {
		return nil, err
	}
	c, err := configFile("controller.yaml", filepath.Join(examples, "controller"), settings.DefaultConfig())
	if err != nil {
		return nil, err
	}
	u, err := configFile("config.yaml of csm", filepath.Join(examples, "csm"), csm.Contexts{})
	return slices.Concat(a, c, u), err
}

func configFile[T any](name, examples string, defaults T) ([]contract.Block, error) {
	keys := contract.Block{Name: name}
	env := map[string]string{}
	for _, k := range config.Keys(reflect.TypeFor[T]()) {
		env[k.Path] = k.Env()
	}
	if _, contexts := any(defaults).(csm.Contexts); contexts {
		clear(env) // csm reads the variables of environment.txt instead
	}
	walk(reflect.ValueOf(defaults), "", func(path string, v reflect.Value) {
		facts := contract.Facts{}.Add("type", v.Type().String())
		if !v.IsZero() {
			facts = facts.Add("default", fmt.Sprint(v.Interface()))
		}
		keys.Members = append(keys.Members, contract.Member{Name: path, Facts: facts.Add("env", env[path])})
	})
	loaded, err := load(name, examples, defaults)
	return []contract.Block{keys, loaded}, err
}

// walk visits each key that takes a value. An entry of a list is written as name[].
func walk(v reflect.Value, path string, visit func(string, reflect.Value)) {
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("yaml"), ",")
		f, full := v.Field(i), strings.Trim(path+"."+name, ".") // an inline struct has no name
		switch {
		case name == "-":
		case f.Kind() == reflect.Struct:
			walk(f, full, visit)
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			walk(reflect.Zero(f.Type().Elem()), full+"[]", visit)
		default:
			visit(full, f)
		}
	}
}

// load loads each example as the program does.
func load[T any](name, folder string, defaults T) (contract.Block, error) {
	out := contract.Block{Name: "examples of " + name}
	files, err := filepath.Glob(filepath.Join(folder, "*.yaml"))
	if err != nil || len(files) == 0 {
		return out, fmt.Errorf("no examples in %s: %w", folder, errors.Join(err, fs.ErrNotExist))
	}
	for _, f := range files {
		_, err := config.Load(defaults, config.Options{Path: f, Environ: []string{}})
		var told []string
		for _, p := range config.Of(err) {
			told = append(told, p.Key+": "+p.Message)
		}
		if err != nil && told == nil {
			return out, err
		}
		out.Members = append(out.Members,
			contract.Member{Name: filepath.Base(f), Facts: contract.Facts{}.Add("refused", strings.Join(told, ", "))})
	}
	return out, nil
}
