package printed

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
)

var (
	// formatVerb also matches a field of package cause, such as {node}.
	formatVerb   = regexp.MustCompile(`%[-+#0-9.*\[\]]*[a-z]|\{[a-z]+\}`)
	declaresHelp = regexp.MustCompile(`Flags\(\)\.\w+$|\.\w*VarP?$`)
	// cryptoLabel separates the uses of a key.
	cryptoLabel = regexp.MustCompile(`^csm [a-z ]+ v\d`)
)

// helpFields are the fields that describe a command or a schema step.
var helpFields = map[string]setting{"Short": prose, "Long": prose, "Opens": prose, "Example": script}

// inGo finds the commands in the strings of a Go file.
func inGo(text string) (found []command) {
	files := token.NewFileSet()
	file, _ := parser.ParseFile(files, "", text, parser.SkipObjectResolution) // the compiler reports syntax errors
	add := func(e ast.Expr, s setting) {
		if text := textOf(e); strings.Contains(text, "csm") && !cryptoLabel.MatchString(text) {
			found = append(found, inLines(formatVerb.ReplaceAllString(text, computed), files.Position(e.Pos()).Line, s)...)
		}
	}
	inSum := map[ast.Node]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			if n.Tag != nil {
				add(n.Tag, prose)
				return false
			}
		case *ast.CallExpr: // the help of a flag cannot use backquotes
			return !declaresHelp.MatchString(types.ExprString(n.Fun))
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok && textOf(n.Value) != computed {
				if s, isHelp := helpFields[key.Name]; isHelp {
					add(n.Value, s)
					return false
				}
			}
		case *ast.BinaryExpr:
			inSum[n.X], inSum[n.Y] = n.Op == token.ADD, n.Op == token.ADD
			if n.Op == token.ADD && !inSum[n] {
				add(n, message)
			}
		case *ast.BasicLit:
			if !inSum[n] {
				add(n, message)
			}
		}
		return true
	})
	return found
}

// textOf returns the value of a string, or of a sum of strings.
func textOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.BinaryExpr:
		return textOf(e.X) + textOf(e.Y)
	}
	return computed
}

var (
	webText       = regexp.MustCompile("[`'\">](csm(?:-agent|-controller)? [^`'\"<\n]*)")
	interpolation = regexp.MustCompile(`\$?\{[^}]*\}?`)
	dialogCommand = regexp.MustCompile(`\bcommand=\{|\bcsmCommand\(`)
	wordArray     = regexp.MustCompile(`(?:=>|return|\s[?:]|^[\w.]+,)\s+\[(\s*'[a-z])`)
	webWord       = regexp.MustCompile(`^'([^']*)'$|^\[\s*'(-[\w-]+)',`)
)

// inWeb finds the commands in TypeScript: in texts, and in the arrays of words from which dialogs build theirs.
func inWeb(text string) (found []command) {
	lineAt := func(i int) int { return 1 + strings.Count(text[:i], "\n") }
	for _, at := range webText.FindAllStringSubmatchIndex(text, -1) {
		found = append(found, inLine(interpolation.ReplaceAllString(text[at[2]:at[3]], computed), lineAt(at[2]), message)...)
	}
	for _, at := range dialogCommand.FindAllStringIndex(text, -1) {
		body := strings.Join(elements(text[at[1]:]), ", ")
		for _, array := range wordArray.FindAllStringSubmatchIndex(body, -1) {
			c := command{line: lineAt(at[0]), words: []string{"csm"}, setting: dialog}
			for _, element := range elements(body[array[2]:]) {
				c.words = append(c.words, wordOf(element))
			}
			if len(c.words) > 1 {
				found = append(found, c)
			}
		}
	}
	return found
}

func wordOf(element string) string {
	switch m := webWord.FindStringSubmatch(element); {
	case strings.HasPrefix(element, "..."):
		return ellipsis
	case m == nil:
		return computed
	case m[2] != "":
		return m[2] + "=" + computed
	default:
		return m[1]
	}
}

// elements splits a list at its commas. The text begins after the list's opening bracket.
func elements(text string) (all []string) {
	depth, start := 0, 0
	for i := 0; i < len(text) && depth >= 0; i++ {
		switch text[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 || depth == 0 && text[i] == ',' {
			if element := strings.TrimSpace(text[start:i]); element != "" {
				all = append(all, element)
			}
			start = i + 1
		}
	}
	return all
}
