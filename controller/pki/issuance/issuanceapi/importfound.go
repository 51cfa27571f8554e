package issuanceapi

import (
	"context"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// foundImported is recorded outside Apply, because the command is also that of agents' reports, which leave no event.
var foundImported = events.Type{Name: "inventory.import", Doc: "Certificates of other CAs were added to the inventory."}

// ImportFoundBody are certificates of other CAs.
type ImportFoundBody struct {
	Source       string                `json:"source" minLength:"1" maxLength:"63" doc:"name of this set: importing it again replaces it, and without certificates removes it"`
	Certificates []ImportedCertificate `json:"certificates,omitempty" maxItems:"2000"`
	Part         *ImportPart           `json:"part,omitempty" doc:"for a set that needs several requests"`
}

// ImportPart places one request in an import of several. The previous set stays until the last one.
type ImportPart struct {
	Batch  string `json:"batch" minLength:"1" maxLength:"64" doc:"the same in each request of this import, and in no other import"`
	Before int    `json:"before,omitempty" minimum:"0" doc:"sum of certificates in the earlier answers; the last request is refused if some are gone"`
	Last   bool   `json:"last,omitempty"`
}

// ImportedCertificate is one of them, with where it was.
type ImportedCertificate struct {
	DER           []byte `json:"der" maxLength:"87384" doc:"DER, base64"`
	Path          string `json:"path,omitempty" maxLength:"1024" doc:"file that it was in"`
	Entry         string `json:"entry,omitempty" maxLength:"256" doc:"alias inside a store, index inside a file"`
	Format        string `json:"format,omitempty" maxLength:"16"`
	HasPrivateKey bool   `json:"hasPrivateKey,omitempty" doc:"its key was beside it; the key is not sent"`
}

// ImportedFound says what an import did.
type ImportedFound struct {
	Name         string `json:"name" doc:"of the set: tenants/TENANT/imports/SOURCE"`
	Certificates int    `json:"certificates"`
	LeftOut      int    `json:"leftOut,omitempty" doc:"could not be read"`
}

func (s *api) importing() {
	rest.Handle(s.API, huma.Operation{OperationID: "importFoundCertificates", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/foundCertificates:import", Tags: []string{"certificates"},
		Summary: "Add certificates of other CAs to the inventory"}, "certificate:import",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body ImportFoundBody
		}) (*rest.Body[ImportedFound], error) {
			var seen []ledger.Seen
			for _, c := range in.Body.Certificates {
				seen = append(seen, ledger.Seen{DER: c.DER, Path: c.Path, Entry: c.Entry, Format: c.Format, HasPrivateKey: c.HasPrivateKey})
			}
			n, err := s.Issuance.ImportFound(ctx, s.Env.Store, in.Tenant, in.Body.Source, (*ledger.Part)(in.Body.Part), seen, rest.Actor(ctx))
			if err != nil {
				return nil, err
			}
			name := resource.Import(in.Tenant, in.Body.Source)
			if !in.ValidateOnly {
				s.Env.Events.Record(ctx, foundImported.On(name).With("certificates", strconv.Itoa(n)))
			}
			return &rest.Body[ImportedFound]{Body: ImportedFound{Name: name, Certificates: n, LeftOut: len(seen) - n}}, nil
		})
}
