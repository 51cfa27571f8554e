// Package hsmcli is `csm key hsm`.
package hsmcli

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun hsm.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("hsm", "HSMs that hold the keys of CAs", list(a), keys(a), operations(a), test(a), bench(a),
		activate(a), cli.Group("profile", "Profiles of kinds of HSMs", profileList(), profileCheck()))
}

func completeTokens(a *cli.App) cobra.CompletionFunc {
	return cli.Complete(a, cli.InSystem(op.ListTokens))
}

func tokenName(token string) string {
	return "system/tokens/" + strings.TrimPrefix(token, "system/tokens/")
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the HSM tokens of all controllers and their state",
		Args: cobra.NoArgs, Example: "  csm key hsm list\n  csm key hsm list -o wide"}
	columns := []term.Column{{Name: "TOKEN"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "SINCE"},
		{Name: "SIGNATURES", Right: true}, {Name: "FAILED", Right: true}, {Name: "LOAD", Right: true},
		{Name: "MODEL"}, {Name: "PROBLEM"}, {Name: "LABEL", Wide: true}, {Name: "SERIAL", Wide: true},
		{Name: "FIRMWARE", Wide: true}, {Name: "PROFILE", Wide: true}, {Name: "SESSIONS", Wide: true, Right: true},
		{Name: "OPENED", Wide: true, Right: true}, {Name: "MECHANISMS", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListTokens(), columns, func(i api.Token) []string {
			return []string{resource.Last(i.Name), i.State, s.Ago(i.StateTime), fmt.Sprint(i.Operations), fmt.Sprint(i.Failed),
				fmt.Sprint(i.Load), i.Model, i.Problem, i.Label, i.Serial, i.Firmware, i.Profile,
				fmt.Sprint(i.Sessions), fmt.Sprint(i.Opened), strings.Join(i.Mechanisms, ",")}
		})
	})
}

func keys(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keys TOKEN", Short: "List the private keys in a token", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeTokens(a), Example: "  csm key hsm keys csm1.rack-a"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, op.ListTokenKeys(tokenName(args[0])), keysView)
	})
}

func keysView(_ *cli.Session, keys api.KeyListBody) (v term.View) {
	v.Table = &term.Table{Columns: []term.Column{{Name: "LABEL"}, {Name: "ALGORITHM"}, {Name: "ID"}, {Name: "PUBLIC KEY SHA256"},
		{Name: "CAN LEAVE"}}}
	for _, k := range keys.Items {
		v.Table.Add(k.Label, k.Algorithm, k.ID, cli.Finger(k.SHA256), cli.YesNo(k.Extractable))
	}
	if keys.More {
		v.Note = "the token holds more keys; these are the first"
	}
	return v
}

func measure(s *cli.Session, token string, body api.TestTokenRequest) error {
	v, raw, err := cli.Send(s, op.TestToken(tokenName(token), body))
	if err != nil {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "TOKEN"}, {Name: "KEY"}, {Name: "SIGNATURES", Right: true},
		{Name: "FAILED", Right: true}, {Name: "A SECOND", Right: true}, {Name: "P50 MS", Right: true}, {Name: "P99 MS", Right: true}}}
	t.Add(resource.Last(token), v.Algorithm, fmt.Sprint(v.Signatures), fmt.Sprint(v.Failed), fmt.Sprintf("%.0f", v.Rate),
		fmt.Sprintf("%.2f", v.P50Ms), fmt.Sprintf("%.2f", v.P99Ms))
	if err := s.Print(term.View{Object: raw, Table: t}); err != nil || v.Failed == 0 {
		return err
	}
	return fault.New(fault.Partial, "signatures-failed", "%d signatures failed", v.Failed).
		Do("see `csm key hsm operations %s`", resource.Last(token))
}

