package bundlecli

import (
	"crypto"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// output is the file that a bundle is saved in.
type output struct {
	path    string
	replace bool
}

func (o *output) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&o.path, "out", "", "file to write (default secure-connect-BUNDLE.zip)")
	c.Flags().BoolVar(&o.replace, "replace", false, "replace the file if it exists")
}

// prepare checks that the file can be written, because a download works only once.
func (o *output) prepare(id string) error {
	o.path = cli.Pick(o.path, bundlefile.FileName(id))
	if info, err := os.Lstat(o.path); err == nil && (!o.replace || !info.Mode().IsRegular()) {
		return fault.New(fault.Invalid, "file-exists", "%s exists", o.path).Do("name another file with --out; --replace replaces a regular file")
	}
	probe, err := os.CreateTemp(filepath.Dir(o.path), ".csm")
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", o.path).Do("name another file with --out")
	}
	probe.Close()
	return os.Remove(probe.Name())
}

// download saves a version, or the newest one if version is 0. key is added to the file unless it is nil.
func (o *output) download(s *cli.Session, name string, version int, key crypto.Signer) error {
	file, _, err := cli.Send(s, op.DownloadBundle(name, api.DownloadBundleBody{Version: version}))
	if err != nil || s.DryRun {
		return err
	}
	if key != nil {
		if file.Archive, err = bundlefile.AddKey(file.Archive, key); err != nil {
			return err
		}
	}
	write := atomicfile.Create
	if o.replace {
		write = replace
	}
	if err := write(o.path, file.Archive, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", o.path)
	}
	s.Say("wrote %s", o.path)
	return nil
}

// replace keeps the owner and mode of a file where it can. It must not fail over them, because a download works only once.
func replace(path string, data []byte, mode os.FileMode) error {
	if atomicfile.Update(path, data) == nil {
		return nil
	}
	return atomicfile.Replace(path, data, mode)
}

// Download saves the newest version of a bundle, given by its full name, in a new file. An empty path means the usual name.
func Download(s *cli.Session, name, path string) error { return (&output{path: path}).save(s, name) }

func (o *output) save(s *cli.Session, name string) error {
	if err := o.prepare(resource.Last(name)); err != nil {
		return err
	}
	return o.download(s, name, 0, nil)
}

func download(a *cli.App) *cobra.Command {
	var o output
	c := onBundle(a, "download", "Save the newest version of a bundle; this works once",
		"  csm bundle download orders-prod-eu --out orders.zip")
	o.addFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error { return o.save(s, nameOf(s, args[0])) })
}

func link(a *cli.App) *cobra.Command {
	c := onBundle(a, "link", "Print a link that downloads a waiting version once, without a login",
		"  csm bundle link orders-prod-eu --ttl 8h")
	c.Long = "The link is a secret. It replaces any earlier link to that version."
	lifetime := c.Flags().String("ttl", "1h", "lifetime of the link")
	return a.Run(c, func(s *cli.Session, args []string) error { return printLink(s, nameOf(s, args[0]), *lifetime) })
}

func printLink(s *cli.Session, name, lifetime string) error {
	return cli.PrintSend(s, op.LinkBundle(name, api.LinkBundleBody{Lifetime: lifetime}), func(s *cli.Session, l api.BundleLink) term.View {
		server := strings.TrimSuffix(s.Target.Servers[0], "/")
		if !strings.Contains(server, "://") {
			server = "https://" + server
		}
		s.Say("this link downloads the bundle %s once, until %s", resource.Last(name), s.At(l.ExpireTime))
		return term.View{Text: server + l.Path + "\n"}
	})
}
