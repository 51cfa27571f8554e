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
	// CAFiles holds certfile and the files of [certfiles].
	CAFiles           []string
	CertFile, KeyFile string
	// SkipVerify is set by validate = false.
	SkipVerify bool
}

// Read reads the file at path. home replaces ~ in paths.
func Read(path, home string) (Config, error) {
	path = resolve(path, ".", home)
	f, err := readINI(path)
	if err != nil {
		return Config{}, err
	}

	locate := func(name string) string { return resolve(name, filepath.Dir(path), home) }
	ssl, connection := f["ssl"], f["connection"]
	c := Config{Host: connection["hostname"], CertFile: locate(ssl["usercert"]), KeyFile: locate(ssl["userkey"]),
		SkipVerify: strings.EqualFold(ssl["validate"], "false")}
	for _, name := range append(slices.Sorted(maps.Values(f["certfiles"])), ssl["certfile"]) {
		if name != "" {
			c.CAFiles = append(c.CAFiles, locate(name))
		}
	}

	if text := connection["port"]; text != "" {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return Config{}, invalid(path, "port in [connection] is not a number from 1 to 65535", "write only the number on that line")
		}
		c.Port = uint16(port)
	}

	named := locate(f["authentication"]["credentials"])
	credentials, err := readINI(cmp.Or(named, filepath.Join(filepath.Dir(path), "credentials")))
	if err != nil && (named != "" || !errors.Is(err, fs.ErrNotExist)) {
		return Config{}, err
	}

	// This is cqlsh's order of precedence.
	for _, s := range []section{credentials["plain_text_auth"], f["authentication"], credentials["plaintextauthprovider"], f["auth_provider"]} {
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
