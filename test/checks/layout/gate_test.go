package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// gate is the one schema number that code may ask for. The conversion of a constant fails to compile once it is at the floor.
const gate, _ = "state.Release13", uint(state.Release13 - state.Floor - 1)

// numberAt gives the position of the schema number, by a function's name and its number of arguments.
var numberAt = map[string]map[int]int{"InForce": {1: 0, 3: 2}, "HandleSince": {3: 1}, "RefuseUntil": {2: 0}}

func TestEveryGateIsThatOfThisRelease(t *testing.T) {
	files, uses := token.NewFileSet(), 0
	err := filepath.WalkDir("../../../controller", func(path string, entry fs.DirEntry, err error) error {
		isSkipped := strings.HasSuffix(path, "node_modules") || strings.HasSuffix(filepath.ToSlash(path), "platform/state")
		if err == nil && entry.IsDir() && isSkipped {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			number := schemaNumberOf(node)
			if number == nil {
				continue
			}
			if uses++; types.ExprString(number) != gate {
				t.Errorf("%s: got a gate on %s, want only %s: delete it with its old branch", files.Position(node.Pos()), types.ExprString(number), gate)
			}
		}
		return nil
	})
	if err != nil || uses == 0 {
		t.Errorf("got %d gates and the error %v, want some and none", uses, err)
	}
	t.Logf("%d uses of %s", uses, gate)
}

// schemaNumberOf returns the argument of a call that asks for a schema number, or nil.
func schemaNumberOf(node ast.Node) ast.Expr {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return nil
	}
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	if position, ok := numberAt[function.Sel.Name][len(call.Args)]; ok {
		return call.Args[position]
	}
	return nil
}
