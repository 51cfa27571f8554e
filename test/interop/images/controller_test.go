//go:build linux && components

package images_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// controller is a container that has a network and two volumes of its own name.
type controller struct {
	engine
	name, image, pin string
	// options are further arguments of `podman run`.
	options []string
}

func (e engine) controller(name, image string) *controller {
	e.podman("network", "create", name)
	return &controller{engine: e, name: name, image: prefix + image, options: []string{"--network", name, "--volume", name + "-admin:/home/csm",
		"--env", "CSM_NAME=csm1", "--env", "CSM_REGION=eu", "--env", "CSM_ADVERTISE=" + name}}
}

func (c *controller) command(more ...string) []string {
	return append(confined(c.options...), more...)
}

func (c *controller) start(command ...string) {
	c.t.Helper()
	c.podman(append(c.command("--detach", "--name", c.name, "--volume", c.name+":/var/lib/csm", c.image), command...)...)
	c.awaitHealthy(c.name)
}

func (c *controller) found() {
	c.t.Helper()
	c.start("init", "--start")
	c.pin = regexp.MustCompile(`system CA\W+(sha256:\w+)`).FindStringSubmatch(c.podman("logs", c.name))[1]
	c.csm("context", "set", "test", "--server", c.name, "--ca-pin", c.pin, "--cert", "admin.pem", "--key", "admin.pem")
}

func (c *controller) csm(args ...string) string {
	c.t.Helper()
	return c.podman(c.cli(args...)...)
}

// cli returns the arguments of podman that run csm in its own image.
func (c *controller) cli(args ...string) []string {
	return append(c.command("--rm", prefix+"csm"), args...)
}

func (e engine) address(container string) string {
	return e.podman("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", container)
}

func (e engine) controllerFaults() {
	c := e.controller("faults", "csm-controller")
	c.found()

	// A client in a container of its own writes until the controller has gone.
	const write = `for i in $(seq 10000); do csm cluster create c$i --ca root >/dev/null 2>&1 || exit 0; echo c$i; done`
	e.podman(c.command("--detach", "--name", "writer", "--entrypoint", "bash", "--user", "65532", "--env", "HOME=/home/csm",
		prefix+"csm-cassandra", "-c", write)...)
	e.eventually("writer", "c5", "logs", "writer")
	previous, began := e.address(c.name), time.Now()
	e.podman("stop", "--time", "60", c.name)
	e.t.Logf("the controller stopped in %s", time.Since(began))
	e.want(e.podman("inspect", "--format", "exit {{.State.ExitCode}}", c.name), "exit 0")
	e.podman("wait", "writer")
	e.podman("rm", c.name)

	out, _ := e.Podman(e.t.Context(), c.command("--rm", c.image)...)
	e.want(out, "holds no controller")
	out, _ = e.Podman(e.t.Context(), c.command("--rm", c.image, "init", "--start")...)
	e.want(out, "mount the controller's volume")

	c.start()
	if e.address(c.name) == previous {
		e.t.Fatalf("the container has the address %s again", previous)
	}
	clusters := c.csm("cluster", "list", "-o", "name") + "\n"
	for _, acknowledged := range strings.Fields(e.podman("logs", "writer")) {
		e.want(clusters, "/"+acknowledged+"\n")
	}
	c.csm("cluster", "create", "after", "--ca", "root")
}

const sidecarConfig = `cluster_name: prod
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
server_encryption_options:
  internode_encryption: all
  store_type: PKCS12
  keystore: /etc/cassandra/tls/keystore.p12
  keystore_password: cassandra
  truststore: /etc/cassandra/tls/truststore.p12
  truststore_password: cassandra
`

// readable writes a file that any user in a container can read, and returns its path.
func (e engine) readable(content string) string {
	path := filepath.Join(e.t.TempDir(), "file")
	e.must("", os.WriteFile(path, []byte(content), 0o644))
	return path
}

func (e engine) agentInstalls() {
	c := e.controller("sidecar", "csm-controller")
	c.found()
	c.csm("cluster", "create", "prod", "--ca", "root")
	token := regexp.MustCompile(`csmt_[\w-]+`).FindString(c.csm("cluster", "join-command", "prod/n1", "--ip", "127.0.0.1", "-o", "json"))
	e.podman(confined("--detach", "--name", "agent", "--network", c.name, "--tmpfs", "/tmp",
		"--volume", "agent:/var/lib/csm-agent", "--volume", "tls:/etc/cassandra/tls",
		"--volume", e.readable(sidecarConfig)+":/etc/cassandra/cassandra.yaml:ro", "--volume", e.readable(token)+":/var/lib/csm-join/token:ro",
		"--env", "CSM_CONTROLLERS="+c.name+":9641", "--env", "CSM_PIN="+c.pin, "--env", "CSM_CLUSTER=prod", "--env", "CSM_MODE=manage",
		prefix+"csm-agent")...)
	e.eventually("agent", "installed-unproven", c.cli("node", "get", "prod/n1", "-o", "json")...)
	e.podman("stop", "--time", "60", "agent")
	e.want(e.podman("inspect", "--format", "exit {{.State.ExitCode}}", "agent"), "exit 0")
}

func (e engine) hsm() {
	const softhsm = "SOFTHSM2_CONF=/home/csm/softhsm2.conf"
	c := e.controller("hsm", "csm-controller-pkcs11")
	e.podman(c.command("--rm", "--env", softhsm, "--entrypoint", "bash", c.image, "-ec", `mkdir tokens; umask 077; echo 123456 >token.pin
		echo directories.tokendir = $HOME/tokens >softhsm2.conf; softhsm2-util --init-token --free --label csm --pin 123456 --so-pin 123456`)...)
	config := fmt.Sprintf("hsm: {tokens: [{name: soft, module: /usr/lib/softhsm/libsofthsm2.so, label: csm, "+
		"pin: 'file:/home/csm/token.pin', environment: [%s]}]}\n", softhsm)
	c.options = append(c.options, "--volume", e.readable(config)+":/etc/csm/controller.yaml:ro")
	c.found()
	e.eventually(c.name, "ready", c.cli("key", "hsm", "list")...)
	c.csm("ca", "create", "prod", "--region", "eu", "--key-protection", "hsm")
	e.want(c.csm("ca", "get", "prod"), "(hsm)")
}
