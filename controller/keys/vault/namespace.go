package vault

import (
	"context"
	"crypto/rand"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// mounts is a path that needs no login. Every server answers it for an existing namespace.
const mounts = "sys/internal/ui/mounts"

// checkNamespace refuses a server without namespaces if one is configured. Such a server ignores a request's namespace
// and answers from its root. To detect that, checkNamespace also asks for a random namespace, which only such a server
// answers. These requests need no login, so no credential reaches the wrong place.
func (c *Client) checkNamespace(ctx context.Context) error {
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
	v := c.anonymousConn()
	v.namespace = name
	s, err := v.read(ctx, mounts)
	if err != nil {
		if f := toFault(err, "look for namespaces"); isDown(f) {
			return false, f
		}
	}
	return err == nil && s != nil, nil
}
