package cli

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	maxCompletions    = 5000
	completionTimeout = 2 * time.Second
)

// completeNames completes clusters, nodes, CAs and tenants in the whole tree, by the name of a flag or of the first
// argument. A command's own completion takes precedence.
func (a *App) completeNames(root *cobra.Command) {
	type byWord = map[string]func(*cobra.Command) []string
	arguments := byWord{"CLUSTER": a.ClusterNames, "NODE": a.NodeNames, "CA": a.AuthorityNames, "TENANT": a.tenantNames}
	flags := byWord{"cluster": a.ClusterNames, "node": a.NodeIDs, "ca": a.AuthorityNames, "tenant": a.tenantNames,
		"for-tenant": a.tenantNames, "context": a.contextNames}
	var visit func(c *cobra.Command, own *pflag.FlagSet)
	visit = func(c *cobra.Command, own *pflag.FlagSet) {
		if names := arguments[firstArgument(c)]; names != nil && c.ValidArgsFunction == nil {
			c.ValidArgsFunction = a.CompleteWith(names)
		}
		for flag, names := range flags {
			if own.Lookup(flag) != nil {
				_ = c.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
					return names(cmd), cobra.ShellCompDirectiveNoFileComp
				})
			}
		}
		for _, sub := range c.Commands() {
			visit(sub, sub.Flags())
		}
	}
	visit(root, root.PersistentFlags())
}

// firstArgument returns the kind of existing resource that a command's usage line names first, such as CLUSTER.
func firstArgument(c *cobra.Command) string {
	words := strings.FieldsFunc(c.Use, func(r rune) bool { return strings.ContainsRune(" [].", r) })
	switch {
	case len(words) < 2, words[0] == "create", words[0] == "add", words[0] == "join-command":
		return ""
	case words[1] == "NAME":
		return strings.ToUpper(c.Parent().Name())
	}
	return words[1]
}

// CompleteFlag completes a flag with fixed values. In a list, it completes the value after the last comma.
func CompleteFlag(c *cobra.Command, flag string, values ...string) {
	completeList(c, flag, func(*cobra.Command, []string) []string { return values })
}

// CompleteFlagWith is CompleteFlag for values that a controller names. It waits for them for two seconds.
func (a *App) CompleteFlagWith(c *cobra.Command, flag string, read func(ctx context.Context, s *Session, args []string) []string) {
	completeList(c, flag, func(cmd *cobra.Command, args []string) []string {
		s, err := a.Open(cmd)
		if err != nil {
			return nil
		}

		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		return read(ctx, s, args)
	})
}

func completeList(c *cobra.Command, flag string, values func(cmd *cobra.Command, args []string) []string) {
	_ = c.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, args []string, typed string) (out []string, _ cobra.ShellCompDirective) {
		earlier := typed[:strings.LastIndex(typed, ",")+1]
		for _, value := range values(cmd, args) {
			out = append(out, earlier+value)
		}
		return out, cobra.ShellCompDirectiveNoFileComp
	})
}

// CompleteWith completes the first argument with the results of names.
func (a *App) CompleteWith(names func(*cobra.Command) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return names(cmd), cobra.ShellCompDirectiveNoFileComp
	}
}

// Names returns the first names of a list for completion, each passed through shorten. It stops at an error, or after
// two seconds.
func Names[T any](a *App, cmd *cobra.Command, list func(*Session) op.Request[op.Page[T]], shorten func(string) string) (names []string) {
	s, err := a.Open(cmd)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	for token := ""; ; {
		p, _, err := Do(ctx, s, op.As[op.Page[api.Named]](list(s)).With(op.Paged(200, token)))
		for _, item := range p.Items {
			names = append(names, shorten(item.Name))
		}
		if token = p.NextPageToken; err != nil || token == "" || len(names) >= maxCompletions {
			return names
		}
	}
}

// Complete completes the first argument with the IDs of a list.
func Complete[T any](a *App, list func(*Session) op.Request[op.Page[T]]) cobra.CompletionFunc {
	return a.CompleteWith(func(cmd *cobra.Command) []string { return Names(a, cmd, list, resource.Last) })
}

// InTenant adapts the operation that lists a tenant's collection for Names and Complete.
func InTenant[R any](list func(tenant string) op.Request[R]) func(*Session) op.Request[R] {
	return func(s *Session) op.Request[R] { return list(s.TenantName()) }
}

// InSystem adapts the operation that lists a collection without a parent for Names and Complete.
func InSystem[R any](list func() op.Request[R]) func(*Session) op.Request[R] {
	return func(*Session) op.Request[R] { return list() }
}

// ClusterNames returns cluster names for completion.
func (a *App) ClusterNames(cmd *cobra.Command) []string {
	return Names(a, cmd, InTenant(op.ListClusters), resource.Last)
}

func (a *App) tenantNames(cmd *cobra.Command) []string {
	return Names(a, cmd, InSystem(op.ListTenants), resource.Last)
}

// NodeIDs returns the nodes of the chosen cluster for completion, without the cluster's name.
func (a *App) NodeIDs(cmd *cobra.Command) []string {
	return Names(a, cmd, func(s *Session) op.Request[op.Page[api.Node]] { return op.ListNodes(s.ClusterOrAll()) }, resource.Last)
}

// NodeNames returns node names for completion: those of the cluster after -c, or else of all clusters.
func (a *App) NodeNames(cmd *cobra.Command) []string {
	if a.Cluster != "" {
		return a.NodeIDs(cmd)
	}
	return Names(a, cmd, func(s *Session) op.Request[op.Page[api.Node]] { return op.ListNodes(s.TenantName() + "/clusters/-") }, Short)
}

// AuthorityNames returns authority names for completion.
func (a *App) AuthorityNames(cmd *cobra.Command) []string {
	return Names(a, cmd, InTenant(op.ListAuthorities), resource.Last)
}

// CertificateNames returns certificate names for completion.
func (a *App) CertificateNames(cmd *cobra.Command) []string {
	return Names(a, cmd, InTenant(op.ListCertificates), resource.Last)
}

// ControllerNames returns controller names for completion.
func (a *App) ControllerNames(cmd *cobra.Command) []string {
	return Names(a, cmd, InSystem(op.ListControllers), resource.Last)
}
