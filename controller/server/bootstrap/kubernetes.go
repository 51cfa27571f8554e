package bootstrap

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// kubernetes reads and writes Secrets and ConfigMaps in the pod's namespace. Two calls do not justify client-go, which
// would double the size of the controller.
type kubernetes struct {
	namespaceURL, tokenFile string
	client                  *http.Client
}

func inCluster(accountDir string) (*kubernetes, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	ca, caErr := os.ReadFile(filepath.Join(accountDir, "ca.crt"))
	namespace, err := os.ReadFile(filepath.Join(accountDir, "namespace"))
	roots := x509.NewCertPool()
	if caErr != nil || err != nil || host == "" || !roots.AppendCertsFromPEM(ca) {
		return nil, fault.New(fault.Invalid, "not-a-pod", "KUBERNETES_SERVICE_HOST or the service account in %s is missing", accountDir).
			Do("outside Kubernetes, use `csm-controller init` and `csm-controller join`")
	}
	return &kubernetes{namespaceURL: "https://" + net.JoinHostPort(host, port) + "/api/v1/namespaces/" + string(bytes.TrimSpace(namespace)),
		tokenFile: filepath.Join(accountDir, "token"), client: newClient(&tls.Config{RootCAs: roots})}, nil
}

func (k *kubernetes) configMapValue(ctx context.Context, name, key string) (value string, exists bool, err error) {
	var object struct{ Data map[string]string }
	exists, err = k.call(ctx, http.MethodGet, "configmaps/"+name, nil, &object)
	return strings.TrimSpace(object.Data[key]), exists, err
}

func (k *kubernetes) secretValue(ctx context.Context, name, key string) (value []byte, exists bool, err error) {
	var object struct{ Data map[string][]byte }
	exists, err = k.call(ctx, http.MethodGet, "secrets/"+name, nil, &object)
	return object.Data[key], exists, err
}

// apply creates an object by server-side apply. Unlike a POST, that lets a Role limit creation to one name.
func (k *kubernetes) apply(ctx context.Context, manager, kind, name string, data any) error {
	object := map[string]any{"apiVersion": "v1", "kind": kind, "metadata": map[string]string{"name": name}, "data": data}
	_, err := k.call(ctx, http.MethodPatch, strings.ToLower(kind)+"s/"+name+"?fieldManager="+manager, object, &struct{}{})
	return err
}

func (k *kubernetes) call(ctx context.Context, method, path string, body, result any) (found bool, err error) {
	token, err := os.ReadFile(k.tokenFile) // the kubelet replaces it
	if err != nil {
		return false, err
	}
	status, response, err := send(ctx, k.client, method, k.namespaceURL+"/"+path,
		http.Header{"Authorization": {"Bearer " + string(bytes.TrimSpace(token))}, "Content-Type": {"application/apply-patch+yaml"}}, body)
	switch {
	case err != nil, status == http.StatusNotFound && method == http.MethodGet:
		return false, err
	case status < 300:
		return true, json.Unmarshal(response, result)
	}
	var refusal struct{ Message string }
	_ = json.Unmarshal(response, &refusal) // the status alone must do if a proxy answered
	code := fault.Refused
	if status >= 500 || status == http.StatusConflict || status == http.StatusTooManyRequests {
		code = fault.Unavailable
	}
	return false, fault.New(code, "kubernetes-refused", "Kubernetes answered %s %s with status %d: %.300s", method, path, status, refusal.Message).
		Do("check the Role of the pod's service account")
}

func newClient(conf *tls.Config) *http.Client {
	return &http.Client{Timeout: 35 * time.Second, Transport: &http.Transport{TLSClientConfig: conf}}
}

// send makes one request with body as JSON, unless it is nil.
func send(ctx context.Context, client *http.Client, method, url string, header http.Header, body any) (status int, response []byte, err error) {
	var payload []byte
	if body != nil {
		if payload, err = json.Marshal(body); err != nil {
			return 0, nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(payload))
	if err != nil {
		return 0, nil, err
	}
	request.Header = header
	answer, err := client.Do(request)
	if err == nil {
		defer answer.Body.Close()
		if response, err = io.ReadAll(io.LimitReader(answer.Body, 2<<20)); err == nil {
			return answer.StatusCode, response, nil
		}
	}
	if untrusted, ok := errors.AsType[*fault.Error](err); ok {
		return 0, nil, untrusted
	}
	return 0, nil, fault.Wrap(err, fault.Unavailable, "unreachable", "%s cannot be reached", request.URL.Host)
}
