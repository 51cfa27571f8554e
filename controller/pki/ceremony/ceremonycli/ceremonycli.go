// Package ceremonycli implements `csm ca ceremony`. It works only on files and never contacts a controller.
package ceremonycli

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	xterm "golang.org/x/term"

	"github.com/cassandra-security-manager/csm/controller/pki/ceremony"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// Command is the noun ceremony.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("ceremony", "Make and use a root CA on a machine without a network", witness(), plan(), run(a), sign(a), verify(a))
}

func witness() *cobra.Command {
	var out string
	c := &cobra.Command{Use: "witness NAME", Short: "Make the key of a witness, and print its line for the plan", Args: cobra.ExactArgs(1),
		Long:    "The witness keeps the file, for example on a USB stick, and brings it to each session. It signs the transcript and nothing else.",
		Example: "  csm ca ceremony witness dora --out /media/dora/witness.key"}
	c.Flags().StringVar(&out, "out", "", "write the private key to this file")
	_ = c.MarkFlagRequired("out")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		file, line, err := ceremony.NewWitness(args[0])
		if err != nil {
			return err
		}
		defer clear(file)
		if _, err := os.Lstat(out); !errors.Is(err, fs.ErrNotExist) {
			return fault.New(fault.Conflict, "file-exists", "%s exists", out).
				Do("choose another name: a witness who loses the key cannot sign for it")
		}
		if err := atomicfile.Replace(out, file, 0o600); err != nil {
			return fault.Wrap(err, fault.Invalid, "no-file", "the key cannot be written").
				Do("check that the medium is mounted and can be written")
		}
		return term.Of(cmd).Print(term.View{Object: map[string]string{"line": line}, Text: line + "\n"})
	}
	return c
}

func readPlan(path string, rehearsal bool) (*ceremony.Plan, error) {
	text, err := cli.ReadFile(nil, path, ceremony.MaxPlan)
	if err != nil {
		return nil, err
	}
	return ceremony.ReadPlan(filepath.Base(path), text, rehearsal)
}

func plan() *cobra.Command {
	var rehearsal bool
	c := &cobra.Command{Use: "plan FILE", Short: "Check the file of a ceremony, and print what it makes and the hash to read aloud",
		Args:    cobra.ExactArgs(1),
		Long:    "csm signs each certificate that the plan describes with a throw-away key and validates it. Nothing is written.",
		Example: "  csm ca ceremony plan root.yaml\n  csm ca ceremony plan root.yaml --rehearsal"}
	c.Flags().BoolVar(&rehearsal, "rehearsal", false, "plan a rehearsal: it has another hash, and makes nothing that can be used")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		g := term.Of(cmd)
		p, err := readPlan(args[0], rehearsal)
		if err != nil {
			return err
		}
		if err := p.Lint(g.Now()); err != nil {
			return err
		}
		words := p.Words()
		err = g.Print(term.View{Object: map[string]any{"planHash": p.Hash(), "rehearsal": rehearsal, "words": words},
			Text: strings.Join(words, "\n") + "\n\nplan " + p.Hash() + "\n"})
		if err != nil {
			return err
		}
		return p.CheckNewRoot() // last: an existing root still needs the hash to sign
	}
	return c
}

// meeting holds the flags of run and sign.
type meeting struct {
	folder, operator, pin string
	rehearsal             bool
	shares, witnesses     []string
}

func (m *meeting) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&m.folder, "dir", "", "folder of the ceremony")
	f.StringVar(&m.operator, "operator", "", "name of the person who types, for the transcript")
	f.BoolVar(&m.rehearsal, "rehearsal", false, "rehearse: what is made has REHEARSAL in its name and expires after 7 days")
	f.StringArrayVar(&m.witnesses, "witness", nil, "file with the key of a witness; repeat for each")
	f.StringVar(&m.pin, "pin", "", "PIN of the token, file:/path or env:NAME (default: csm asks for it)")
	_, _ = c.MarkFlagRequired("dir"), c.MarkFlagRequired("operator")
}

