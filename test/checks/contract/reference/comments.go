// Package reference writes the generated parts of docs/reference from the code: configuration keys, metrics, reason codes
// and REST operations.
package reference

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
)

// comments are the texts of the fields, by package, type and field.
type comments struct {
	root string
	// byPackage is filled as packages are met.
	byPackage map[string]map[string]string
}

const module = "github.com/cassandra-security-manager/csm/"

// of returns the comment of a field of a type.
func (c *comments) of(t reflect.Type, field string) (string, error) {
	if c.byPackage[t.PkgPath()] == nil {
		found, err := parse(filepath.Join(c.root, strings.TrimPrefix(t.PkgPath(), module)))
		if err != nil {
			return "", err
		}
		c.byPackage[t.PkgPath()] = found
	}
	return c.byPackage[t.PkgPath()][t.Name()+"."+field], nil
}

func parse(folder string) (map[string]string, error) {
	files, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		return nil, err
	}
	out := map[string]string{}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(f, func(n ast.Node) bool {
			if t, ok := n.(*ast.TypeSpec); ok {
				if s, ok := t.Type.(*ast.StructType); ok {
					maps.Copy(out, fields(t.Name.Name, s))
				}
			}
			return true
		})
	}
	return out, nil
}

// fields returns each field its comment. One comment may cover several: "Level is …; Format is …".
func fields(name string, s *ast.StructType) map[string]string {
	out, last := map[string]string{}, ""
	for _, f := range s.Fields.List {
		if f.Doc != nil {
			last = strings.Join(strings.Fields(f.Doc.Text()), " ")
		}
		for _, n := range f.Names {
			if part := partOf(last, n.Name); part != "" || f.Doc != nil {
				out[name+"."+n.Name] = cmp.Or(part, last)
			}
		}
	}
	return out
}

// partOf is what a comment says of one field among several.
func partOf(comment, field string) string {
	for part := range strings.SplitSeq(comment, "; ") {
		if rest, ok := strings.CutPrefix(part, field+" is "); ok {
			return strings.TrimSuffix(rest, ".")
		}
	}
	return ""
}
