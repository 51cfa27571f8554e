package reference

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
)

// eachCall visits the function calls in the Go source below some folders of the repository, without tests.
func eachCall(root string, folders []string, visit func(folder, function string, call *ast.CallExpr)) error {
	return eachNode(root, folders, func(folder string, call *ast.CallExpr) { visit(folder, nameOf(call.Fun), call) })
}

func eachNode[N ast.Node](root string, folders []string, visit func(folder string, node N)) error {
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && (strings.HasSuffix(path, "test") || d.Name() == "node_modules") {
				return fs.SkipDir
			}
			if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if node, ok := n.(N); ok {
					visit(folder, node)
				}
				return true
			})
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// nameOf returns an identifier with its package, such as "fault.New".
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return nameOf(e.X) + "." + e.Sel.Name
	}
	return ""
}

// literal returns the value of a string literal or of a sum of them. Other parts of a sum become an ellipsis.
func literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		s, _ := strconv.Unquote(e.Value)
		return s
	case *ast.BinaryExpr:
		return literal(e.X) + literal(e.Y)
	}
	return "…"
}

// cell makes a text fit into a cell of a Markdown table.
var cell = strings.NewReplacer("|", `\|`, "\n", " ", "<", `\<`, "](", `]\(`).Replace

const generated = "\n<!-- Written by `make generate`. -->\n"
