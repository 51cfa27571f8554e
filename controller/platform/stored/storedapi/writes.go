package storedapi

import (
	"context"
	"net/http"
	"reflect"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Create registers POST on the collection. The body B has a field ID, and create gets the new resource's full name.
func Create[T, V, B any](c *Collection[T, V], op Op, create func(ctx context.Context, name string, body B) error) {
	op.Verb, op.Status = "create", http.StatusCreated
	register(c, http.MethodPost, c.path(), op, func(ctx context.Context, in *WriteBody[B]) (*rest.One[V], error) {
		id := reflect.ValueOf(in.Body).FieldByName("ID").String()
		name := rest.Target(ctx) + "/" + id
		if err := c.checkName(name, id); err != nil {
			return nil, err
		}
		return c.answerUnless(ctx, name, create(ctx, name, in.Body))
	})
}

// Update registers POST NAME:update. update gets the resource as it is, and puts its revision into the command.
func Update[T, V, B any](c *Collection[T, V], op Op, update func(ctx context.Context, old T, body B) error) {
	op.Verb = "update"
	Action(c, op, func(ctx context.Context, old T, in *WriteBody[B]) (*rest.One[V], error) {
		return c.answerUnless(ctx, rest.Target(ctx), update(ctx, old, in.Body))
	})
}

// Set registers POST NAME:set, which creates or replaces a resource.
func Set[T, V, B any](c *Collection[T, V], op Op, set func(ctx context.Context, name string, body B) error) {
	op.Verb = "set"
	register(c, http.MethodPost, c.itemPath()+":set", op, func(ctx context.Context, in *WriteBody[B]) (*rest.One[V], error) {
		name := rest.Target(ctx)
		if err := c.checkName(name, resource.Last(name)); err != nil {
			return nil, err
		}
		return c.answerUnless(ctx, name, set(ctx, name, in.Body))
	})
}

// Delete registers DELETE NAME. With the Verb "delete" it registers POST NAME:delete instead.
func Delete[T, V any](c *Collection[T, V], op Op, remove func(ctx context.Context, name string) error) {
	method, path := http.MethodDelete, c.itemPath()
	if op.Verb != "" {
		method, path = http.MethodPost, path+":"+op.Verb
	}
	op.Verb, op.Status = "delete", http.StatusNoContent
	register(c, method, path, op, func(ctx context.Context, _ *Write) (*struct{}, error) { return nil, remove(ctx, rest.Target(ctx)) })
}

// Action registers POST NAME:VERB on a resource that exists. I is Write or WriteBody.
func Action[T, V, I, O any](c *Collection[T, V], op Op, act func(ctx context.Context, row T, in *I) (*O, error)) {
	onResource(c, http.MethodPost, ":"+op.Verb, op, act)
}

// Part registers GET NAME/part for a resource that exists. I is Read or List.
func Part[T, V, I, O any](c *Collection[T, V], part string, op Op, read func(ctx context.Context, row T, in *I) (*O, error)) {
	onResource(c, http.MethodGet, "/"+part, op, read)
}

func onResource[T, V, I, O any](c *Collection[T, V], method, suffix string, op Op, fn func(context.Context, T, *I) (*O, error)) {
	register(c, method, c.itemPath()+suffix, op, func(ctx context.Context, in *I) (*O, error) {
		row, err := c.get(ctx, strings.TrimSuffix(rest.Target(ctx), suffix))
		if err != nil {
			return nil, err
		}
		return fn(ctx, row, in)
	})
}

// checkName refuses a bad ID, and a "-" or another bad ID in the parent.
func (c *Collection[T, V]) checkName(name, id string) error {
	for _, parent := range pathParameters(c.Parent) {
		if err := resource.CheckID(parent, resource.Segment(name, parent+"s")); err != nil {
			return err
		}
	}
	return resource.CheckID(c.Kind.Noun, id)
}

// answerUnless returns the resource, unless the write before it failed.
func (c *Collection[T, V]) answerUnless(ctx context.Context, name string, failed error) (*rest.One[V], error) {
	if failed != nil {
		return nil, failed
	}
	return c.Answer(ctx, name)
}
