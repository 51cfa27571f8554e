//go:build linux

package directory

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const keycloakVersion = "26.7.3"

type object = map[string]any

// StartKeycloak starts Keycloak with an empty database. The first start downloads and builds it, which takes minutes.
func StartKeycloak(t testing.TB, redirects ...string) *Provider {
	t.Helper()
	java, maven := thirdparty.Java(t)
	home := thirdparty.Folder(t, "keycloak-"+keycloakVersion, func(dir string) {
		thirdparty.Run(t, dir, maven, "-B", "-q", "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
			"-Dartifact=org.keycloak:keycloak-quarkus-dist:"+keycloakVersion+":tar.gz", "-DoutputDirectory="+dir)
		archive := filepath.Join(dir, "keycloak-quarkus-dist-"+keycloakVersion+".tar.gz")
		thirdparty.Run(t, dir, "tar", "xzf", archive, "--strip-components", "1")
		must(t, os.Remove(archive))
	})
	p := newProvider(t, "/realms/master")
	p.run(t, process.Spec{Name: "keycloak", Path: filepath.Join(home, "bin", "kc.sh"),
		Env: []string{"JAVA=" + java, "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1",
			"KC_BOOTSTRAP_ADMIN_USERNAME=admin", "KC_BOOTSTRAP_ADMIN_PASSWORD=" + ServicePassword},
		Args: []string{"start-dev", "--db", "dev-mem", "--http-host", "127.0.0.1", "--http-port", "0",
			"--https-port", strconv.Itoa(p.port), "--https-certificate-file", p.Cert, "--https-certificate-key-file",
			p.Key}})

	admin := keycloakAdmin{t, p}
	admin.call(http.MethodPost, "clients", object{"clientId": ClientID, "secret": ServicePassword,
		"redirectUris": redirects,
		"attributes":   object{"pkce.code.challenge.method": "S256", "oauth2.device.authorization.grant.enabled": "true"},
		"protocolMappers": []object{{"name": "groups", "protocol": "openid-connect",
			"protocolMapper": "oidc-group-membership-mapper",
			"config":         object{"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}}})
	p.SetUser = admin.setUser
	p.DisableUser = func(name string) { admin.call(http.MethodPut, admin.userPath(name), object{"enabled": false}) }
	return p
}

// keycloakAdmin calls Keycloak's admin API.
type keycloakAdmin struct {
	t testing.TB
	p *Provider
}

// call returns the IDs in a response that is a list. Creating what exists is no error.
func (k keycloakAdmin) call(method, path string, body object) (ids []struct{ ID string }) {
	k.t.Helper()
	resp, err := k.p.client().PostForm(k.p.Issuer+"/protocol/openid-connect/token",
		url.Values{"grant_type": {"password"}, "client_id": {"admin-cli"}, "username": {"admin"},
			"password": {ServicePassword}})
	must(k.t, err)
	var token struct {
		Access string `json:"access_token"`
	}
	must(k.t, json.NewDecoder(resp.Body).Decode(&token), resp.Body.Close())
	payload, err1 := json.Marshal(body)
	req, err2 := http.NewRequest(method, strings.Replace(k.p.Issuer, "/realms", "/admin/realms", 1)+"/"+path,
		bytes.NewReader(payload))
	must(k.t, err1, err2)
	req.Header = http.Header{"Authorization": {"Bearer " + token.Access}, "Content-Type": {"application/json"}}
	resp, err = k.p.client().Do(req)
	must(k.t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 && resp.StatusCode != http.StatusConflict {
		k.t.Fatalf("%s %s: %s %s %v", method, path, resp.Status, answer, err)
	}
	if method == http.MethodGet {
		must(k.t, json.Unmarshal(answer, &ids))
	}
	return ids
}

func (k keycloakAdmin) userPath(name string) string {
	return "users/" + k.call(http.MethodGet, "users?exact=true&username="+url.QueryEscape(name), nil)[0].ID
}

func (k keycloakAdmin) setUser(name string, groups ...string) {
	k.call(http.MethodPost, "users", object{"username": name, "enabled": true,
		"credentials": []object{{"type": "password", "value": ServicePassword}}})
	user := k.userPath(name)
	for _, g := range k.call(http.MethodGet, user+"/groups", nil) {
		k.call(http.MethodDelete, user+"/groups/"+g.ID, nil)
	}
	for _, name := range groups {
		k.call(http.MethodPost, "groups", object{"name": name})
		group := k.call(http.MethodGet, "groups?exact=true&search="+url.QueryEscape(name), nil)[0]
		k.call(http.MethodPut, user+"/groups/"+group.ID, nil)
	}
}
