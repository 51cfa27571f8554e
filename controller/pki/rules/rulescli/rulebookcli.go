// Package rulescli is `csm template` and `csm policy`.
package rulescli

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// kind is one of the two nouns.
type kind struct{ noun, collection, sample, about string }

type ruleView struct {
	Name, Text, Actor, Reason, Warning string
	Version                            uint32
	CreateTime                         time.Time
}

// Template is the noun template.
func Template(a *cli.App) *cobra.Command {
	return kind{"template", "templates", "billing",
		"What certificates contain: subject, names, keys, validity, usages, extensions. The built-in templates are node, application and server."}.command(a,
		"Templates of certificates")
}

// Policy is the noun policy.
func Policy(a *cli.App) *cobra.Command {
	return kind{"policy", "policies", "names", "Rules in CEL that say which certificates may be issued."}.command(a,
		"Rules that decide which certificates may be issued")
}

func (k kind) command(a *cli.App, short string) *cobra.Command {
	c := cli.Group(k.noun, short, k.list(a), k.get(a), k.set(a), k.diff(a), k.test(a))
	c.Long = k.about + "\ndocs/guides/templates.md describes the file."
	return c
}

func (k kind) path(s *cli.Session, name string) string {
	return s.TenantName() + "/" + k.collection + "/" + url.PathEscape(name)
}

func (k kind) named(a *cli.App) cobra.CompletionFunc {
	return a.CompleteWith(func(c *cobra.Command) []string {
		return a.Offered(c, func(s *cli.Session) string { return s.TenantName() + "/" + k.collection }, resource.Last)
	})
}

func (k kind) list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the " + k.collection + " with their newest version", Args: cobra.NoArgs,
		Example: "  csm " + k.noun + " list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[ruleView](s, s.TenantName()+"/"+k.collection, nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: strings.ToUpper(k.noun)}, {Name: "VERSION", Right: true}, {Name: "SET"},
			{Name: "BY"}, {Name: "REASON", Wide: true}}}
		for _, r := range items {
			t.Add(resource.Last(r.Name), fmt.Sprint(r.Version), s.Ago(r.CreateTime), cli.ActorName(r.Actor), r.Reason)
			k.warn(s, r)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func (k kind) get(a *cli.App) *cobra.Command {
	var version uint32
	c := &cobra.Command{Use: "get NAME", Short: "Print the text of a " + k.noun, Args: cobra.ExactArgs(1), ValidArgsFunction: k.named(a),
		Example: fmt.Sprintf("  csm %[1]s get %[2]s > %[2]s.yaml\n  csm %[1]s get %[2]s --version 3", k.noun, k.sample)}
	c.Flags().Uint32Var(&version, "version", 0, "a version (default the newest)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		v, raw, err := cli.Read[ruleView](s, fmt.Sprintf("%s/versions/%d", k.path(s, args[0]), version), nil)
		if err != nil {
			return err
		}
		k.warn(s, v)
		return s.Print(ui.View{Object: raw, Text: v.Text})
	})
}

func (k kind) warn(s *cli.Session, v ruleView) {
	if v.Warning != "" {
		s.Say("warning: %s %s may not do what its text says; correct it and set it again:\n%s", k.noun, resource.Last(v.Name), v.Warning)
	}
}

