package vault

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Scheme is the prefix of a reference to a secret in Vault.
const Scheme = "vault://"

// Reference names one field of a secret: "vault://mount/path#field".
type Reference struct{ Path, Field string }

// ParseReference parses a reference. The mount stays part of Path, because it may contain slashes and only Vault knows
// where it ends.
func ParseReference(s string) (Reference, error) {
	path, field, ok := strings.Cut(strings.TrimPrefix(s, Scheme), "#")
	path = strings.Trim(path, "/")
	if !strings.HasPrefix(s, Scheme) || !ok || field == "" || !strings.Contains(path, "/") || isAmbiguousPath(path) {
		return Reference{}, fault.New(fault.Invalid, "vault-reference", "this is not a reference to a secret in Vault").
			Do("write vault://MOUNT/PATH#FIELD, for example vault://secret/csm/cassandra#password")
	}
	return Reference{path, field}, nil
}

// isAmbiguousPath reports whether a server or a proxy could interpret path as a different one.
func isAmbiguousPath(path string) bool {
	for part := range strings.SplitSeq(path, "/") {
		if part == "" || part == "." || part == ".." {
			return true
		}
	}
	return strings.ContainsAny(path, "?%\\ \t\r\n")
}

// String returns the reference in the form that ParseReference accepts.
func (r Reference) String() string { return Scheme + r.Path + "#" + r.Field }

// Read returns the secret that a reference names, from a key/value engine of version 1 or 2. While Vault is down, it
// returns the last value that it read, for up to cache_for. The caller must zero the secret.
func (c *Client) Read(ctx context.Context, reference string) (keyring.Secret, error) {
	r, err := ParseReference(reference)
	if err != nil {
		return keyring.Secret{}, err
	}
	value, err := c.readField(ctx, r)
	switch f := fault.From(err); {
	case f == nil:
		c.cache.put(r, value, c.clock.Now())
		return keyring.NewSecret([]byte(value)), nil
	case !isDown(f):
		c.cache.invalidate(r)
	default:
		if kept, ok := c.cache.get(r, c.clock.Now(), c.cfg.CacheFor); ok {
			return kept, nil
		}
	}
	return keyring.Secret{}, err
}

// Store writes all fields of a secret to "vault://mount/path" at once. In a version 2 engine this creates a new version.
func (c *Client) Store(ctx context.Context, where string, fields map[string]string) error {
	r, err := ParseReference(where + "#all")
	if err != nil {
		return err
	}
	e, err := c.findEngine(ctx, r.Path)
	if err != nil {
		return err
	}
	body := map[string]any{}
	for k, v := range fields {
		body[k] = v
	}
	if e.versioned {
		body = map[string]any{"data": body}
	}
	_, err = c.run(ctx, writeCall(e.dataPath(r.Path), body))
	return err
}

func (c *Client) readField(ctx context.Context, r Reference) (string, error) {
	e, err := c.findEngine(ctx, r.Path)
	if err != nil {
		return "", err
	}
	path := e.dataPath(r.Path)
	s, err := c.run(ctx, readCall(path))
	if err != nil {
		return "", err
	}
	if s == nil {
		return "", errNotFound(path)
	}
	fields := s.Data
	if e.versioned {
		fields, _ = s.Data["data"].(map[string]any) // nil for a deleted version
	}
	switch v := fields[r.Field].(type) {
	case string:
		return v, nil
	case nil:
		return "", fault.New(fault.NotFound, NotFound, "the secret %s in Vault has no field %.60q", r.Path, r.Field).
			Do("check the reference, and that the newest version of the secret is not deleted")
	}
	return "", fault.New(fault.Invalid, Rejected, "the field %.60q of the secret %s in Vault is not text", r.Field, r.Path).
		Do("store it as a string")
}

func errNotFound(path string) error {
	return fault.New(fault.NotFound, NotFound, "Vault has nothing at %s", path).Do("check the path and that the engine is mounted")
}

// engine is a key/value engine.
type engine struct {
	// mount ends in a slash.
	mount     string
	versioned bool
}

// dataPath returns the API path of a secret.
func (e engine) dataPath(path string) string {
	if e.versioned {
		return e.mount + "data/" + strings.TrimPrefix(path, e.mount)
	}
	return path
}

// findEngine returns the engine that is mounted at a prefix of path. It caches the result.
func (c *Client) findEngine(ctx context.Context, path string) (engine, error) {
	if e, ok := c.cache.getEngine(path); ok {
		return e, nil
	}
	r := readCall(mounts + "/" + path)
	r.what = "read " + path // the permission that is needed is on the secret
	s, err := c.run(ctx, r)
	if err != nil {
		return engine{}, err
	}
	e := engine{mount: stringField(s, "path")}
	if e.mount == "" || !strings.HasPrefix(path+"/", e.mount) {
		return engine{}, errNotFound(path)
	}
	if kind := stringField(s, "type"); kind != "kv" && kind != "generic" {
		return engine{}, fault.New(fault.Invalid, Rejected, "%s in Vault is an engine of type %s, not key/value", e.mount, kind).
			Do("name a secret of a kv engine")
	}
	options, _ := s.Data["options"].(map[string]any)
	e.versioned = options["version"] == "2"
	c.cache.putEngine(e)
	return e, nil
}
