package mutants

import (
	"bytes"
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// An edit is a mutant that no dropped operand gives, or that lies outside the places. old stands once in the file, within a function.
type edit struct{ file, old, new string }

var edits = slices.Concat(rotationEdits, restartEdits, securingEdits)

// mutant puts an edited copy of the function's body at the beginning of that body.
func (e edit) mutant() (mutant, error) {
	s, err := readSource(e.file)
	if err != nil {
		return mutant{}, err
	}
	if n := bytes.Count(s.text, []byte(e.old)); n != 1 {
		return mutant{}, fmt.Errorf("%s has %d times\n\t%s", e.file, n, e.old)
	}
	edited := bytes.Replace(s.text, []byte(e.old), []byte(e.new), 1)

	var found mutant
	ast.Inspect(s.syntax, func(n ast.Node) bool {
		signature, body := functionAt(n)
		if body == nil {
			return true
		}

		opens, closes := s.offset(body.Lbrace)+1, s.offset(body.Rbrace)
		if !bytes.HasPrefix(edited, s.text[:opens]) || !bytes.HasSuffix(edited, s.text[closes:]) {
			return false
		}

		code := edited[opens : closes+len(edited)-len(s.text)]
		call := fmt.Sprintf("func() {%s}(); return", code)
		if signature.Results != nil {
			call = fmt.Sprintf("return func() %s {%s}()", s.quote(signature.Results), code)
		}

		name := strings.Join(strings.Fields(fmt.Sprintf("%s: %s -> %s", e.file, e.old, e.new)), " ")
		found = mutant{name: name, file: e.file, line: 1 + bytes.Count(s.text[:opens], []byte("\n")), isEdit: true,
			start: opens, end: opens, before: fmt.Sprintf("\nif isMutant(%s) { %s }\n", numberMark, call)}
		return false
	})

	if found.name == "" {
		return mutant{}, fmt.Errorf("%s has this outside a function:\n\t%s", e.file, e.old)
	}
	return found, nil
}

// functionAt returns nil unless n declares a function, or is a literal of one.
func functionAt(n ast.Node) (*ast.FuncType, *ast.BlockStmt) {
	switch f := n.(type) {
	case *ast.FuncDecl:
		return f.Type, f.Body
	case *ast.FuncLit:
		return f.Type, f.Body
	}
	return nil, nil
}