func test(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "test TOKEN", Short: "Have a token sign a test text, and verify the signature", Args: cobra.ExactArgs(1),
		Long:              "The token signs with the key of a CA of CSM, and the test fails if it holds none. Keys of other programs are not used.",
		ValidArgsFunction: completeTokens(a), Example: "  csm key hsm test csm1.rack-a"}
	return a.Run(c, func(s *cli.Session, args []string) error { return measure(s, args[0], api.TestTokenRequest{}) })
}

func bench(a *cli.App) *cobra.Command {
	var workers int
	span := cli.Span(5 * time.Second)
	c := &cobra.Command{Use: "bench TOKEN", Short: "Measure how many signatures a second a token makes",
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeTokens(a),
		Long:    "The signatures take capacity from certificates that are issued meanwhile.",
		Example: "  csm key hsm bench csm1.rack-a --workers 8 --for 10s"}
	c.Flags().IntVar(&workers, "workers", 4, "signatures at once")
	c.Flags().Var(&span, "for", "duration, at most 30s")
	return a.Run(c, func(s *cli.Session, args []string) error {
		return measure(s, args[0], api.TestTokenRequest{Workers: workers, For: span.String()})
	})
}

func activate(a *cli.App) *cobra.Command {
	var file string
	c := &cobra.Command{Use: "activate TOKEN",
		Short: "Open a locked token: hand in your share of its PIN, or try the configured PIN once more",
		Args:  cobra.ExactArgs(1), ValidArgsFunction: completeTokens(a),
		Long: "A wrong PIN is tried once, also across restarts, because tokens lock themselves. A changed PIN file is noticed without this\n" +
			"command. Where custodians hold the PIN, each of them logs in and hands in one share, all within 15 minutes.",
		Example: "  csm key hsm activate csm1.rack-a --share share-2.txt\n  csm key hsm activate csm1.rack-a"}
	c.Flags().StringVar(&file, "share", "", "file with your share, - for stdin")
	return a.Run(c, func(s *cli.Session, args []string) error {
		body, note := api.ActivateTokenRequest{}, "the configured PIN is tried once more; see `csm key hsm list`"
		if file != "" {
			share, err := s.ReadText(file)
			if err != nil {
				return err
			}
			body.Share = strings.TrimSpace(string(share))
		}
		v, raw, err := cli.Send(s, op.ActivateToken(tokenName(args[0]), body))
		if err != nil || s.DryRun {
			return err
		}
		if v.Need > v.Have {
			note = fmt.Sprintf("%d of %d shares were handed in", v.Have, v.Need)
		} else if v.Need > 0 {
			note = "all shares were handed in; see `csm key hsm list`"
		}
		return s.Print(term.View{Object: raw, Note: note})
	})
}

func profileList() *cobra.Command {
	return &cobra.Command{Use: "list", Short: "List the built-in profiles (works offline)", Args: cobra.NoArgs,
		Example: "  csm key hsm profile list", RunE: func(c *cobra.Command, _ []string) error {
			t := &term.Table{Columns: []term.Column{{Name: "PROFILE"}, {Name: "HSM"}, {Name: "VENDOR"},
				{Name: "SESSIONS", Right: true}, {Name: "TIMEOUT", Right: true}}}
			var all []profile.Profile
			for _, name := range profile.Names() {
				p, err := profile.Read(name)
				if err != nil {
					return err
				}
				all = append(all, p)
				t.Add(name, p.Name, p.Vendor, fmt.Sprint(p.Sessions), p.Timeout.String())
			}
			return term.Of(c).Print(term.View{Object: all, Table: t})
		}}
}

func profileCheck() *cobra.Command {
	return &cobra.Command{Use: "check FILE", Short: "Check a profile of your own (works offline)", Args: cobra.ExactArgs(1),
		Example: "  csm key hsm profile check my-hsm.yaml", RunE: func(c *cobra.Command, args []string) error {
			file, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			p, err := profile.Read(file)
			if err != nil {
				return err
			}
			return term.Of(c).Print(term.View{Object: p, Note: "the profile of " + p.Name + " is good"})
		}}
}
