//go:build linux && components

package nodes_test

import (
	"archive/zip"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/gatewayapi"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity/identitytest"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// askEveryNode prints the host ID that each node reports over the connection that the driver opened for it.
const askEveryNode = `
import sys
from cassandra.cluster import Cluster

cluster = Cluster(cloud={"secure_connect_bundle": sys.argv[1], "connect_timeout": 60}, connect_timeout=60, control_connection_timeout=60)
session = cluster.connect(wait_for_all_pools=True)
for host in cluster.metadata.all_hosts():
    reported = session.execute("SELECT host_id FROM system.local", host=host, timeout=60).one().host_id
    print("reached" if reported == host.host_id else "misrouted", reported)
`

// gatewayStory is a deployment with the gateway prod/main at localhost.
type gatewayStory struct {
	*deployment
	metadataPort, cqlPort int
	bundle, python        string
	client                *tls.Config
}

// TestAGatewayFollowsARealRing follows docs/guides/applications.md with the Python driver.
func TestAGatewayFollowsARealRing(t *testing.T) {
	tier.Full(t)
	python := filepath.Join(thirdparty.Python(t, "cassandra-driver==3.30.1"), "bin", "python")
	g := &gatewayStory{deployment: begin(t), python: python}
	g.metadataPort, g.cqlPort = g.freePort(), g.freePort()
	g.csm("gateway", "create", "prod/main", "--host", "localhost",
		"--metadata-port", strconv.Itoa(g.metadataPort), "--cql-port", strconv.Itoa(g.cqlPort))
	g.await("needsRollout", 3)
	hash := regexp.MustCompile(`--plan ([0-9a-f]+)`).FindStringSubmatch(g.csm("rollout", "plan", "-c", "prod", "--bake", "1s"))[1]
	g.csm("rollout", "start", "-c", "prod", "--bake", "1s", "--reason", "gateway", "--plan", hash, "--wait", "--timeout", "10m")
	g.await("ready", 3)

	g.writeBundle()
	standalone := g.runStandalone()
	g.driverReaches(3)

	joined, err := g.r.Add(g.address(4), "dc1")
	g.must(err)
	g.enrol(joined, g.token("cluster", "join-command", "prod/n4", "--yes", "--ip", joined.Address.String(), "--ip", "127.0.0.1"))
	g.until("n4", "installed before the first start", installed)
	joined.JVM = append(joined.JVM, ring.ShortDelay)
	g.must(joined.Start())
	g.must(joined.WaitReady(t.Context()))
	g.await("ready", 4)
	g.driverReaches(4)

	hostID := g.until("n4", "proved", proved).Instance.HostID
	_, err = joined.RunNodetool(t.Context(), "decommission")
	g.must(err)
	g.await("ready", 3)
	g.must(controllers.Eventually(t.Context(), patience, func() error {
		if err := g.handshake(hostID); err == nil || !strings.Contains(err.Error(), "unrecognized name") {
			return fmt.Errorf("the decommissioned node still has a route: %v", err)
		}
		return nil
	}))

	g.p.Stop()
	g.driverReaches(3)
	g.must(standalone.Stop(t.Context()))
	g.must(standalone.Err())

	g.hostInController()
	g.driverReaches(3)
}

func (g *gatewayStory) freePort() int {
	p, err := port.Free()
	g.must(err)
	return p
}

// await waits until the gateway has a state and so many routes.
func (g *gatewayStory) await(state string, routes int) {
	g.t.Helper()
	g.must(controllers.Eventually(g.t.Context(), patience, func() error {
		var v gatewayapi.Gateway
		err := g.p.API.Do(g.t.Context(), http.MethodGet, prod+"/gateways/main", nil, &v)
		routed := 0
		for _, n := range v.Nodes {
			if n.Excluded == "" {
				routed++
			}
		}
		if err == nil && (v.State != state || routed != routes) {
			err = fmt.Errorf("want %s with %d routes, got %+v", state, routes, v)
		}
		return err
	}))
	g.t.Logf("the gateway is %s with %d routes\n%s", state, routes, g.csm("gateway", "get", "prod/main"))
}

// writeBundle assembles a bundle by hand, so that this test depends on the gateway alone.
func (g *gatewayStory) writeBundle() {
	key := identitytest.Key(g.t)
	csr, err := certificate.NewRequest(key, certificate.Names{})
	g.must(err)
	keyPEM, err := certificate.EncodeKeyPEM(key)
	g.must(err)
	var issued struct{ Chain string }
	g.must(g.p.API.Do(g.t.Context(), http.MethodPost, "/v1/tenants/default/certificates:issue", map[string]any{"authority": "root",
		"ips": []string{"127.0.0.1"}, "csr": string(certificate.EncodeRequest(csr))}, &issued))
	var routes proxy.RoutingTable
	g.must(g.p.API.Do(g.t.Context(), http.MethodGet, prod+"/gateways/main/routes", nil, &routes))
	config, err := json.Marshal(map[string]any{"host": "localhost", "port": g.metadataPort})
	g.must(err)
	anchors := certificate.EncodeDER(routes.Anchors...)

	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, content := range map[string][]byte{"config.json": config, "ca.crt": anchors, "cert": []byte(issued.Chain), "key": keyPEM} {
		f, err := w.Create(name)
		g.must(err)
		_, err = f.Write(content)
		g.must(err)
	}
	g.must(w.Close())
	g.bundle = filepath.Join(g.dir, "bundle.zip")
	g.must(os.WriteFile(g.bundle, archive.Bytes(), 0o600))

	pair, err := tls.X509KeyPair([]byte(issued.Chain), keyPEM)
	g.must(err)
	g.client = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	g.client.RootCAs.AppendCertsFromPEM(anchors)
}

func (g *gatewayStory) runStandalone() *process.Process {
	g.csm("user", "create", "gateway", "--no-password")
	g.csm("access", "grant", "operator", "gateway", "-c", "prod")
	key := regexp.MustCompile(`csmk_\S+`).FindString(g.csm("user", "apikey", "create", "gateway", "--user", "gateway", "--permission",
		"gateway:serve"))
	p, err := process.Start(process.Spec{Name: "gateway", Path: filepath.Join(g.bin, "csm"), Log: filepath.Join(g.dir, "gateway.log"),
		Env: []string{"HOME=" + g.t.TempDir(), "CSM_API_KEY=" + key}, Args: []string{"gateway", "run", "prod/main", "--bind", "127.0.0.1",
			"--server", g.p.Controllers[0].Address(9640), "--ca-pin", g.p.API.Pin}})
	g.must(err)
	g.t.Cleanup(p.Kill)
	g.must(controllers.Eventually(g.t.Context(), patience, func() error {
		if log := p.Tail(20); !strings.Contains(log, "gateway is ready") {
			return fmt.Errorf("the gateway is not ready: %s", log)
		}
		return nil
	}))
	return p
}

// hostInController starts the stopped controllers, the first one with the gateway.
func (g *gatewayStory) hostInController() {
	first := g.p.Controllers[0]
	config, err := os.ReadFile(first.Config)
	g.must(err)
	g.must(os.WriteFile(first.Config, fmt.Appendf(config,
		"gateways: [{name: prod/main, listen_metadata: '127.0.0.1:%d', listen_cql: '127.0.0.1:%d'}]\n", g.metadataPort, g.cqlPort), 0o600))
	for _, c := range g.p.Controllers {
		g.must(c.Start())
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: g.client}, Timeout: patience}
	g.must(controllers.Eventually(g.t.Context(), patience, func() error {
		r, err := client.Get(fmt.Sprintf("https://localhost:%d/metadata", g.metadataPort))
		if err != nil {
			return err
		}
		return r.Body.Close()
	}))
}

// handshake connects to a node, and looks in its certificate for the gateway's host, as the Java and Go drivers do.
func (g *gatewayStory) handshake(serverName string) error {
	config := g.client.Clone()
	config.ServerName, config.InsecureSkipVerify = serverName, true
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", fmt.Sprintf("127.0.0.1:%d", g.cqlPort), config)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].VerifyHostname("localhost")
}

func (g *gatewayStory) driverReaches(nodes int) {
	g.t.Helper()
	g.must(g.handshake(""))
	g.must(controllers.Eventually(g.t.Context(), patience, func() error { // gossip takes a moment to tell every node of a change
		out, err := exec.CommandContext(g.t.Context(), g.python, "-c", askEveryNode, g.bundle).CombinedOutput()
		if bytes.Contains(out, []byte("misrouted")) {
			g.t.Fatalf("%s", out)
		}
		if err != nil || bytes.Count(out, []byte("reached ")) != nodes {
			return fmt.Errorf("the driver did not reach %d nodes: %v\n%s", nodes, err, out)
		}
		g.must(g.handshake(strings.Fields(string(out[bytes.LastIndex(out, []byte("reached ")):]))[1]))
		return nil
	}))
}
