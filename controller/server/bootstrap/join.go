package bootstrap

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// tokenFile holds the token of an unfinished join, which can continue only with the same token.
const tokenFile = "join.token"

// tokenRefusals are the reasons after which a join needs a new token.
var tokenRefusals = []string{"bad-token", "wrong-token", "token-of-another", "token-used", "token-expired"}

// join does what an administrator would: it creates a token, joins, and approves this controller's key.
func (b *bootstrap) join(ctx context.Context, pin string) error {
	credential, _, err := b.kube.secretValue(ctx, b.secret, adminKey)
	if err != nil {
		return err
	}
	if len(credential) == 0 {
		return fault.New(fault.Unavailable, "no-admin", "a controller can join only while the Secret %s holds %s", b.secret, adminKey).
			Do("run `kubectl create secret generic %s --from-file=%s`", b.secret, adminKey)
	}
	api, err := newAdminClient(b.api, pin, credential)
	if err != nil {
		return err
	}
	defer api.client.CloseIdleConnections()
	token, err := b.joinToken(ctx, api)
	if fault.HasReason(err, "unreachable") {
		return fault.Wrap(err, fault.Unavailable, "unreachable", "no controller of the system in the ConfigMap %s answers", b.configMap).
			Do("check that %s is reachable; if that system was deleted, delete the ConfigMap and the Secret %s too", b.api, b.secret)
	}
	if err != nil {
		return err
	}
	_, err = setup.Join(ctx, b.cfg, setup.JoinOptions{Pin: pin, Token: token,
		Key:     func(fingerprint string) { b.log.Info("joining", "fingerprint", fingerprint) },
		Trouble: func(address string, err error) { b.log.Debug("failed to join", "peer", address, "error", err) },
		Waiting: func(fingerprint string) {
			if err := api.post(ctx, "controllers/"+b.cfg.Name+":approve", map[string]string{"fingerprint": fingerprint}, nil); err != nil {
				b.log.Warn("failed to approve this controller; will retry", "fingerprint", fingerprint, "error", err)
			}
		}})
	if err == nil || slices.Contains(tokenRefusals, fault.From(err).Reason) {
		err = errors.Join(err, os.Remove(b.path(tokenFile)))
	}
	return err
}

func (b *bootstrap) joinToken(ctx context.Context, api adminClient) (string, error) {
	if token, err := os.ReadFile(b.path(tokenFile)); !errors.Is(err, fs.ErrNotExist) {
		return string(token), err
	}
	var created struct{ Token string }
	if err := api.post(ctx, "controllerJoinTokens", map[string]string{"controller": b.cfg.Name}, &created); err != nil {
		return "", err
	}
	if err := os.MkdirAll(b.cfg.DataDir, 0o700); err != nil {
		return "", err
	}
	return created.Token, atomicfile.Replace(b.path(tokenFile), []byte(created.Token), 0o600)
}

// adminClient calls the routes under /v1/system. Unlike csm's client it never renews its credential, which belongs to
// the administrator.
type adminClient struct {
	address string
	client  *http.Client
}

func newAdminClient(address, pinText string, credential []byte) (adminClient, error) {
	pin, err := identity.ParsePin(pinText)
	if err != nil {
		return adminClient{}, err
	}
	pair, err := tls.X509KeyPair(credential, credential)
	if err != nil {
		return adminClient{}, fault.Wrap(err, fault.Invalid, "no-admin", "%s in the Secret is not a key with its certificate", adminKey)
	}
	conf := identity.ClientConfig(func() (*tls.Certificate, error) { return &pair, nil }, identity.Verifier{})
	conf.VerifyConnection = func(cs tls.ConnectionState) error {
		root, err := identity.PinnedRoot(cs.PeerCertificates, pin)
		if err != nil {
			return err
		}
		return identity.Verifier{Roots: func() []*x509.Certificate { return []*x509.Certificate{root} },
			Kinds: []identity.Kind{identity.Controller}, Now: time.Now}.VerifyConnection(cs)
	}
	return adminClient{address, newClient(conf)}, nil
}

func (a adminClient) post(ctx context.Context, path string, body, result any) error {
	status, response, err := send(ctx, a.client, http.MethodPost, "https://"+a.address+"/v1/system/"+path,
		http.Header{"Content-Type": {"application/json"}}, body)
	if err != nil || status < 300 && result == nil {
		return err
	}
	if status < 300 {
		return json.Unmarshal(response, result)
	}
	var problem struct{ Code, Reason, Detail, Remedy string }
	if json.Unmarshal(response, &problem) != nil || problem.Reason == "" {
		return fault.New(fault.Unavailable, "no-problem", "%s answered with status %d", a.address, status)
	}
	return &fault.Error{Code: fault.ParseCode(problem.Code), Reason: problem.Reason, Message: problem.Detail, Remedy: problem.Remedy}
}
