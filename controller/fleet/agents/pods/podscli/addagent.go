package podscli

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods/manifest"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// AddAgent is the verb add-agent of the noun cluster.
func AddAgent(a *cli.App) *cobra.Command {
	var file, image string
	var isNew bool
	c := &cobra.Command{Use: "add-agent", Short: "Print a Kubernetes manifest with the agent added to Cassandra's pods",
		Long: "The manifest holds one CassandraDatacenter or K8ssandraCluster. The command changes nothing; apply what it prints.\n" +
			"An agent that is already there keeps its settings, and gets the image.\n" +
			"--new also turns on all protections at once. That would split a running ring; use `csm cluster secure --manifest` for one.",
		Example: "  csm cluster add-agent prod-eu --manifest dc1.yaml --image registry.example/csm-agent:1.2.0 --new > prod-eu.yaml"}

	flags := c.Flags()
	flags.StringVar(&file, "manifest", "", "file with your CassandraDatacenter or K8ssandraCluster; - for stdin")
	flags.StringVar(&image, "image", "", "the agent's image")
	flags.BoolVar(&isNew, "new", false, "the pods have never run: also add the settings of a secured ring")
	for _, name := range []string{"manifest", "image"} {
		_ = c.MarkFlagRequired(name)
	}

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		data, err := s.ReadText(file)
		if err != nil {
			return err
		}
		m, err := manifest.Read(data)
		if err != nil {
			return err
		}

		system, _, err := cli.Get(s, op.GetSystem())
		if err != nil {
			return err
		}

		agent := manifest.Agent{Image: image, Cluster: cluster, Pin: system.CAPin, Controllers: system.AgentAddresses}
		if m, err = m.WithAgent(agent); err != nil {
			return err
		}

		if isNew {
			if m, err = m.Secured(leftOut(s, cluster)...); err != nil {
				return err
			}
		}

		warnings := m.RestartWarnings()
		if isNew {
			warnings = m.ClientWarnings()
		}
		for _, warning := range warnings {
			s.Say("warning: %s", warning)
		}

		warnOfJoins(s, cluster, m)
		return printManifest(s, m)
	})
}

// leftOut keeps a new data centre from refusing the clients that the rest of its cluster serves.
func leftOut(s *cli.Session, cluster string) []string {
	if cli.HasTLSWithoutCertificates(s, cluster) {
		return []string{nodeconfig.ClientCertificates}
	}
	return nil
}

// warnOfJoins names the data centres whose pods could not join. Those of a new ring would never start.
func warnOfJoins(s *cli.Session, cluster string, m *manifest.Manifest) {
	rules, _, _, err := cli.List(s, op.ListPodRules(cluster), 0)
	knowsRules := err == nil || fault.Is(err, fault.NotFound) // the manifest is of use without this check

	for _, dc := range m.Datacenters() {
		admits := func(r api.PodRule) bool {
			return r.ServiceAccount == dc.ServiceAccount && r.Namespace == cmp.Or(dc.Namespace, r.Namespace)
		}
		if knowsRules && !slices.ContainsFunc(rules, admits) {
			s.Say("warning: the pods of %q cannot join yet: %s has no pod rule for the service account %q "+
				"(docs/guides/kubernetes.md#prepare-the-namespace)", dc.Name, resource.Last(cluster), path.Join(dc.Namespace, dc.ServiceAccount))
		}

		if dc.Context != "" {
			s.Say("warning: the pods of %q run in the context %q, and do not start until you create the agent's objects there too "+
				"(docs/reference/kubernetes.md#several-kubernetes-clusters)", dc.Name, dc.Context)
		}
	}
}

func printManifest(s *cli.Session, m *manifest.Manifest) error {
	text, err := m.YAML()
	if err != nil {
		return err
	}
	if s.Machine() && s.Format() != "yaml" {
		return s.Print(term.View{Object: map[string]string{"manifest": string(text)}, Name: func(any) string { return m.Name }})
	}

	if _, err := s.Out.Write(text); err != nil {
		return fmt.Errorf("print the manifest: %w", err)
	}
	return nil
}
