// Package storedapi serves a stored.Kind over REST: its paged and watchable list, its reads with their ETags, and its writes.
//
// It derives paths, operation IDs and permissions from the declaration. A feature supplies only its bodies and what it does with them.
package storedapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
)

// The parents of a collection.
const (
	System  = "/v1/system"
	Tenant  = "/v1/tenants/{tenant}"
	Cluster = Tenant + "/clusters/{cluster}"
)

// Collection shows the rows T of a Kind as the bodies V.
type Collection[T, V any] struct {
	API    *rest.API
	Store  state.Viewer
	Kind   *stored.Kind[T]
	Parent string
	// Singular names one resource in permissions and operation IDs: "trustRule" gives trustRule:get and getTrustRule.
	Singular string
	// Scope distinguishes the operation IDs of a Kind that has several parents: "System" gives getSystemChannel.
	Scope string
	// Param names the ID in paths; the default is Singular. Example is an ID, and Tag groups the operations in the OpenAPI document.
	Param, Example, Tag string

	// View returns the body of a resource. It may be nil if V is T.
	View func(ctx context.Context, row T) (V, error)
	// Get and List replace the Kind's reads, if the collection also has resources that are not stored.
	Get  func(ctx context.Context, name string) (T, error)
	List func(ctx context.Context, parent string) ([]T, error)
}

// Serve registers the list and the read of one resource, with these summaries. The list shows each caller what they may see.
func (c *Collection[T, V]) Serve(list, get string) {
	c.API.Kind(c.Kind.Collection, func(ctx context.Context, name string) (any, error) {
		one, err := c.Answer(ctx, name)
		return one.Body, err
	})
	op := Op{Verb: "list", ID: "list" + c.Scope + title(c.Kind.Collection), Summary: list}
	rest.Handle(c.API, rest.Filtered(c.API.Watchable(c.operation(http.MethodGet, c.path(), op))), c.permission(op), c.page)
	register(c, http.MethodGet, c.itemPath(), Op{Verb: "get", Summary: get}, func(ctx context.Context, _ *Read) (*rest.One[V], error) {
		return c.Answer(ctx, rest.Target(ctx))
	})
}

// Answer returns the response that holds a resource.
func (c *Collection[T, V]) Answer(ctx context.Context, name string) (*rest.One[V], error) {
	out := &rest.One[V]{}
	row, err := c.get(ctx, name)
	if err != nil {
		return out, err
	}
	if revision := c.Kind.RevisionOf(row); revision != 0 {
		out.ETag = rest.Etag(revision)
	}
	out.Body, err = c.view(ctx, row)
	return out, err
}

func (c *Collection[T, V]) page(ctx context.Context, in *List) (*rest.PageOutput[V], error) {
	if err := rest.PlainList(in.List, c.Kind.Collection); err != nil {
		return nil, err
	}
	rows, err := c.list(ctx, strings.TrimSuffix(rest.Target(ctx), "/"+c.Kind.Collection))
	var failed error
	page, err := rest.Listed(ctx, c.API, in.List, rows, err, func(row T) V {
		v, err := c.view(ctx, row)
		failed = cmp.Or(failed, err)
		return v
	}, c.Kind.NameOf)
	return page, cmp.Or(err, failed)
}

func (c *Collection[T, V]) get(ctx context.Context, name string) (T, error) {
	if c.Get != nil {
		return c.Get(ctx, name)
	}
	return c.Kind.Get(ctx, c.Store, name)
}

func (c *Collection[T, V]) list(ctx context.Context, parent string) ([]T, error) {
	if c.List != nil {
		return c.List(ctx, parent)
	}
	return c.Kind.List(ctx, c.Store, parent)
}

func (c *Collection[T, V]) view(ctx context.Context, row T) (V, error) {
	if c.View != nil {
		return c.View(ctx, row)
	}
	return any(row).(V), nil
}

// Propose applies a command about the named resource, as the caller of the request.
func Propose(ctx context.Context, log state.Log, name string, command proto.Message) error {
	_, err := log.Propose(ctx, state.Proposal{Command: command, Actor: rest.Actor(ctx), Tenant: events.TenantOf(name)})
	return err
}