func (k kind) set(a *cli.App) *cobra.Command {
	var file string
	var force bool
	c := &cobra.Command{Use: "set NAME", Short: "Set the next version of a " + k.noun, Args: cobra.ExactArgs(1),
		ValidArgsFunction: k.named(a),
		Long:              "Certificates that were issued keep the version that they were issued by. A version by which nodes could not renew their certificates is refused.",
		Example: fmt.Sprintf("  csm %[1]s set %[2]s -f %[2]s.yaml --dry-run\n  csm %[1]s set %[2]s -f %[2]s.yaml --reason \"ticket 4711\"",
			k.noun, k.sample)}
	c.Flags().StringVarP(&file, "file", "f", "", "file with the text, YAML; - for stdin")
	c.Flags().BoolVar(&force, "force", false, "set it although nodes could not renew, or it names what does not exist")
	_ = c.MarkFlagRequired("file")
	return a.Run(c, func(s *cli.Session, args []string) error {
		text, err := k.readText(s, file)
		if err != nil {
			return err
		}
		now, err := k.newest(s, args[0])
		if err != nil {
			return err
		}
		ans, err := s.Post(k.path(s, args[0])+"/versions", map[string]any{"text": text, "after": now.Version, "force": force})
		if err != nil {
			return k.inFile(err, args[0], file)
		}
		var v ruleView
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		note := fmt.Sprintf("version %d of %s %s applies from now on", v.Version, k.noun, args[0])
		if s.DryRun {
			note = fmt.Sprintf("%s %s can be set; it would be version %d", k.noun, args[0], v.Version)
		} else if v.Version == now.Version {
			note = fmt.Sprintf("%s %s is unchanged, version %d", k.noun, args[0], v.Version)
		}
		return s.Print(ui.View{Object: ans.Body, Note: note})
	})
}

// newest returns the version that applies; the zero value when there is none.
func (k kind) newest(s *cli.Session, name string) (ruleView, error) {
	v, _, err := cli.Read[ruleView](s, k.path(s, name), nil)
	if fault.HasReason(err, "no-"+k.noun) {
		return ruleView{}, nil
	}
	return v, err
}

func (k kind) test(a *cli.App) *cobra.Command {
	var file string
	var version uint32
	var limit int
	c := &cobra.Command{Use: "test NAME", Short: "Show what a " + k.noun + " decides for recorded certificates, and by which rule",
		Args: cobra.ExactArgs(1), ValidArgsFunction: k.named(a),
		Long:    "Each valid certificate stands for the request that it was issued for. Nothing is changed. Exit code 10: some would be refused.",
		Example: fmt.Sprintf("  csm %[1]s test %[2]s\n  csm %[1]s test %[2]s -f %[2]s.yaml", k.noun, k.sample)}
	c.Flags().StringVarP(&file, "file", "f", "", "test this text; - for stdin (default the newest version)")
	c.Flags().Uint32Var(&version, "version", 0, "test a version (default the newest)")
	c.Flags().IntVar(&limit, "limit", 100, "newest certificates to look at")
	return a.Run(c, func(s *cli.Session, args []string) error {
		path, body := fmt.Sprintf("%s/versions/%d:test", k.path(s, args[0]), version), map[string]any{"limit": limit}
		if file != "" {
			text, err := k.readText(s, file)
			if err != nil {
				return err
			}
			path, body["text"] = k.path(s, args[0])+":test", text
		}
		ans, err := s.Post(path, body)
		if err != nil {
			return k.inFile(err, args[0], file)
		}
		var v tested
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		if err := s.Print(ui.View{Object: ans.Body, Table: v.table(),
			Note: fmt.Sprintf("%d allowed, %d refused", v.Allowed, v.Refused)}); err != nil || v.Refused == 0 {
			return err
		}
		return fault.New(fault.Differs, "would-refuse", "")
	})
}

type tested struct {
	Allowed, Refused int
	Items            []struct {
		Certificate, Subject, Node, Template, Policy, Rule, Message string
		Allowed                                                     bool
	}
}

func (v tested) table() *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "CERTIFICATE"}, {Name: "FOR"}, {Name: "TEMPLATE"}, {Name: "DECISION"},
		{Name: "RULE"}, {Name: "MESSAGE"}}}
	for _, d := range v.Items {
		who, decision, rule := cli.Short(d.Node), "allowed", ""
		if who == "" {
			who = d.Subject
		}
		if !d.Allowed {
			decision = "refused"
		}
		if d.Rule != "" {
			rule = d.Policy + "/" + d.Rule
		}
		t.Add(cli.Finger(resource.Last(d.Certificate)), who, d.Template, decision, rule, d.Message)
	}
	return t
}
