package keyringcli

import (
	"bytes"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

func split() *cobra.Command {
	var need, of int
	var dir string
	c := &cobra.Command{Use: "split [FILE]", Short: "Split a secret among custodians: a PIN, or the recovery share (works offline)",
		Args:    cobra.MaximumNArgs(1),
		Long:    "Reads the secret from the file or from stdin, and writes one file for each custodian. Fewer than --need of them learn nothing about it.",
		Example: "  csm key split csm-recovery.key --need 3 --of 5 --out-dir shares\n  csm key split --need 2 --of 3 --out-dir pin-shares"}
	c.Flags().IntVar(&need, "need", 3, "shares that give the secret back")
	c.Flags().IntVar(&of, "of", 5, "shares to make")
	c.Flags().StringVar(&dir, "out-dir", ".", "folder for the shares")
	c.RunE = func(c *cobra.Command, args []string) error {
		g := term.Of(c)
		path := append(args, "-")[0]
		data, err := cli.ReadInput(g.In, path)
		if err != nil {
			return err
		}
		defer clear(data)

		secret, err := textfile.Decode(path, data)
		if err != nil {
			return err
		}
		defer clear(secret)

		shares, err := shamir.Split(bytes.TrimRight(secret, "\r\n"), need, of)
		if err != nil {
			return err
		}
		files, err := writeShares(dir, shares)
		if err != nil {
			return err
		}
		return g.Print(term.View{Object: files,
			Note: fmt.Sprintf("wrote %d shares, %d of them give the secret back. Give each custodian one, and remove the files here",
				of, need)})
	}
	return c
}

func writeShares(dir string, shares []shamir.Share) (files []string, err error) {
	for _, s := range shares {
		file := filepath.Join(dir, fmt.Sprintf("share-%d.txt", s.Number))
		if err := atomicfile.Create(file, []byte(s.String()+"\n"), 0o600); err != nil {
			return files, fault.Wrap(err, fault.Invalid, "share-file", "cannot write %s", file).
				Do("choose an empty folder that exists, with --out-dir")
		}
		files = append(files, file)
	}
	return files, nil
}

func join() *cobra.Command {
	c := &cobra.Command{Use: "combine FILE...", Short: "Print a secret that was split among custodians (works offline)",
		Args:    cobra.MinimumNArgs(2),
		Example: "  csm key combine share-1.txt share-4.txt share-5.txt > csm-recovery.key"}
	c.RunE = func(c *cobra.Command, args []string) error {
		g := term.Of(c)
		var shares []shamir.Share
		for _, file := range args {
			b, err := cli.ReadInput(g.In, file)
			if err != nil {
				return err
			}
			s, err := shamir.Parse(string(b))
			if err != nil {
				return fault.Wrap(err, fault.Invalid, "bad-share", "%s", file)
			}
			shares = append(shares, s)
		}
		secret, err := shamir.Join(shares)
		if err != nil {
			return err
		}
		defer clear(secret)
		_, err = fmt.Fprintf(g.Out, "%s\n", secret)
		return err
	}
	return c
}
