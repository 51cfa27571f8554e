package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// adminSocket is a Unix socket in the data folder (mode 0700). Any user who can reach it already has this controller's
// disk and keys. It serves the commands that manage administrators, so that access can be regained without one. It also
// unseals a controller whose custodians cannot log in.
type adminSocket struct {
	s    *Server
	l    net.Listener
	http *http.Server
}

// adminRequest and adminResponse are the JSON messages on the socket.
type adminRequest struct {
	Name   string `json:"name"`
	Role   string `json:"role,omitempty"`
	CSR    []byte `json:"csr,omitempty"`
	Reason string `json:"reason,omitempty"`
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

func (s *Server) adminSocket() (*adminSocket, error) {
	path := s.id.dir.socket()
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
	d := &adminSocket{s: s, l: l}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /admins", d.handle(d.add))
	mux.HandleFunc("POST "+withRole, d.handle(d.add))
	mux.HandleFunc("POST /admins/revoke", d.handle(d.revoke))
	mux.HandleFunc("POST "+unsealPath, d.handle(d.unseal))
	d.http = s.httpServer(mux)
	return d, nil
}

func (d *adminSocket) run(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		<-ctx.Done()
		_ = d.http.Close()
	}()
	err := ended(d.http.Serve(d.l))
	if ctx.Err() != nil {
		<-done
	}
	return err
}

// withRole is the path for requests that name a role. A release without roles would ignore the field and create an
// administrator. It does not know this path, so it refuses the request instead.
const withRole = "/people"

const localActor = "local-administrator"

func (d *adminSocket) handle(do func(context.Context, adminRequest) (adminResponse, error)) http.HandlerFunc {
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

func (d *adminSocket) add(ctx context.Context, req adminRequest) (adminResponse, error) {
	if err := resource.CheckID("admin", req.Name); err != nil {
		return adminResponse{}, err
	}
	give, role, err := roleOf(ctx, d.s.dom.people, req.Name, req.Role)
	if err != nil {
		return adminResponse{}, err
	}
	chain, bundle, err := addAdmin(ctx, d.s.dom, d.s.in.trustDomain(), req.Name, give, req.CSR, localActor)
	return adminResponse{Role: string(role), Chain: chain, Bundle: bundle}, err
}

func (d *adminSocket) revoke(ctx context.Context, req adminRequest) (adminResponse, error) {
	return adminResponse{}, d.s.dom.people.RevokeAdmin(ctx, req.Name, localActor, req.Reason)
}

const unsealPath = "/unseal"

func (d *adminSocket) unseal(ctx context.Context, req adminRequest) (adminResponse, error) {
	return adminResponse{}, d.s.keeper.OpenHere(ctx, localActor, req.Shares)
}

// Unseal uses custodians' shares to unseal the controller that runs on this data folder.
func Unseal(ctx context.Context, cfg Config, shares []string) error {
	_, err := callAdminDoor(ctx, dataDir(cfg.DataDir), unsealPath, adminRequest{Shares: shares})
	return err
}

// callAdminDoor sends a request to the controller that runs on this data folder.
func callAdminDoor(ctx context.Context, d dataDir, path string, req adminRequest) (adminResponse, error) {
	client := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", d.socket())
		}}}
	body, err := json.Marshal(req)
	if err != nil {
		return adminResponse{}, err
	}
	hr, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://controller"+path, bytes.NewReader(body))
	if err != nil {
		return adminResponse{}, err
	}
	resp, err := client.Do(hr)
	if err != nil {
		return adminResponse{}, fault.Wrap(err, fault.Unavailable, "not-running", "the controller of %s does not answer", d).
			Do("start it with `csm-controller run`, and run this command as the same user")
	}
	defer resp.Body.Close()
	var res adminResponse
	if resp.StatusCode == http.StatusNotFound {
		return res, fault.New(fault.Unavailable, "not-upgraded", "the controller of %s runs an older program than this one", d).
			Do("restart it; when all controllers run the new release: csm system finalize-upgrade")
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&res); err != nil {
		return res, fault.Wrap(err, fault.Internal, "bad-answer", "the controller's answer cannot be read")
	}
	if p := res.Fault; p != nil {
		return res, &fault.Error{Code: fault.ParseCode(p.Code), Reason: p.Reason, Message: p.Message, Remedy: p.Remedy}
	}
	return res, nil
}

// AdminResult describes what `admin add` created.
type AdminResult struct {
	Name string `json:"name"`
	Role string `json:"role"`
	File string `json:"file"`
	Pin  string `json:"pin"`
}

// AddAdmin generates a key, has the controller that runs on this data folder certify it, and writes key and certificate
// to out. An empty role means the person's current role, or admin for a new name.
func AddAdmin(ctx context.Context, cfg Config, name, role, out string) (AdminResult, error) {
	if err := refuseExisting(out); err != nil {
		return AdminResult{}, err
	}
	path := "/admins"
	if role != "" {
		path = withRole
	}
	key, chain, bundle, err := newAdmin(func(csr []byte) ([][]byte, [][]byte, error) {
		res, err := callAdminDoor(ctx, dataDir(cfg.DataDir), path, adminRequest{Name: name, Role: role, CSR: csr})
		role = cmp.Or(res.Role, string(access.Administrator))
		return res.Chain, res.Bundle, err
	})
	if err != nil {
		return AdminResult{}, err
	}
	roots, err := parseAll(bundle)
	if err != nil {
		return AdminResult{}, err
	}
	own, err := parseAll(chain)
	if err != nil {
		return AdminResult{}, err
	}
	return AdminResult{Name: resource.Admin(name), Role: role, File: out, Pin: pinOf(own[0], roots)}, writeAdmin(out, key, chain, roots)
}

// RevokeAdmin revokes all access of a person.
func RevokeAdmin(ctx context.Context, cfg Config, name, reason string) error {
	_, err := callAdminDoor(ctx, dataDir(cfg.DataDir), "/admins/revoke", adminRequest{Name: name, Reason: reason})
	return err
}
