package acmeapi

import (
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AcmeAccount is a registered ACME client.
type AcmeAccount struct {
	Name          string    `json:"name" example:"tenants/default/acmeDirectories/server/acmeAccounts/k5tdw3yz6rbn2fj4ae7hq2mc4x"`
	Actor         string    `json:"actor" example:"acme:k5tdw3yz6rbn2fj4ae7hq2mc4x" doc:"its name in audit events, policies and certificates"`
	State         string    `json:"state" enum:"active,deactivated"`
	Contact       []string  `json:"contact,omitempty" example:"[\"mailto:ops@example.com\"]"`
	Client        string    `json:"client" example:"lego-cli/4.9.1" doc:"the User-Agent of its registration"`
	Thumbprint    string    `json:"thumbprint" doc:"of its key (RFC 7638)"`
	BindingKey    string    `json:"bindingKey,omitempty" doc:"ID of the key that registered it"`
	Application   string    `json:"application,omitempty"`
	CreateTime    time.Time `json:"createTime"`
	LastOrderTime time.Time `json:"lastOrderTime,omitzero" required:"false" doc:"accurate to an hour"`
}

func accountOf(a acme.Account) AcmeAccount {
	out := AcmeAccount{Name: a.Name(), Actor: a.Actor(), State: "active", Contact: a.Contact, Client: a.Client, Thumbprint: a.Thumbprint,
		BindingKey: a.BindingKey, Application: a.Application, CreateTime: a.CreateTime, LastOrderTime: a.OrderTime}
	if a.Deactivated {
		out.State = acme.Deactivated
	}
	return out
}

type deleteAccountRequest struct {
	AcmeDirectoryPath
	rest.Created
	Account string `path:"acmeAccount" maxLength:"63" example:"k5tdw3yz6rbn2fj4ae7hq2mc4x"`
}

func (s *api) accountRoutes() {
	const all = directoryPath + "/acmeAccounts"
	s.Kind("acmeAccounts", func(ctx context.Context, name string) (any, error) {
		a, err := s.read.Account(ctx, resource.Parent(name), resource.Last(name))
		return accountOf(a), err
	})
	rest.Handle(s.API, s.Watchable(operation("listAcmeAccounts", http.MethodGet, all, "List the accounts of an ACME directory")),
		"acmeAccount:list", s.listAccounts)
	rest.Handle(s.API, operation("deleteAcmeAccount", http.MethodDelete, all+"/{acmeAccount}", "Delete an ACME account"),
		"acmeAccount:delete", func(ctx context.Context, in *deleteAccountRequest) (*struct{}, error) {
			return nil, s.propose(ctx, in.Tenant, &clusterv1.DeleteAcmeAccount{Directory: in.name(), Id: in.Account})
		})
	s.Dangerous(rest.Danger{Effects: []string{"its client can no longer renew until it registers again",
		"its certificates stay valid until they expire or are revoked"}}, "deleteAcmeAccount")
}

func (s *api) listAccounts(ctx context.Context, in *listInDirectory) (*rest.PageOutput[AcmeAccount], error) {
	if err := s.checkList(ctx, in, "accounts"); err != nil {
		return nil, err
	}
	return rest.Paged(ctx, s.API, in.List, accountOf, func(after string) ([]acme.Account, string, error) {
		page, err := s.read.Accounts(ctx, in.name(), after, in.Size()+1)
		if len(page) <= in.Size() {
			return page, "", err
		}
		return page[:in.Size()], page[in.Size()-1].ID, err
	})
}
