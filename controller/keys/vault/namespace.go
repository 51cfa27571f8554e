package vault

import (
	"context"
	"crypto/rand"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// mounts is a path that needs no login. Every server answers it for an existing namespace.
const mounts = "sys/internal/ui/mounts"

// proveNamespaces refuses a server without namespaces where one is configured. Such a server ignores the namespace of a request and
// answers from its root, so it is asked for a namespace that cannot exist too: one that answers all the same has none. The questions need
// no login, so no credential goes to the wrong place.
func (c *Client) proveNamespaces(ctx context.Context) error {
	if c.cfg.Namespace == "" {
		return nil
	}
	invented, err := c.hasNamespace(ctx, "csm-"+strings.ToLower(rand.Text()))
	if err != nil {
		return err
	}
	if invented {
		return fault.New(fault.Refused, NoNamespaces, "this Vault has no namespaces and would answer for %.100q from its root",
			c.cfg.Namespace).
			Do("leave out vault.namespace, or use OpenBao 2.3, Vault Enterprise or a newer version of them")
	}
	if ours, err := c.hasNamespace(ctx, c.cfg.Namespace); ours || err != nil {
		return err
	}
	return fault.New(fault.NotFound, NotFound, "Vault has no namespace %.100q", c.cfg.Namespace).
		Do("correct vault.namespace, or create the namespace")
}

func (c *Client) hasNamespace(ctx context.Context, name string) (bool, error) {
	v := c.anonymous()
	v.namespace = name
	s, err := v.read(ctx, mounts)
	if err != nil {
		if f := explain(err, "look for namespaces"); down(f) {
			return false, f
		}
	}
	return err == nil && s != nil, nil
}
