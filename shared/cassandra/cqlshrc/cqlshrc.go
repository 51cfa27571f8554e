// Package cqlshrc reads the host, login and certificates from the configuration of cqlsh. Its errors never quote a password.
package cqlshrc

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Config is what a cqlshrc and its credentials file say about connecting.
type Config struct {
	Host           string
	Port           uint16
	User, Password string
	// CAFile serves the hosts that CAFileOf does not list.
	CAFile            string
	CAFileOf          map[string]string
	CertFile, KeyFile string
	// SkipVerify is set by validate = false.
	SkipVerify bool
}

// CAFiles returns the files that cqlsh would use for these hosts, and those of other hosts that exist, which may be peers.
func (c Config) CAFiles(hosts []string) (files []string) {
	for _, host := range hosts {
		files = append(files, cmp.Or(c.CAFileOf[strings.ToLower(host)], c.CAFile))
	}
	for _, name := range append(slices.Collect(maps.Values(c.CAFileOf)), c.CAFile) {
		if _, err := os.Stat(name); err == nil {
			files = append(files, name)
		}
	}

	slices.Sort(files)
	return slices.DeleteFunc(slices.Compact(files), func(name string) bool { return name == "" })
}

// Read reads the file at path. As in cqlsh, the variables CQLSH_HOST, CQLSH_PORT, SSL_CERTFILE and SSL_VALIDATE override it.
func Read(path string, env func(string) string) (Config, error) {
	home := cmp.Or(env("HOME"), env("USERPROFILE"))
	path = resolve(path, ".", home)
	f, err := readINI(path)
	if err != nil {
		return Config{}, err
	}

	locate := func(name string) string { return resolve(name, filepath.Dir(path), home) }
	ssl, connection, authentication := f["ssl"].expanded(), f["connection"].expanded(), f["authentication"].expanded("password")
	c := Config{Host: cmp.Or(env("CQLSH_HOST"), connection["hostname"]), CertFile: locate(ssl["usercert"]), KeyFile: locate(ssl["userkey"]),
		CAFile: locate(ssl["certfile"]), SkipVerify: strings.EqualFold(cmp.Or(env("SSL_VALIDATE"), ssl["validate"]), "false")}

	if name := env("SSL_CERTFILE"); name != "" {
		c.CAFile = locate(name)
	} else if len(f["certfiles"]) > 0 {
		c.CAFileOf = f["certfiles"].expanded()
		for host, name := range c.CAFileOf {
			c.CAFileOf[host] = locate(name)
		}
	}

	if text := cmp.Or(env("CQLSH_PORT"), connection["port"]); text != "" {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return Config{}, invalid(path, "port in [connection], or CQLSH_PORT, is not a number from 1 to 65535", "write only the number")
		}
		c.Port = uint16(port)
	}

	named := locate(authentication["credentials"])
	credentials, err := readINI(cmp.Or(named, filepath.Join(filepath.Dir(path), "credentials")))
	if err != nil && (named != "" || !errors.Is(err, fs.ErrNotExist)) {
		return Config{}, err
	}

	// This is cqlsh's order of precedence.
	logins := []section{credentials["plain_text_auth"].expanded("password"), authentication, credentials["plaintextauthprovider"],
		f["auth_provider"].expanded()}
	for _, s := range logins {
		c.User, c.Password = cmp.Or(c.User, s["username"]), cmp.Or(c.Password, s["password"])
	}
	return c, nil
}

// resolve takes a relative name from the working directory, as cqlsh does, and from dir if it is not there.
func resolve(name, dir, home string) string {
	if rest, ok := strings.CutPrefix(name, "~/"); ok {
		return filepath.Join(home, rest)
	}
	if _, err := os.Stat(name); err == nil || name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}
