package cli

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"
	xterm "golang.org/x/term"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// StoreFile is a file of certificates, and perhaps their key, as the flags of a command describe it.
type StoreFile struct {
	Format, Out, PasswordFile, Alias string
	// KeyForm is the encoding of a post-quantum key. Only some commands have a flag for it.
	KeyForm string

	format   keystore.FileFormat
	password []byte
}

// Flags adds the flags, with help for the formats that make sense.
func (f *StoreFile) Flags(c *cobra.Command, formats ...keystore.FileFormat) {
	var names []string
	for _, n := range formats {
		names = append(names, string(n))
	}
	c.Flags().StringVar(&f.Format, "format", "", strings.Join(names, ", ")+" (default pem)")
	c.Flags().StringVar(&f.Out, "out", "", "write to this file")
	c.Flags().StringVar(&f.PasswordFile, "password-file", "",
		"file with the password of the keystore or truststore, - for stdin (default: ask)")
	c.Flags().StringVar(&f.Alias, "alias", "", "name of the entry in a keystore or truststore")
	_ = c.RegisterFlagCompletionFunc("format", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return names, cobra.ShellCompDirectiveNoFileComp
	})
}

// Prepare validates the flags early, before the command requests something that the controllers return only once.
// withKey means that the file will hold a private key.
func (f *StoreFile) Prepare(s *Session, withKey bool) (err error) {
	if f.format, err = keystore.ParseFileFormat(f.Format); err != nil {
		return err
	}
	switch {
	case withKey && !f.format.TakesKey():
		return fault.New(fault.Invalid, "key-not-taken", "a file of format %s holds no private key", f.format).
			Do("choose pem, pkcs12 or jks")
	case !withKey && f.format.NeedsKey():
		return fault.New(fault.Invalid, "no-key", "a file of format %s needs the private key", f.format).
			Do("name the file of the private key with --key-file, or choose pkcs7, truststore or truststore-jks for certificates alone")
	case f.Out == "" && withKey:
		return fault.New(fault.Invalid, "no-out", "a private key is written to a file only").Do("add --out FILE")
	case f.Out == "" && !f.format.Text() && term.Terminal(s.Out):
		return fault.New(fault.Invalid, "no-out", "a file of format %s cannot be shown on a terminal", f.format).Do("add --out FILE")
	case !f.format.HasPassword() && f.PasswordFile != "":
		return fault.New(fault.Invalid, "no-password", "a file of format %s has no password", f.format).
			Do("leave --password-file out, or choose a keystore or truststore")
	}
	if withKey {
		if err := Unused(f.Out); err != nil {
			return err
		}
	}
	if f.format.HasPassword() {
		if f.password, err = s.NewPassword(f.PasswordFile); err != nil {
			return err
		}
		return keystore.CheckFilePassword(f.password)
	}
	return nil
}

// Trusts says whether the file holds anchors instead of a chain.
func (f *StoreFile) Trusts() bool { return f.format.Trusts() }

// Write writes the file; call Prepare first. A file with a key is readable only by its owner and never replaces another
// file.
func (f *StoreFile) Write(s *Session, key crypto.Signer, certs []*x509.Certificate) error {
	data, err := keystore.Contents{Certificates: certs, Key: key, KeyForm: certificate.KeyForm(f.KeyForm),
		Password: f.password, Alias: f.Alias}.Encode(f.format)
	if err != nil {
		return err
	}
	switch {
	case f.Out == "":
		_, err = s.Out.Write(data)
		return err
	case key != nil:
		defer clear(data)
		return WriteKey(s, f.Out, data)
	}
	if err := os.WriteFile(f.Out, data, 0o644); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "the file cannot be written").Do("name another with --out")
	}
	s.Say("wrote %s", f.Out)
	return nil
}

// Unused returns an error if path exists, because the file may hold the only copy of another key.
func Unused(path string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fault.New(fault.Invalid, "file-exists", "%s exists, and a private key never replaces a file", path).
		Do("name another file, or move this one away")
}

// WriteKey writes a file with a private key.
func WriteKey(s *Session, path string, data []byte) error {
	if err := atomicfile.Create(path, data, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", path).Do("name another file")
	}
	s.Say("wrote %s", path)
	return nil
}

// NewPassword is like Password, for a new keystore. If file is empty, it prompts the user twice.
func (s *Session) NewPassword(file string) ([]byte, error) {
	if file != "" {
		b, err := s.Password(file)
		if len(bytes.TrimSpace(b)) != len(b) {
			return nil, fault.New(fault.Invalid, "bad-password",
				"the password in %s begins or ends with a blank, which is hard to see and to type", file).Do("remove the blank")
		}
		return b, err
	}
	in, ok := s.In.(*os.File)
	if !ok || !term.Terminal(in) || !term.Terminal(s.Err) {
		return nil, fault.New(fault.Invalid, "no-password", "a keystore or truststore needs a password").
			Do("name a file that holds it with --password-file")
	}
	ask := func(what string) ([]byte, error) {
		fmt.Fprint(s.Err, what)
		defer fmt.Fprintln(s.Err)
		return xterm.ReadPassword(int(in.Fd()))
	}
	first, err := ask("password of the new file: ")
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-password", "the password cannot be read").Do("use --password-file")
	}
	again, err := ask("the same again: ")
	if err != nil || !bytes.Equal(first, again) {
		return nil, fault.New(fault.Invalid, "no-password", "the two passwords differ").Do("run the command again")
	}
	return first, nil
}
