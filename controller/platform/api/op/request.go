// Package op has one function for each operation of the REST API. Each returns a Request, which package cli sends.
//
// A function's name argument is the full name of the resource in the path. For a collection it is the name of the parent.
package op

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Request is a call of an operation whose result has the type R.
type Request[R any] struct{ Call }

// Call is what a Request sends.
type Call struct {
	// Path is below /v1/.
	Method, Path string
	Query        url.Values
	Body         any
	// ETag is sent as If-Match, unless it is empty.
	ETag string
	// Err is set if the operation does not take the name that it was given.
	Err error
}

// Page is the result of an operation that lists resources.
type Page[T any] struct {
	Items         []T      `json:"items"`
	NextPageToken string   `json:"nextPageToken,omitempty"`
	Revision      uint64   `json:"revision"`
	Unreachable   []string `json:"unreachable,omitempty"`
}

// File is the result of an operation that returns something other than JSON.
type File []byte

// Empty is the result of an operation that returns nothing.
type Empty struct{}

// As returns r with the result type T, which must decode the same JSON. It is for a caller that also computes such a
// result itself, or that treats several operations alike.
func As[T, R any](r Request[R]) Request[T] { return Request[T](r) }

// With returns r with some options. Request has no other method, because Go compiles each of them again for every result type
// in every package that uses it.
func (r Request[R]) With(options ...Option) Request[R] {
	apply(&r.Call, options)
	return r
}

// An Option changes a call.
type Option func(*Call)

func apply(c *Call, options []Option) {
	c.Query = maps.Clone(c.Query)
	for _, option := range options {
		option(c)
	}
}

// IfMatch makes the controller refuse the request if the resource no longer has this ETag.
func IfMatch(etag string) Option { return func(c *Call) { c.ETag = etag } }

// Filter restricts a list. An empty filter changes nothing.
func Filter(filter string) Option { return parameter("filter", filter) }

// OrderBy orders a list. An empty order changes nothing.
func OrderBy(order string) Option { return parameter("orderBy", order) }

// Linearizable makes a read see all earlier writes, and fail on a controller without a quorum.
func Linearizable() Option { return parameter("consistency", "linearizable") }

// ValidateOnly makes the controller check a change without applying it.
func ValidateOnly() Option { return parameter("validateOnly", "true") }

// Paged asks for at most size items of a list, after the page that returned token.
func Paged(size int, token string) Option {
	return func(c *Call) {
		parameter("pageSize", fmt.Sprint(size))(c)
		parameter("pageToken", token)(c)
	}
}

func parameter(name, value string) Option {
	return func(c *Call) {
		if value != "" {
			c.Query.Set(name, value)
		}
	}
}

type target struct {
	path string
	err  error
}

func named(name, suffix string, patterns ...string) target {
	if slices.ContainsFunc(patterns, func(pattern string) bool { return fitsPattern(name, pattern) }) {
		return target{path: name + suffix}
	}
	return target{name + suffix, fault.New(fault.NotFound, "no-such-path", "%.200q is not a name of the form %s", name, patterns[0]).
		Do("check the name")}
}

// fitsPattern refuses a question mark, which would begin the query.
func fitsPattern(name, pattern string) bool {
	return slices.EqualFunc(strings.Split(name, "/"), strings.Split(pattern, "/"), func(segment, want string) bool {
		return segment == want || strings.HasPrefix(want, "{") && !strings.Contains(segment, "?")
	})
}

// request builds a Request. query is nil or a struct, whose fields are sent if they are required or not zero.
func request[R any](method string, t target, body, query any) Request[R] {
	return Request[R]{newCall(method, t, body, query)}
}

func newCall(method string, t target, body, query any) Call {
	values := url.Values{}
	if query != nil {
		for field, value := range reflect.ValueOf(query).Fields() {
			if list, ok := value.Interface().([]string); ok && len(list) > 0 {
				values.Set(field.Tag.Get("query"), strings.Join(list, ","))
			} else if !ok && (!value.IsZero() || field.Tag.Get("required") != "") {
				values.Set(field.Tag.Get("query"), fmt.Sprint(value))
			}
		}
	}
	return Call{Method: method, Path: t.path, Query: values, Body: withoutNulls(body), Err: t.err}
}

// withoutNulls returns a copy of body whose required lists and maps are empty in place of nil. The API refuses null.
func withoutNulls(body any) any {
	if reflect.ValueOf(body).Kind() != reflect.Struct {
		return body
	}
	filled := reflect.New(reflect.TypeOf(body)).Elem()
	filled.Set(reflect.ValueOf(body))
	for field, value := range filled.Fields() {
		switch {
		case !value.IsZero() || strings.HasSuffix(field.Tag.Get("json"), ",omitzero"):
		case value.Kind() == reflect.Slice && field.Type != reflect.TypeFor[json.RawMessage]():
			value.Set(reflect.MakeSlice(field.Type, 0, 0))
		case value.Kind() == reflect.Map:
			value.Set(reflect.MakeMap(field.Type))
		}
	}
	return filled.Interface()
}