// session checks the hash of the plan before anything else is read.
func (m *meeting) session(a *cli.App, cmd *cobra.Command, file string, checked bool) (*ceremony.Session, error) {
	g := term.Of(cmd)
	p, err := readPlan(file, m.rehearsal)
	if err != nil {
		return nil, err
	}
	if checked {
		if err := p.CheckHash(a.Plan); err != nil {
			return nil, err
		}
	}
	s := &ceremony.Session{Folder: m.folder, Plan: p, Operator: m.operator, Log: g.Err, Now: g.Now, Program: term.Version}
	for _, path := range m.witnesses {
		text, err := cli.ReadFile(nil, path, 1<<16)
		if err != nil {
			return nil, err
		}
		w, err := p.ReadWitness(text)
		if err != nil {
			return nil, fault.Wrap(err, fault.From(err).Code, fault.From(err).Reason, "%s", path).Do("%s", fault.From(err).Remedy)
		}
		s.Witnesses = append(s.Witnesses, w)
	}
	for _, share := range m.shares {
		name, path, named := strings.Cut(share, "=")
		if !named || strings.ContainsRune(name, filepath.Separator) {
			s.SharePaths = append(s.SharePaths, share)
			continue
		}
		if s.Shares == nil {
			s.Shares = map[string]string{}
		}
		s.Shares[name] = path
	}
	if p.Keep.Token != nil && checked {
		s.PIN, err = m.readPIN(g)
	}
	return s, err
}

func (m *meeting) readPIN(g *term.Global) (pin []byte, err error) {
	switch f, ok := g.In.(*os.File); {
	case m.pin != "":
		pin, err = config.Reference(m.pin).Resolve()
	case ok && term.Terminal(f):
		g.Say("PIN of the token (it is not shown):")
		pin, err = xterm.ReadPassword(int(f.Fd()))
	default:
		if pin, err = cli.ReadFile(g.In, "-", 1<<10); err == nil {
			pin, err = textfile.Decode("-", pin)
		}
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-pin", "the PIN cannot be read").Do("type it, or name its file: --pin file:/path")
	}
	return bytes.TrimRight(pin, "\r\n"), nil
}

func run(a *cli.App) *cobra.Command {
	var m meeting
	c := &cobra.Command{Use: "run FILE", Short: "Make the root that a plan describes", Args: cobra.ExactArgs(1),
		Long: "Makes the keys, gives each custodian a share, makes the certificate, and has the root and the witnesses sign the transcript. After a power cut the\n" +
			"same command continues where it stopped. When the root exists, it changes nothing.",
		Example: "  csm ca ceremony run root.yaml --plan 3f2a-… --dir root-2026 --operator eve --witness /media/dora/witness.key \\\n" +
			"    --share alice=/media/alice/root.share --share bob=/media/bob/root.share --share carol=/media/carol/root.share"}
	m.flags(c)
	c.Flags().StringArrayVar(&m.shares, "share", nil, "NAME=FILE: where the share of a custodian goes; repeat for each custodian")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := m.session(a, cmd, args[0], true)
		if err != nil {
			return err
		}
		defer clear(s.PIN)
		done, err := s.Run(cmd.Context())
		if err != nil {
			return err
		}
		note := "the root is made; run `csm ca ceremony verify " + m.folder + "` and compare its output"
		if done.Before {
			note = "the root was made before; nothing was changed"
		}
		return m.print(term.Of(cmd), done, note)
	}
	return c
}

func (m *meeting) print(g *term.Global, done *ceremony.Done, note string) error {
	var files []string
	for _, f := range done.Files {
		files = append(files, filepath.Join(m.folder, f))
	}
	return g.Print(term.View{Object: map[string]any{"files": files}, Text: strings.Join(files, "\n") + "\n", Note: note})
}

