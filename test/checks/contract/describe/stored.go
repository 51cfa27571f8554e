package describe

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// stored finds the texts that commands write into the replicated state. It leaves out refusals, whose wording is not replicated.
func stored(source string) ([]contract.Block, error) {
	found := map[string]bool{}
	err := filepath.WalkDir(filepath.Join(source, "controller"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			return err
		}

		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil && applies(f) {
				textsExceptRefusals(f.Body, found)
			}
		}
		return nil
	})
	return []contract.Block{textBlock("stored", found)}, err
}

func textBlock(name string, texts map[string]bool) contract.Block {
	b := contract.Block{Name: name}
	for _, text := range slices.Sorted(maps.Keys(texts)) {
		b.Members = append(b.Members, contract.Member{Name: strings.ReplaceAll(strconv.Quote(text), "|", `\x7c`)}) // | separates facts
	}
	return b
}

// textsExceptRefusals is like texts, but skips the arguments of fault.New and Do. A function that encodes a fault into its
// reply stores the wording, so it keeps them.
func textsExceptRefusals(body ast.Node, found map[string]bool) {
	own, refusals, encodes := map[string]bool{}, map[string]bool{}, false
	texts(body, own)
	ast.Inspect(body, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			if s, ok := call.Fun.(*ast.SelectorExpr); ok {
				encodes = encodes || s.Sel.Name == "EncodeFault"
				if wordsRefusal(s) {
					texts(call, refusals)
				}
			}
		}
		return true
	})
	for text := range own {
		if encodes || !refusals[text] {
			found[text] = true
		}
	}
}

// wordsRefusal reports whether the arguments of a function are the message or the remedy of a fault.
func wordsRefusal(s *ast.SelectorExpr) bool {
	return slices.Contains([]string{"New", "Do", "NotUpgraded"}, s.Sel.Name)
}

// applies reports whether a function gets the state to change: a parameter or receiver of the type *state.Apply.
func applies(f *ast.FuncDecl) bool {
	fields := f.Type.Params.List
	if f.Recv != nil {
		fields = slices.Concat(f.Recv.List, fields)
	}
	return slices.ContainsFunc(fields, func(p *ast.Field) bool {
		pointer, ok := p.Type.(*ast.StarExpr)
		if !ok {
			return false
		}
		name, ok := pointer.X.(*ast.SelectorExpr)
		return ok && name.Sel.Name == "Apply"
	})
}

// query finds SQL, which changes the state but does not stand in it.
var query = regexp.MustCompile(`\b(SELECT|INSERT|UPDATE|DELETE|WHERE|FROM|VALUES|CONFLICT|AND|ORDER BY)\b`)

func texts(body ast.Node, found map[string]bool) {
	ast.Inspect(body, func(n ast.Node) bool {
		if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
			text, err := strconv.Unquote(l.Value)
			if err == nil && strings.Contains(strings.TrimSpace(text), " ") && !query.MatchString(text) {
				found[text] = true
			}
		}
		return true
	})
}
