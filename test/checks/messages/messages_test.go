// Package messages checks that rewording changes no behaviour: the programs do not search messages, errors or reasons.
//
// It reads syntax only. It follows a text into a local variable, but not into another function.
package messages

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

// exceptions are the files that may search a text, with the reason.
var exceptions = map[string]string{
	// Errors of other programs and libraries.
	"controller/access/ldap/conn.go":               "go-ldap and Active Directory give the cause only as text",
	"controller/access/oidc/identity.go":           "go-oidc has no error types",
	"controller/fleet/agents/push/sshhost/dial.go": "x/crypto/ssh has no type for a failed login",
	"controller/keys/vault/faults.go":              "crypto/tls has no type for a received alert",
	"controller/ledger/keyspace/errors.go":         "crypto/tls has no type for a received alert",
	"controller/platform/consensus/probes.go":      "crypto/tls has no type for a received alert",
	"controller/ops/notify/sender/smtp.go":         "a mail server's extended status is part of its text",
	"shared/cassandra/cql/frame.go":                "Cassandra has one code for a wrong password and for roles that it cannot read",
	"shared/pki/certificate/oldrequest.go":         "crypto/x509 has no types for parse errors",
	"shared/pki/keystore/seen.go":                  "an error of crypto/x509",
	"shared/config/encoding.go":                    "the YAML parser has no types for syntax errors",
	"shared/fault/map.go":                          "gRPC keeps only the text of a failed handshake",

	// These compare two values to avoid printing the same words twice, and expect no particular wording.
	"controller/fleet/fleetcli/why.go":          "omits a condition that the explanation quotes",
	"controller/ops/notify/alert/conditions.go": "omits a name that the message has",

	// Released formats without a field.
	"agent/cli/advise.go":  "the code at the start of a store's detail",
	"agent/cli/hold.go":    "the code at the start of a store's detail",
	"agent/node/stream.go": "the code at the start of a store's detail",
}

var (
	textField      = regexp.MustCompile(`^(Get)?(Message|Error|Reason|Detail|Problem|Remedy|Why|Code)$`)
	stringsMatcher = regexp.MustCompile(`^(Contains|(Has|Cut)(Prefix|Suffix)|Cut|Index|LastIndex|EqualFold|SplitN?)$`)
	regexpMatcher  = regexp.MustCompile(`^(MatchString|Find(All)?String\w*)$`)
)

func isMatcher(call *ast.CallExpr) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if owner, ok := function.X.(*ast.Ident); ok && owner.Name == "strings" {
		return stringsMatcher.MatchString(function.Sel.Name)
	}
	return regexpMatcher.MatchString(function.Sel.Name)
}

// isText reports whether a node is a field or a getter such as f.Message or err.Error().
func isText(n ast.Node) bool {
	if call, ok := n.(*ast.CallExpr); ok && len(call.Args) == 0 {
		n = call.Fun
	}
	field, ok := n.(*ast.SelectorExpr)
	return ok && textField.MatchString(field.Sel.Name)
}

// textVariables returns the names to which a declaration assigns a text.
func textVariables(declaration ast.Decl) (names []string) {
	for n := range ast.Preorder(declaration) {
		assignment, ok := n.(*ast.AssignStmt)
		if !ok {
			continue
		}
		for i, value := range assignment.Rhs {
			if name, ok := assignment.Lhs[i].(*ast.Ident); ok && isText(value) {
				names = append(names, name.Name)
			}
		}
	}
	return names
}

func passesText(call *ast.CallExpr, variables []string) bool {
	for _, argument := range call.Args {
		for n := range ast.Preorder(argument) {
			if name, ok := n.(*ast.Ident); isText(n) || ok && slices.Contains(variables, name.Name) {
				return true
			}
		}
	}
	return false
}

// findSearches returns the places where a file passes a text to a matcher.
func findSearches(t *testing.T, path, source string) (places []token.Position) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for _, declaration := range file.Decls {
		for n := range ast.Preorder(declaration) {
			if call, ok := n.(*ast.CallExpr); ok && isMatcher(call) && passesText(call, textVariables(declaration)) {
				places = append(places, files.Position(call.Pos()))
			}
		}
	}
	return places
}

// readProduct returns the programs' source files by their paths in the repository.
func readProduct(t *testing.T) map[string]string {
	t.Helper()
	repository, sources := os.DirFS(root), map[string]string{}
	read := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == "testdata"):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"):
			return nil
		}

		source, err := fs.ReadFile(repository, path)
		sources[path] = string(source)
		return err
	}

	for _, folder := range []string{"agent", "controller", "shared"} {
		if err := fs.WalkDir(repository, folder, read); err != nil {
			t.Fatal(err)
		}
	}
	return sources
}

func TestNoCodeDecidesByTheTextOfAMessage(t *testing.T) {
	searches := map[string]bool{}
	for path, source := range readProduct(t) {
		for _, place := range findSearches(t, path, source) {
			searches[path] = true
			if exceptions[path] == "" {
				t.Errorf("%s searches a text: compare a code or a field, or parse a released text in platform/health/older", place)
			}
		}
	}

	for path := range exceptions {
		if !searches[path] {
			t.Errorf("%s searches no text: remove it from the exceptions", path)
		}
	}
}

func TestTheCheckTellsSearchesFromOtherUses(t *testing.T) {
	for body, want := range map[string]int{
		`strings.Contains(err.Error(), "x")`:                  1,
		`strings.HasPrefix(fault.From(err).Reason, "x")`:      1,
		`pattern.MatchString(strings.ToLower(m.GetDetail()))`: 1,
		`text := c.Message; strings.Cut(text, ":")`:           1,
		`slices.Contains(reasons, f.Reason)`:                  0,
		`strings.TrimSpace(c.Message)`:                        0,
		`strings.HasPrefix(u.Path, "/")`:                      0,
	} {
		if got := len(findSearches(t, "example.go", "package p; func f() {"+body+"}")); got != want {
			t.Errorf("%s: got %d searches, want %d", body, got, want)
		}
	}
}
