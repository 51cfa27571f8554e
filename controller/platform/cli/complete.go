package cli

import (
	"context"
	"net/http"
	"time"

	"github.com/spf13/cobra"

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

// Offered returns the names in a collection, for completion. It returns nil on error or after two seconds.
func (a *App) Offered(cmd *cobra.Command, path func(*Session) string, shorten func(string) string) []string {
	s, err := a.Open(cmd)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
	defer cancel()
	ans, err := s.Client.Do(ctx, Call{Method: http.MethodGet, Path: "/v1/" + path(s) + "?pageSize=200"})
	if err != nil {
		return nil
	}
	var p struct{ Items []struct{ Name string } }
	if Decode(ans.Body, &p) != nil {
		return nil
	}
	var out []string
	for _, i := range p.Items {
		out = append(out, shorten(i.Name))
	}
	return out
}

// ClusterNames returns cluster names for completion.
func (a *App) ClusterNames(cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *Session) string { return s.TenantName() + "/clusters" }, resource.Last)
}

// NodeNames returns the node names of all clusters for completion.
func (a *App) NodeNames(cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *Session) string { return s.TenantName() + "/clusters/-/nodes" }, Short)
}

// AuthorityNames returns authority names for completion.
func (a *App) AuthorityNames(cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *Session) string { return s.TenantName() + "/authorities" }, resource.Last)
}

// CertificateNames returns certificate names for completion.
func (a *App) CertificateNames(cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *Session) string { return s.TenantName() + "/certificates" }, resource.Last)
}

// ControllerNames returns controller names for completion.
func (a *App) ControllerNames(cmd *cobra.Command) []string {
	return a.Offered(cmd, func(*Session) string { return "system/controllers" }, resource.Last)
}