func sign(a *cli.App) *cobra.Command {
	var m meeting
	var requests, cross, lists []string
	c := &cobra.Command{Use: "sign FILE", Short: "Sign requests of CAs, cross-certificates and revocation lists with the root",
		Args: cobra.ExactArgs(1),
		Long: "FILE is the plan: that of the root, or a later one with other rules and witnesses and the same sections root and keep. With --dry-run csm shows\n" +
			"what would be signed, and needs no share and no PIN. Either everything is permitted by the plan, or nothing is signed.",
		Example: "  csm ca ceremony sign root.yaml --dir root-2026 --operator eve --request issuer.csr --witness /media/dora/witness.key --dry-run\n" +
			"  csm ca ceremony sign root.yaml --plan 3f2a-… --dir root-2026 --operator eve --request issuer.csr --witness /media/dora/witness.key \\\n" +
			"    --share /media/alice/root.share --share /media/carol/root.share"}
	m.flags(c)
	f := c.Flags()
	f.StringArrayVar(&m.shares, "share", nil, "file with the share of a custodian; repeat for each")
	f.StringArrayVar(&requests, "request", nil, "file with the request of a CA, PEM or DER; repeat for each")
	f.StringArrayVar(&cross, "cross", nil, "file with the certificate of another root, for a cross-certificate; repeat for each")
	f.StringArrayVar(&lists, "crl", nil, "YAML file that asks for a revocation list")
	c.MarkFlagsOneRequired("request", "cross", "crl")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		g := term.Of(cmd)
		s, err := m.session(a, cmd, args[0], !a.DryRun)
		if err != nil {
			return err
		}
		defer clear(s.PIN)
		var orders []ceremony.Order
		for _, of := range []struct {
			kind  ceremony.Kind
			files []string
		}{{ceremony.CASigned, requests}, {ceremony.CrossSigned, cross}, {ceremony.ListSigned, lists}} {
			for _, file := range of.files {
				o, err := ceremony.ReadOrder(of.kind, file)
				if err != nil {
					return err
				}
				orders = append(orders, o)
			}
		}
		if a.DryRun {
			return try(g, s, orders)
		}
		done, err := s.Sign(cmd.Context(), orders)
		if err != nil {
			return err
		}
		return m.print(g, done, "signed; carry these files out, with the certificate of the root")
	}
	return c
}

func try(g *term.Global, s *ceremony.Session, orders []ceremony.Order) error {
	trials, err := s.Try(orders)
	if err != nil {
		return err
	}
	var words []string
	for _, t := range trials {
		words = append(words, t.Words())
	}
	return g.Print(term.View{Object: map[string]any{"planHash": s.Plan.Hash(), "words": words},
		Text: strings.Join(words, "\n") + "\n\nplan " + s.Plan.Hash() + "\n", Note: "nothing was signed"})
}

func verify(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "verify FOLDER",
		Short: "Check the folder of a ceremony: transcript, certificates, lists and signatures", Args: cobra.ExactArgs(1),
		Long: "Needs no secret, so that any witness can do it with a copy of the folder. The output ends with the hash of the last line: compare it with the copy that the\n" +
			"witnesses noted. With --plan csm also checks that a session was held under the plan with this hash.",
		Example: "  csm ca ceremony verify root-2026"}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := ceremony.Verify(args[0])
		if err != nil {
			return err
		}
		if a.Plan != "" && !slices.ContainsFunc(r.Plans, func(p string) bool { return ceremony.SameHash(p, a.Plan) }) {
			return fault.New(fault.Stale, "plan-hash", "no session of this folder was held under the plan %.60s", a.Plan).
				Do("compare the reviewed paper with the plans that the output names without --plan")
		}
		var b strings.Builder
		if r.Rehearsal {
			b.WriteString("REHEARSAL\n")
		}
		for _, l := range r.Lines {
			b.WriteString(l.String() + "\n")
		}
		b.WriteString("\nroot " + r.Root + "\nSHA-256 " + r.SHA256 + "\n")
		for _, p := range r.Plans {
			b.WriteString("plan " + p + "\n")
		}
		b.WriteString("transcript " + r.Head + "\n")
		return term.Of(cmd).Print(term.View{Object: r, Text: b.String(), Note: "everything is in order"})
	}
	return c
}
