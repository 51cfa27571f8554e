package reference

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// table is one that is being written.
type table struct {
	comments *comments
	// required are the keys without which the program does not run.
	required []string
	// seen are the types that were described: where one stands again, its keys are named and not repeated.
	seen map[reflect.Type]string
	out  strings.Builder
}

// Table describes each key of a configuration by a row. root is the source tree.
func Table(root string, defaults any, required []string) (string, error) {
	t := table{comments: &comments{root: root, byPackage: map[string]map[string]string{}}, required: required,
		seen: map[reflect.Type]string{}}
	t.out.WriteString("| Key | Type | Default | Meaning |\n|---|---|---|---|\n")
	err := t.group(reflect.ValueOf(defaults), "")
	return t.out.String(), err
}

func (t *table) group(v reflect.Value, prefix string) error {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		key, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if key == "-" {
			continue
		}
		if options == "inline" {
			if err := t.group(v.Field(i), prefix); err != nil {
				return err
			}
			continue
		}
		comment, err := t.comments.of(v.Type(), f.Name)
		if err != nil {
			return err
		}
		if err := t.field(v.Field(i), prefix+key, comment); err != nil {
			return err
		}
	}
	return nil
}

func (t *table) field(v reflect.Value, path, comment string) error {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		t.row(path, "list", v, comment)
		return t.group(reflect.Zero(v.Type().Elem()), path+"[].")
	case v.Kind() != reflect.Struct:
		t.row(path, typeName(v.Type()), v, comment)
		return nil
	case t.seen[v.Type()] != "":
		t.row(path, "as `"+t.seen[v.Type()]+"`", v, comment)
		return nil
	}
	t.seen[v.Type()] = path
	t.row(path, "group", v, comment)
	return t.group(v, path+".")
}

// zeroUnits shortens a duration: 1h0m0s becomes 1h.
var zeroUnits = strings.NewReplacer("h0m0s", "h", "m0s", "m")

func (t *table) row(path, kind string, v reflect.Value, comment string) {
	meaning, fallback, _ := strings.Cut(comment, " Default: ")
	value := strings.TrimSuffix(fallback, ".")
	if !v.IsZero() && v.Kind() != reflect.Struct {
		value = "`" + zeroUnits.Replace(fmt.Sprint(v.Interface())) + "`"
	}
	if slices.Contains(t.required, path) {
		value = "required"
	}
	fmt.Fprintf(&t.out, "| `%s` | %s | %s | %s |\n", path, kind, value, strings.ReplaceAll(meaning, "|", `\|`))
}

func typeName(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[time.Duration]():
		return "duration"
	case reflect.TypeFor[config.Reference]():
		return "reference"
	}
	switch t.Kind() {
	case reflect.Slice:
		return "list"
	case reflect.Int, reflect.Float64:
		return "number"
	}
	return t.Kind().String()
}
