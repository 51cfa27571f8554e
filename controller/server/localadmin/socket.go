// Package localadmin serves the commands of the owner of a controller's data folder: add or revoke an administrator, and unseal.
package localadmin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Socket is a Unix socket in the data folder (mode 0700). Any user who can reach it already has this controller's
// disk and keys. It serves the commands that manage administrators, so that access can be regained without one. It also
// unseals a controller whose custodians cannot log in.
type Socket struct {
	dom         *domain.Domain
	trustDomain string
	keeper      *localkek.Keeper
	l           net.Listener
	http        *http.Server
}

// adminRequest and adminResponse are the JSON messages on the socket.
type adminRequest struct {
	Name   string `json:"name"`
	Role   string `json:"role,omitempty"`
	CSR    []byte `json:"csr,omitempty"`
	Reason string `json:"reason,omitempty"`
	// OnlyThisAccount leaves the person's other accounts out of a revocation.
	OnlyThisAccount bool `json:"onlyThisAccount,omitempty"`
	// Shares are the custodians' shares that unseal this controller.
	Shares []string `json:"shares,omitempty"`
}

type adminResponse struct {
	Role   string   `json:"role,omitempty"`
	Chain  [][]byte `json:"chain,omitempty"`
	Bundle [][]byte `json:"bundle,omitempty"`
	Fault  *problem `json:"fault,omitempty"`
}

type problem struct {
	Code    string `json:"code"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// Open creates the socket in dir, in place of one that an earlier run left.
func Open(dir datadir.Dir, trustDomain string, dom *domain.Domain, keeper *localkek.Keeper, log *slog.Logger) (*Socket, error) {
	l, err := listen(dir)
	if err != nil {
		return nil, err
	}

	d := &Socket{dom: dom, trustDomain: trustDomain, keeper: keeper, l: l}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /admins", d.handle(d.add))
	mux.HandleFunc("POST "+withRole, d.handle(d.add))
	mux.HandleFunc("POST /admins/revoke", d.handle(d.revoke))
	mux.HandleFunc("POST "+unsealPath, d.handle(d.unseal))
	d.http = ports.HTTPServer(mux, log)
	return d, nil
}

// OpenRefusing creates a socket that answers every command with an error.
func OpenRefusing(dir datadir.Dir, refusal error, log *slog.Logger) (*Socket, error) {
	l, err := listen(dir)
	if err != nil {
		return nil, err
	}

	d := &Socket{l: l}
	d.http = ports.HTTPServer(d.handle(func(context.Context, adminRequest) (adminResponse, error) { return adminResponse{}, refusal }), log)
	return d, nil
}

func listen(dir datadir.Dir) (net.Listener, error) {
	path := dir.Socket()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "admin-socket", "cannot make %s", path).
			Do("use a shorter data_dir: the path of a socket has at most 107 bytes")
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Run serves the socket until ctx ends.
func (d *Socket) Run(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		<-ctx.Done()
		_ = d.http.Close()
	}()
	err := ports.Ended(d.http.Serve(d.l))
	if ctx.Err() != nil {
		<-done
	}
	return err
}

// withRole is the path for requests that name a role. A release without roles would ignore the field and create an
// administrator. It does not know this path, so it refuses the request instead.
const withRole = "/people"

const localActor = "local-administrator"

func (d *Socket) handle(do func(context.Context, adminRequest) (adminResponse, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var req adminRequest
		var res adminResponse
		err := json.NewDecoder(io.LimitReader(r.Body, 256<<10)).Decode(&req)
		if err != nil {
			err = fault.Wrap(err, fault.Invalid, "bad-request", "the request cannot be read")
		} else {
			ctx, cancel := context.WithTimeout(r.Context(), 15*time.Second)
			defer cancel()
			res, err = do(ctx, req)
		}
		if err != nil {
			f := fault.From(err)
			res = adminResponse{Fault: &problem{f.Code.String(), f.Reason, f.Message, f.Remedy}}
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(res)
	}
}

func (d *Socket) add(ctx context.Context, req adminRequest) (adminResponse, error) {
	if err := resource.CheckID("admin", req.Name); err != nil {
		return adminResponse{}, err
	}
	give, role, err := roleOf(ctx, d.dom.People, req.Name, req.Role)
	if err != nil {
		return adminResponse{}, err
	}
	chain, bundle, err := Certify(ctx, d.dom, d.trustDomain, req.Name, give, req.CSR, localActor)
	return adminResponse{Role: string(role), Chain: chain, Bundle: bundle}, err
}

func (d *Socket) revoke(ctx context.Context, req adminRequest) (adminResponse, error) {
	if req.OnlyThisAccount || !d.dom.Store.InForce(state.Release13) {
		return adminResponse{}, d.dom.People.RevokeAdmin(ctx, req.Name, localActor, req.Reason)
	}
	return adminResponse{}, d.dom.People.EndPerson(ctx, req.Name, localActor, req.Reason)
}

const unsealPath = "/unseal"

func (d *Socket) unseal(ctx context.Context, req adminRequest) (adminResponse, error) {
	return adminResponse{}, d.keeper.OpenHere(ctx, localActor, req.Shares)
}
