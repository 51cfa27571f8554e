// Package podscli is `csm cluster pod-rule` and `csm cluster add-agent`.
package podscli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm cluster pod-rule` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("pod-rule", "Rules by which Kubernetes pods join a cluster", list(a), set(a), remove(a))
}

func rulesView(s *cli.Session, rules []api.PodRule) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "RULE"}, {Name: "NAMESPACE"}, {Name: "SERVICE ACCOUNT"}, {Name: "NETWORKS"},
		{Name: "PODS"}, {Name: "SERVICES", Wide: true}, {Name: "KEYS", Wide: true},
		{Name: "DOMAIN", Wide: true}, {Name: "ISSUER", Wide: true}, {Name: "UPDATED"}}}
	var warnings []string
	for _, r := range rules {
		warnings = append(warnings, r.Warnings...)
		keys := "stored"
		if r.Keys == "" {
			keys = "fetched"
		}
		t.Add(resource.Last(r.Name), r.Namespace, r.ServiceAccount, strings.Join(r.Networks, ","), r.PodPrefix+"*",
			strings.Join(r.Services, ","), keys, r.Domain, r.Issuer, s.Ago(r.UpdateTime))
	}

	slices.Sort(warnings)
	s.Warn(slices.Compact(warnings)) // both rules of a pair have the warning
	return term.View{Table: t}
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the pod rules of a cluster", Args: cobra.NoArgs, Example: "  csm cluster pod-rule list -c prod-eu -o wide"}
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		return cli.PrintItems(s, op.ListPodRules(cluster), 0, rulesView)
	})
}

func set(a *cli.App) *cobra.Command {
	var r api.PodRuleBody
	var keysFile, caFile string
	c := &cobra.Command{Use: "set NAME", Short: "Create or replace a pod rule", Args: cobra.ExactArgs(1),
		Long: "Every pod of the service account can then join as the node with the pod's name, without approval.\n" +
			"The controllers follow the issuer's signing keys, unless you store them with --keys.",
		Example: "  csm cluster pod-rule set dc1 -c prod-eu --issuer https://kubernetes.default.svc.cluster.local --issuer-ca ca.crt \\\n" +
			"    --namespace cassandra --service-account cassandra --network 10.244.0.0/16 --service prod-dc1-service"}
	f := c.Flags()
	f.StringVar(&r.Issuer, "issuer", "", "issuer of the service account tokens")
	f.StringVar(&keysFile, "keys", "", "file with the output of kubectl get --raw /openid/v1/jwks; - for stdin")
	f.StringVar(&r.Namespace, "namespace", "", "namespace of the pods")
	f.StringVar(&r.ServiceAccount, "service-account", "", "service account of the pods")
	f.StringSliceVar(&r.Networks, "network", nil, "networks that hold the pods' addresses")
	f.StringVar(&r.Domain, "domain", "", "give each pod the DNS name POD.DOMAIN")
	f.StringVar(&caFile, "issuer-ca", "", "file with the roots of the issuer's HTTPS certificate (default: those of the controller's machine)")
	f.StringVar(&r.PodPrefix, "pod-prefix", "", "cover only pods whose names begin with this; the longest prefix wins")
	f.StringSliceVar(&r.Services, "service", nil, "Services of the namespace that clients dial, or full DNS names")
	c.MarkFlagsMutuallyExclusive("keys", "issuer-ca")
	for _, name := range []string{"issuer", "namespace", "service-account", "network"} {
		_ = c.MarkFlagRequired(name)
	}
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		r.ID = args[0]
		if r.Keys, err = readOptional(s, keysFile); err != nil {
			return err
		}
		if r.CA, err = readOptional(s, caFile); err != nil {
			return err
		}
		rule, raw, err := cli.Send(s, op.SetPodRule(cluster, r))
		if err != nil {
			return err
		}
		return s.PrintRaw(raw, rulesView(s, []api.PodRule{rule}))
	})
}

// readOptional refuses an empty file, which the controller would take for an absent one.
func readOptional(s *cli.Session, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	text, err := s.ReadText(file)
	if err == nil && len(text) == 0 {
		err = fault.New(fault.Invalid, "bad-rule", "%s is empty", file).Do("check the command that wrote it")
	}
	return string(text), err
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a pod rule; its nodes stay", Args: cobra.ExactArgs(1),
		Example: "  csm cluster pod-rule delete dc1 -c prod-eu --yes"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		if err := resource.CheckID("rule", args[0]); err != nil {
			return err
		}
		return cli.SayConfirmed(s, op.DeletePodRule(cluster+"/podRules/"+args[0]), "deleted the pod rule %s", args[0])
	})
}
