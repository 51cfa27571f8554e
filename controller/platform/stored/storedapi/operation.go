package storedapi

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Op describes an operation. Only Summary is required.
type Op struct {
	Summary, Description string
	// Verb gives the operation its ID and its permission, unless these are set.
	Verb, ID, Permission string
	// Status is that of success, if it is not the usual one.
	Status int
	// Danger makes users confirm the operation.
	Danger *rest.Danger
}

// The inputs of operations. A handler takes the names in the path from rest.Target.
type (
	// Read is the input of a read.
	Read struct {
		Path
		rest.Read
	}
	// List is the input of a list.
	List struct {
		Path
		rest.List
	}
	// Write is the input of a write without a body.
	Write struct {
		Path
		rest.Created
	}
	// WriteBody is the input of a write with the body B.
	WriteBody[B any] struct {
		Path
		rest.Created
		Body B
	}
)

// Path checks the parameters in a request's path, so that rest.Target is the name that the caller meant.
type Path struct{}

const maxID = 63

// Resolve implements huma.Resolver.
func (Path) Resolve(ctx huma.Context) (problems []error) {
	for _, name := range pathParameters(ctx.Operation().Path) {
		if id := ctx.Param(name); len(id) > maxID || strings.ContainsAny(id, "/:%") {
			problems = append(problems, &huma.ErrorDetail{Location: "path." + name, Message: "expected an ID of at most 63 characters"})
		}
	}
	return problems
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

func pathParameters(path string) (names []string) {
	for _, braced := range pathParameter.FindAllString(path, -1) {
		names = append(names, strings.Trim(braced, "{}"))
	}
	return names
}

func (c *Collection[T, V]) path() string     { return c.Parent + "/" + c.Kind.Collection }
func (c *Collection[T, V]) param() string    { return cmp.Or(c.Param, c.Singular) }
func (c *Collection[T, V]) itemPath() string { return c.path() + "/{" + c.param() + "}" }

func (c *Collection[T, V]) permission(op Op) string {
	return cmp.Or(op.Permission, c.Singular+":"+op.Verb)
}

func (c *Collection[T, V]) operation(method, path string, op Op) huma.Operation {
	out := huma.Operation{OperationID: cmp.Or(op.ID, op.Verb+c.Scope+title(c.Singular)), Method: method, Path: path, Tags: []string{c.Tag},
		Summary: op.Summary, Description: op.Description, DefaultStatus: op.Status}
	for _, name := range pathParameters(path) {
		p := &huma.Param{In: "path", Name: name, Required: true, Schema: &huma.Schema{Type: huma.TypeString, MaxLength: new(maxID)}}
		switch name {
		case "tenant":
			p.Description = "a tenant; - reads across all"
			p.Schema.Description = p.Description
		case c.param():
			p.Schema.Examples = []any{c.Example}
		case "application":
			p.Schema.Examples = []any{"orders"}
		}
		out.Parameters = append(out.Parameters, p)
	}
	return out
}

func register[T, V, I, O any](c *Collection[T, V], method, path string, op Op, fn func(context.Context, *I) (*O, error)) {
	operation := c.operation(method, path, op)
	rest.Handle(c.API, operation, c.permission(op), fn)
	if op.Danger != nil {
		c.API.Dangerous(*op.Danger, operation.OperationID)
	}
}

func title(word string) string { return strings.ToUpper(word[:1]) + word[1:] }
