// Package rulescli is `csm certificate template` and `csm certificate policy`.
package rulescli

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// kind is one of the two nouns, with its operations.
type kind struct {
	noun, collection, sample, about string

	listAll               func(tenant string) op.Request[op.Page[api.RuleVersion]]
	getNewest, getVersion func(name string) op.Request[api.RuleVersion]
	addVersion            func(name string, body api.SetBody) op.Request[api.RuleVersion]
	testText              func(name string, body api.TestBody) op.Request[api.Tested]
	testVersion           func(name string, limit int) op.Request[api.Tested]
}

// Template is the noun template.
func Template(a *cli.App) *cobra.Command {
	return kind{noun: "template", collection: "templates", sample: "billing",
		about: "What certificates contain: subject, names, keys, validity, usages, extensions. " +
			"The built-in templates are node, application and server.",
		listAll: op.ListTemplates, getNewest: op.GetTemplate, getVersion: op.GetTemplateVersion, addVersion: op.SetTemplate,
		testText: op.TestTemplate, testVersion: func(name string, limit int) op.Request[api.Tested] {
			return op.TestTemplateVersion(name, api.TestTemplateVersionRequest{Limit: limit})
		}}.command(a, "Templates of certificates")
}

// Policy is the noun policy.
func Policy(a *cli.App) *cobra.Command {
	return kind{noun: "policy", collection: "policies", sample: "names", about: "Rules in CEL that say which certificates may be issued.",
		listAll: op.ListPolicies, getNewest: op.GetPolicy, getVersion: op.GetPolicyVersion, addVersion: op.SetPolicy,
		testText: op.TestPolicy, testVersion: func(name string, limit int) op.Request[api.Tested] {
			return op.TestPolicyVersion(name, api.TestPolicyVersionRequest{Limit: limit})
		}}.command(a, "Rules that decide which certificates may be issued")
}

func (k kind) command(a *cli.App, short string) *cobra.Command {
	c := cli.Group(k.noun, short, k.list(a), k.get(a), k.set(a), k.diff(a), k.test(a))
	c.Long = k.about + "\ndocs/guides/templates.md describes the file."
	return c
}

func (k kind) path(s *cli.Session, name string) string {
	return s.TenantName() + "/" + k.collection + "/" + url.PathEscape(name)
}

// versionName names a version, or the newest for 0.
func (k kind) versionName(s *cli.Session, name string, version uint32) string {
	return fmt.Sprintf("%s/versions/%d", k.path(s, name), version)
}

func (k kind) named(a *cli.App) cobra.CompletionFunc { return cli.Complete(a, cli.InTenant(k.listAll)) }

func (k kind) list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the " + k.collection + " with their newest version", Args: cobra.NoArgs,
		Example: "  csm certificate " + k.noun + " list"}
	columns := []term.Column{{Name: strings.ToUpper(k.noun)}, {Name: "VERSION", Right: true}, {Name: "SET"},
		{Name: "BY"}, {Name: "REASON", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, k.listAll(s.TenantName()), columns, func(r api.RuleVersion) []string {
			k.warn(s, r)
			return []string{resource.Last(r.Name), fmt.Sprint(r.Version), s.Ago(r.CreateTime), resource.ActorName(r.Actor), r.Reason}
		})
	})
}

func (k kind) get(a *cli.App) *cobra.Command {
	var version uint32
	c := &cobra.Command{Use: "get NAME", Short: "Print the text of a " + k.noun, Args: cobra.ExactArgs(1), ValidArgsFunction: k.named(a),
		Example: fmt.Sprintf("  csm certificate %[1]s get %[2]s > %[2]s.yaml\n  csm certificate %[1]s get %[2]s --version 3", k.noun, k.sample)}
	c.Flags().Uint32Var(&version, "version", 0, "a version (default the newest)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, k.getVersion(k.versionName(s, args[0], version)), func(s *cli.Session, v api.RuleVersion) term.View {
			k.warn(s, v)
			return term.View{Text: v.Text}
		})
	})
}

func (k kind) warn(s *cli.Session, v api.RuleVersion) {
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
		Example: fmt.Sprintf("  csm certificate %[1]s set %[2]s -f %[2]s.yaml --dry-run\n  csm certificate %[1]s set %[2]s -f %[2]s.yaml --reason \"ticket 4711\"",
			k.noun, k.sample)}
	c.Flags().StringVarP(&file, "file", "f", "", "file with the text, YAML; - for stdin")
	c.Flags().BoolVar(&force, "force", false, "set it although nodes could not renew, or it names what does not exist")
	_ = c.MarkFlagRequired("file")
	return a.Run(c, func(s *cli.Session, args []string) error {
		text, err := k.readText(s, file)
		if err != nil {
			return err
		}
		now, _, err := cli.Get(s, k.getNewest(k.path(s, args[0])))
		if err != nil && !fault.HasReason(err, "no-"+k.noun) {
			return err
		}
		v, raw, err := cli.Send(s, k.addVersion(k.path(s, args[0]), api.SetBody{Text: text, After: now.Version, Force: force}))
		if err != nil {
			return k.inFile(err, args[0], file)
		}
		note := fmt.Sprintf("version %d of %s %s applies from now on", v.Version, k.noun, args[0])
		if s.DryRun {
			note = fmt.Sprintf("%s %s can be set; it would be version %d", k.noun, args[0], v.Version)
		} else if v.Version == now.Version {
			note = fmt.Sprintf("%s %s is unchanged, version %d", k.noun, args[0], v.Version)
		}
		return s.Print(term.View{Object: raw, Note: note})
	})
}

func (k kind) test(a *cli.App) *cobra.Command {
	var file string
	var version uint32
	var limit int
	c := &cobra.Command{Use: "test NAME", Short: "Show what a " + k.noun + " decides for recorded certificates, and by which rule",
		Args: cobra.ExactArgs(1), ValidArgsFunction: k.named(a),
		Long: "Each valid certificate stands for the request that it was issued for. Nothing is changed. " +
			"Exit code 10: some would be refused, or the time was too short for all.",
		Example: fmt.Sprintf("  csm certificate %[1]s test %[2]s\n  csm certificate %[1]s test %[2]s -f %[2]s.yaml", k.noun, k.sample)}
	c.Flags().StringVarP(&file, "file", "f", "", "test this text; - for stdin (default the newest version)")
	c.Flags().Uint32Var(&version, "version", 0, "test a version (default the newest)")
	c.Flags().IntVar(&limit, "limit", 0, "try only so many of the newest certificates (default all)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		r := k.testVersion(k.versionName(s, args[0], version), limit)
		if file != "" {
			text, err := k.readText(s, file)
			if err != nil {
				return err
			}
			r = k.testText(k.path(s, args[0]), api.TestBody{Text: text, Limit: limit})
		}
		v, raw, err := cli.Send(s, r)
		if err != nil {
			return k.inFile(err, args[0], file)
		}

		note := fmt.Sprintf("%d allowed, %d refused", v.Allowed, v.Refused)
		if v.Partial {
			note += "; older certificates were not tried"
		}
		if err := s.Print(term.View{Object: raw, Table: decisionTable(v), Note: note}); err != nil {
			return err
		}

		if v.Refused > 0 || v.Partial && limit == 0 {
			return fault.New(fault.Differs, "would-refuse", "")
		}
		return nil
	})
}

func decisionTable(v api.Tested) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "CERTIFICATE"}, {Name: "FOR"}, {Name: "TEMPLATE"}, {Name: "DECISION"},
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
