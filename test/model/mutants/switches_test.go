package mutants

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Compiling and linking take longer than most tests. So one program holds all mutants of function bodies, and this variable
// selects one by its index in allMutants.
const switchVariable = "CSM_TEST_MUTANT"

// A variant is a copy of a function's body with one mutant. It goes at the beginning of that body.
type variant struct {
	offset int
	code   string
}

// variantOf reports false for a mutant outside a function's body, which needs a program of its own.
func variantOf(index int) (_ variant, ok bool, _ error) {
	m := allMutants[index]
	before, err := os.ReadFile(filepath.Join(repository, m.file))
	if err != nil {
		return variant{}, false, err
	}
	after, err := m.source()
	if err != nil {
		return variant{}, false, err
	}

	files := token.NewFileSet()
	file, err := parser.ParseFile(files, m.file, before, parser.SkipObjectResolution)
	if err != nil {
		return variant{}, false, fmt.Errorf("parse %s: %w", m.file, err)
	}

	for _, declaration := range file.Decls {
		f, isFunction := declaration.(*ast.FuncDecl)
		if !isFunction || f.Body == nil {
			continue
		}

		opens, closes := files.Position(f.Body.Lbrace).Offset+1, files.Position(f.Body.Rbrace).Offset
		if !bytes.HasPrefix(after, before[:opens]) || !bytes.HasSuffix(after, before[closes:]) {
			continue
		}

		call := fmt.Sprintf("func() {%s}(); return", after[opens:closes+len(after)-len(before)])
		if results := f.Type.Results; results != nil {
			types := before[files.Position(results.Pos()).Offset:files.Position(results.End()).Offset]
			call = fmt.Sprintf("return func() %s {%s}()", types, after[opens:closes+len(after)-len(before)])
		}
		return variant{opens, fmt.Sprintf("\nif activeMutant == \"%d\" { %s }\n", index, call)}, true, nil
	}
	return variant{}, false, nil
}

// withSwitches returns the files that hold the variants of these mutants, and the mutants that have one.
func withSwitches(t *testing.T, indexes []int) (sources map[string][]byte, switched []int) {
	variants := map[string][]variant{}
	for _, index := range indexes {
		v, ok, err := variantOf(index)
		if err != nil {
			t.Fatalf("mutant %d: %v", index, err)
		}
		if file := allMutants[index].file; ok {
			variants[file], switched = append(variants[file], v), append(switched, index)
		}
	}

	sources = map[string][]byte{}
	for _, file := range slices.Sorted(maps.Keys(variants)) {
		source, err := os.ReadFile(filepath.Join(repository, file))
		if err != nil {
			t.Fatalf("read %s: %v", file, err)
		}

		slices.SortFunc(variants[file], func(a, b variant) int { return b.offset - a.offset })
		for _, v := range variants[file] {
			source = slices.Insert(source, v.offset, []byte(v.code)...)
		}

		dir := filepath.Dir(file)
		sources[file] = source
		sources[filepath.Join(dir, "active_mutant.go")] = fmt.Appendf(nil, "package %s\nimport \"os\"\nvar activeMutant = os.Getenv(%q)\n",
			filepath.Base(dir), switchVariable)
	}
	return sources, switched
}
