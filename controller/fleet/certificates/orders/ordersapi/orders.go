package ordersapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxAnswers limits the certificates of one request.
const maxAnswers = 200

// SignerOrder is one node's request to a CA outside CSM.
type SignerOrder struct {
	Name         string    `json:"name"`
	Node         string    `json:"node"`
	Names        []string  `json:"names"`
	State        string    `json:"state" enum:"open,sent,pending,stopped,issued,installed" doc:"stopped: it waits for an operator"`
	CSR          string    `json:"csr,omitempty" doc:"PKCS#10 in PEM, while the order is unanswered"`
	Problem      string    `json:"problem,omitempty"`
	Remedy       string    `json:"remedy,omitempty"`
	Certificate  string    `json:"certificate,omitempty" doc:"its name in the ledger"`
	CreateTime   time.Time `json:"createTime"`
	NodeExpires  time.Time `json:"nodeExpires,omitzero" doc:"the end of the certificate that the node has now"`
	NextOrderDue time.Time `json:"nextOrderDue,omitzero" doc:"when the node orders the successor"`
}

func orderOf(o orders.Order) SignerOrder {
	out := SignerOrder{Name: o.Name, Node: o.Node, Names: o.Names.All(), State: string(o.State), Problem: o.Problem, Remedy: o.Remedy,
		CreateTime: o.CreateTime, NodeExpires: o.StoreExpires, NextOrderDue: o.NextOrder}
	if o.State.IsUnanswered() {
		if o.CSR != nil {
			out.CSR = string(certificate.EncodeRequest(o.CSR))
		}
		return out
	}

	out.Certificate = ledger.Name(resource.Segment(o.Name, "tenants"), o.Leaf)
	if o.Installed {
		out.State = "installed"
	}
	return out
}

// OrderReceipt says what became of one returned certificate.
type OrderReceipt struct {
	Node     string          `json:"node,omitempty" doc:"absent if no order is for the certificate's key"`
	Subject  string          `json:"subject"`
	NotAfter time.Time       `json:"notAfter"`
	Problems []SignerProblem `json:"problems" doc:"empty if it is accepted"`
}

// OrderReceipts answers returned certificates.
type OrderReceipts struct {
	Receipts []OrderReceipt `json:"receipts"`
}

func (s service) orderRoutes(a *rest.API) {
	rest.Handle(a, ofAuthority("listOrders", http.MethodGet, "/orders", "List the unanswered orders of an authority, and the certificates in use"),
		"order:list", func(ctx context.Context, in *struct {
			AuthorityPath
			rest.List
		}) (*rest.PageOutput[SignerOrder], error) {
			if err := rest.PlainList(in.List, "orders"); err != nil {
				return nil, err
			}
			if _, err := s.Authorities.Get(ctx, in.name()); err != nil {
				return nil, err
			}

			all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]orders.Order, error) {
				if err := warnOfBlocked(ctx, q, in.name()); err != nil {
					return nil, err
				}
				return orders.OfAuthority(ctx, q, in.name())
			})
			exported := func(o orders.Order) SignerOrder { return orderOf(s.ForExport(ctx, o)) }
			return rest.Listed(ctx, a, in.List, all, err, exported, func(o orders.Order) string { return o.Name })
		})

	rest.Handle(a, ofAuthority("answerOrders", http.MethodPost, ":answerOrders", "Return certificates that the CA has signed for orders"),
		answerPermission, s.answer)

	rest.Handle(a, ofAuthority("retryOrders", http.MethodPost, ":retryOrders", "Send the stopped orders and revocations of an authority again"),
		"order:retry", func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
		}) (*struct{}, error) {
			return nil, rest.Effect(s.Propose(ctx, in.name(), rest.Actor(ctx), "", &clusterv1.RetrySignerOrders{Authority: in.name()}))
		})
}

// warnOfBlocked names, for each cluster of an authority, one node that has no order because it cannot make one.
func warnOfBlocked(ctx context.Context, q state.Querier, authority string) error {
	clusters, err := orders.ClustersOf(ctx, q, authority)
	if err != nil {
		return fmt.Errorf("read the clusters of %s: %w", authority, err)
	}

	for _, cluster := range clusters {
		x, err := orders.ReadSignerStatus(ctx, q, cluster)
		if err != nil {
			return err
		}
		if len(x.Blocked) > 0 {
			problem, remedy := x.Blocked[0].Explain()
			rest.AddWarning(ctx, fmt.Sprintf("%d of %d nodes cannot order: %s; %s", len(x.Blocked), len(x.Nodes), problem, remedy))
		}
	}
	return nil
}

func (s service) answer(ctx context.Context, in *struct {
	AuthorityPath
	rest.Created
	Body struct {
		Certificates string `json:"certificates" minLength:"1" maxLength:"524288" example:"-----BEGIN CERTIFICATE-----" doc:"up to 200 certificates of nodes and CAs, in any order: PEM, or PKCS#7 in PEM or base64"`
	}
}) (*rest.Body[OrderReceipts], error) {
	certs, err := certificate.ReadCertificates([]byte(in.Body.Certificates))
	if err != nil {
		return nil, err
	}
	if len(certs) > maxAnswers {
		return nil, fault.New(fault.Invalid, "too-many", "%d certificates are too many for one request", len(certs)).
			Do("send at most %d at once", maxAnswers)
	}

	receipts, err := s.Receive(ctx, in.name(), certs, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	if len(receipts) == 0 {
		return nil, fault.New(fault.Invalid, "no-leaf", "the files hold only certificates of CAs").Do("add the certificates of the nodes")
	}

	var out OrderReceipts
	for _, r := range receipts {
		out.Receipts = append(out.Receipts, OrderReceipt{r.Node, certificate.Subject(r.Leaf), r.End.UTC(), problemsOf(r.Problems)})
	}
	return &rest.Body[OrderReceipts]{Body: out}, nil
}
