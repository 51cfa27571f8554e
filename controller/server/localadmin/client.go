package localadmin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Unseal uses custodians' shares to unseal the controller that runs on this data folder.
func Unseal(ctx context.Context, cfg settings.Config, shares []string) error {
	_, err := call(ctx, datadir.Dir(cfg.DataDir), unsealPath, adminRequest{Shares: shares})
	return err
}

// call sends a request to the controller that runs on this data folder.
// IsServing reports whether a controller runs with this data folder.
func IsServing(ctx context.Context, cfg settings.Config) bool {
	c, err := (&net.Dialer{}).DialContext(ctx, "unix", datadir.Dir(cfg.DataDir).Socket())
	return err == nil && c.Close() == nil
}

func call(ctx context.Context, d datadir.Dir, path string, req adminRequest) (adminResponse, error) {
	client := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", d.Socket())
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

// Result describes what `admin add` created.
type Result struct {
	Name string `json:"name"`
	Role string `json:"role"`
	File string `json:"file"`
	Pin  string `json:"pin"`
}

// Add generates a key, has the controller that runs on this data folder certify it, and writes key and certificate
// to out. An empty role means the person's current role, or admin for a new name.
func Add(ctx context.Context, cfg settings.Config, name, role, out string) (Result, error) {
	if err := RefuseExisting(out); err != nil {
		return Result{}, err
	}
	path := "/admins"
	if role != "" {
		path = withRole
	}
	key, chain, bundle, err := NewCredential(func(csr []byte) ([][]byte, [][]byte, error) {
		res, err := call(ctx, datadir.Dir(cfg.DataDir), path, adminRequest{Name: name, Role: role, CSR: csr})
		role = cmp.Or(res.Role, string(access.Administrator))
		return res.Chain, res.Bundle, err
	})
	if err != nil {
		return Result{}, err
	}
	roots, err := datadir.ParseCertificates(bundle)
	if err != nil {
		return Result{}, err
	}
	own, err := datadir.ParseCertificates(chain)
	if err != nil {
		return Result{}, err
	}
	return Result{Name: resource.Admin(name), Role: role, File: out, Pin: datadir.PinOf(own[0], roots)}, WriteCredential(out, key, chain, roots)
}

// Revoke revokes all access of a person.
func Revoke(ctx context.Context, cfg settings.Config, name, reason string, onlyThisAccount bool) error {
	_, err := call(ctx, datadir.Dir(cfg.DataDir), "/admins/revoke", adminRequest{Name: name, Reason: reason, OnlyThisAccount: onlyThisAccount})
	return err
}
