// Package api holds the types of the REST API, and one method for each operation. Call the methods on a csm.Client.
//
// A field with a list of known values is a plain string, because later releases add values. An optional field of a
// request is a pointer: set it with new("value").
package api

import (
	"context"
	"fmt"
	"iter"
	"net/url"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

// Methods has one method for each operation. Each makes its requests through this function.
type Methods func(ctx context.Context, method, path string, body, result any, opts ...option.Option) error

// fillPath escapes each ID, so that it cannot select another resource or a custom verb.
func fillPath(pattern string, ids ...string) string {
	escaped := make([]any, len(ids))
	for i, id := range ids {
		escaped[i] = strings.ReplaceAll(url.PathEscape(id), ":", "%3A")
	}
	return fmt.Sprintf(pattern, escaped...)
}

func callEmpty(ctx context.Context, m Methods, method, path string, body any, opts []option.Option) error {
	return m(ctx, method, path, body, nil, opts...)
}

func callFile(ctx context.Context, m Methods, method, path string, body any, opts []option.Option) ([]byte, error) {
	var file []byte
	err := m(ctx, method, path, body, &file, opts...)
	return file, err
}

func callJSON[T any](ctx context.Context, m Methods, method, path string, body any, opts []option.Option) (*T, error) {
	result := new(T)
	if err := m(ctx, method, path, body, result, opts...); err != nil {
		return nil, err
	}
	return result, nil
}

// callPages yields the items of all pages. An error is the last thing that it yields.
func callPages[T any](ctx context.Context, m Methods, method, path string, body any, opts []option.Option) iter.Seq2[T, error] {
	type page struct {
		Items         []T
		NextPageToken string
	}
	return func(yield func(T, error) bool) {
		for next := opts; ; {
			p, err := callJSON[page](ctx, m, method, path, body, next)
			if err != nil {
				yield(*new(T), err)
				return
			}
			for _, item := range p.Items {
				if !yield(item, nil) {
					return
				}
			}
			if p.NextPageToken == "" {
				return
			}
			next = append(slices.Clip(opts), option.Query("pageToken", p.NextPageToken))
		}
	}
}
