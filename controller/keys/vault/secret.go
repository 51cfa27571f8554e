package vault

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Scheme begins the reference of a secret in Vault.
const Scheme = "vault://"

// Reference names one field of a secret: "vault://mount/path#field".
type Reference struct{ Path, Field string }

// ParseReference reads a reference. The mount may have slashes, so it stays a part of the path; Vault says where it ends.
func ParseReference(s string) (Reference, error) {
	path, field, ok := strings.Cut(strings.TrimPrefix(s, Scheme), "#")
	path = strings.Trim(path, "/")
	if !strings.HasPrefix(s, Scheme) || !ok || field == "" || !strings.Contains(path, "/") || unclean(path) {
		return Reference{}, fault.New(fault.Invalid, "vault-reference", "this is not a reference to a secret in Vault").
			Do("write vault://MOUNT/PATH#FIELD, for example vault://secret/csm/cassandra#password")
	}
	return Reference{path, field}, nil
}

// unclean finds what a server or a proxy could take for another path.
func unclean(path string) bool {
	for part := range strings.SplitSeq(path, "/") {
		if part == "" || part == "." || part == ".." {
			return true
		}
	}
	return strings.ContainsAny(path, "?%\\ \t\r\n")
}

// String is the reference as it is written.
func (r Reference) String() string { return Scheme + r.Path + "#" + r.Field }

// Read returns the secret that a reference names, from a key/value engine of version 1 or 2. While Vault does not answer it gives what it
// read last, up to cache_for after that. The caller zeroes the secret.
func (c *Client) Read(ctx context.Context, reference string) (keyring.Secret, error) {
	r, err := ParseReference(reference)
	if err != nil {
		return keyring.Secret{}, err
	}
	value, err := c.fetch(ctx, r)
	switch f := fault.From(err); {
	case f == nil:
		c.cache.put(r, value, c.clock.Now())
		return keyring.NewSecret([]byte(value)), nil
	case !down(f):
		c.cache.drop(r)
	default:
		if kept, ok := c.cache.get(r, c.clock.Now(), c.cfg.CacheFor); ok {
			return kept, nil
		}
	}
	return keyring.Secret{}, err
}

// Store writes the fields of a secret at "vault://mount/path", all of them at once. In an engine of version 2 this is a new version.
func (c *Client) Store(ctx context.Context, where string, fields map[string]string) error {
	r, err := ParseReference(where + "#all")
	if err != nil {
		return err
	}
	e, err := c.engine(ctx, r.Path)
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
	_, err = c.run(ctx, write(e.data(r.Path), body))
	return err
}

func (c *Client) fetch(ctx context.Context, r Reference) (string, error) {
	e, err := c.engine(ctx, r.Path)
	if err != nil {
		return "", err
	}
	path := e.data(r.Path)
	s, err := c.run(ctx, read(path))
	if err != nil {
		return "", err
	}
	if s == nil {
		return "", nothing(path)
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

func nothing(path string) error {
	return fault.New(fault.NotFound, NotFound, "Vault has nothing at %s", path).Do("check the path and that the engine is mounted")
}

// engine is a key/value engine.
type engine struct {
	// mount ends in a slash.
	mount     string
	versioned bool
}

// data returns the API path of a secret's path.
func (e engine) data(path string) string {
	if e.versioned {
		return e.mount + "data/" + strings.TrimPrefix(path, e.mount)
	}
	return path
}

// engine asks once under which mount a path lies and of which version it is.
func (c *Client) engine(ctx context.Context, path string) (engine, error) {
	if e, ok := c.cache.engine(path); ok {
		return e, nil
	}
	r := read(mounts + "/" + path)
	r.what = "read " + path // that is what needs permission
	s, err := c.run(ctx, r)
	if err != nil {
		return engine{}, err
	}
	e := engine{mount: text(s, "path")}
	if e.mount == "" || !strings.HasPrefix(path+"/", e.mount) {
		return engine{}, nothing(path)
	}
	if kind := text(s, "type"); kind != "kv" && kind != "generic" {
		return engine{}, fault.New(fault.Invalid, Rejected, "%s in Vault is an engine of type %s, not key/value", e.mount, kind).
			Do("name a secret of a kv engine")
	}
	options, _ := s.Data["options"].(map[string]any)
	e.versioned = options["version"] == "2"
	c.cache.putEngine(e)
	return e, nil
}
