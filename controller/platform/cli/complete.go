package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CompleteWith completes the first argument with the results of names.
func (a *App) CompleteWith(names func(*cobra.Command) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return names(cmd), cobra.ShellCompDirectiveNoFileComp
	}
}

// Names returns the first names of a list for completion, each passed through shorten. It returns nil on error or after
// two seconds.
func Names[T any](a *App, cmd *cobra.Command, list func(*Session) op.Request[op.Page[T]], shorten func(string) string) (names []string) {
	s, err := a.Open(cmd)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
	defer cancel()
	p, _, _ := Do(ctx, s, op.As[op.Page[api.Named]](list(s)).Page(200, ""))
	for _, item := range p.Items {
		names = append(names, shorten(item.Name))
	}
	return names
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

// NodeNames returns the node names of all clusters for completion.
func (a *App) NodeNames(cmd *cobra.Command) []string {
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
