//go:build linux && components

package secrets

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// world is three controllers, each with another seal, an agent beside a Cassandra that does not run, and all secrets of them.
type world struct {
	*controllers.Plane
	t       *testing.T
	seals   []keyring.SealConfig
	secrets map[string][][]byte
	agent   string // its folder
	runs    *process.Process
	// known is a name that is no secret: where it is found, a secret would be found too.
	known string
	saved string // path of the backup
}

const (
	credential = "csm-kek"
	known      = "a name that is no secret"
)

func start(t *testing.T) *world {
	t.Helper()
	dir := t.TempDir()
	w := &world{t: t, secrets: map[string][][]byte{}, agent: filepath.Join(dir, "n1")}
	bin := programs.Dir(t)
	r, err := process.Claim(220, 3, 9640, 9641, 9642, 9643, 9644)
	w.must(err)
	t.Cleanup(r.Release)

	t.Setenv("CREDENTIALS_DIRECTORY", filepath.Join(dir, "credentials"))
	w.seals = []keyring.SealConfig{{Type: "passphrase", Path: filepath.Join(dir, "passphrase")},
		{Type: "file", Path: filepath.Join(dir, "csm2", "master.key")}, {Type: "systemd-credential", Name: credential}}
	phrase := w.random("passphrase of csm1")
	w.write(w.seals[0].Path, phrase+"\n")
	w.write(filepath.Join(dir, "credentials", credential), w.random("credential of csm3"))
	w.must(os.Mkdir(filepath.Join(dir, "backups"), 0o700))
	w.Plane, err = controllers.New(controllers.Options{Dir: dir, Bin: bin, Host: r.Host, Regions: []string{"eu", "us", "ap"}, Root: "lab",
		// Go does not clear memory that it frees. In this mode it overwrites it, and what is found is held by the program.
		Env:   func(int) []string { return []string{"GODEBUG=clobberfree=1", "GOGC=20"} },
		Extra: "log: {level: debug}\nbackup: {to: \"file://" + dir + "/backups\"}\n"})
	w.must(err)
	for i, c := range w.Controllers {
		b, err := os.ReadFile(c.Config)
		w.must(err)
		w.write(c.Config, fmt.Sprintf("%sseal: {type: %s, path: %q, name: %q}\n", b, w.seals[i].Type, w.seals[i].Path, w.seals[i].Name))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(w.Tails(10))
		}
		w.Stop()
	})
	w.must(w.Found(t.Context()))
	w.must(w.Complete(t.Context()))
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) write(path, text string) {
	w.t.Helper()
	w.must(os.MkdirAll(filepath.Dir(path), 0o700))
	w.must(os.WriteFile(path, []byte(text), 0o600))
}

func (w *world) read(path string) []byte {
	w.t.Helper()
	b, err := os.ReadFile(path)
	w.must(err)
	return bytes.TrimSpace(b)
}

// random makes a secret text.
func (w *world) random(name string) string {
	b := make([]byte, 16)
	_, _ = rand.Read(b)
	w.secrets[name] = append(w.secrets[name], []byte(hex.EncodeToString(b)))
	return hex.EncodeToString(b)
}

var prefix = regexp.MustCompile(`^csm([a-z]_|-recovery-1:)`)

// encoded notes a token or a recovery share, and the bytes that it encodes.
func (w *world) encoded(name string, text []byte) {
	w.t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(string(text[len(prefix.Find(text)):]))
	if err != nil || len(raw) < least {
		w.t.Fatalf("%s is not understood: %v", name, err)
	}
	w.secrets[name] = append(w.secrets[name], text, raw)
}

func (w *world) key(name string, scalar []byte, err error) {
	w.t.Helper()
	w.must(err)
	w.secrets[name] = append(w.secrets[name], scalar)
}

func (w *world) post(path string, in, out any) {
	w.t.Helper()
	w.must(w.API.Do(w.t.Context(), http.MethodPost, path, in, out))
}

// use does what people do with a system, every command that carries a secret among it.
func (w *world) use() {
	w.t.Helper()
	w.known = w.random(known)
	w.post("/v1/tenants/default/clusters", map[string]any{"id": "prod", "authority": "tenants/default/authorities/root"}, nil)
	ask := map[string]any{"node": "n1", "dns": []string{w.known + ".example"}, "ips": []string{"127.0.0.1"}}
	var made struct{ Token string }
	tokens, at := "/v1/tenants/default/clusters/prod/joinTokens", w.Controllers[1].Address(9640) // a follower or not: one of three
	w.must(w.API.Once(w.t.Context(), at, tokens, "token-1", ask, &made))
	if err := w.API.Once(w.t.Context(), at, tokens, "token-1", ask, &struct{}{}); err == nil || strings.Contains(err.Error(), made.Token) {
		w.t.Errorf("the same request again: %v", err)
	}
	w.encoded("join token of n1", []byte(made.Token))
	w.join(made.Token)
	w.post("/v1/tenants/default/clusters/prod/nodes/n1:renew", map[string]string{"reason": "test"}, nil)
	w.post("/v1/system:freeze", map[string]string{"reason": "test"}, nil)
	w.post("/v1/system:unfreeze", map[string]string{"reason": "test"}, nil)
	w.takeKey()
	w.backup()
}

// takeKey takes a private key that a controller made. The sealed one stays in the state for a while.
func (w *world) takeKey() {
	w.t.Helper()
	var made struct{ Name string }
	w.post("/v1/tenants/default/certificates:issue",
		map[string]any{"authority": "root", "serverKey": "P-384", "dns": []string{"app.example"}}, &made)
	var taken struct{ PrivateKey string }
	w.post("/v1/"+made.Name+":takeKey", map[string]any{}, &taken)
	k, err := keyOfPEM([]byte(taken.PrivateKey))
	w.key("key that a controller made", k, err)
}

// join runs a real agent until it has installed the node's stores.
func (w *world) join(token string) {
	w.t.Helper()
	password := w.random("store password of n1")
	internode, err := port.Free()
	w.must(err)
	native, err := port.Free() // the controllers dial it once the cluster is connected
	w.must(err)
	w.write(filepath.Join(w.agent, "tls", ".keep"), "")
	w.write(filepath.Join(w.agent, "join.token"), token+"\n")
	w.write(filepath.Join(w.agent, "cassandra.yaml"),
		fmt.Sprintf("cluster_name: ring\nendpoint_snitch: SimpleSnitch\nlisten_address: 127.0.0.1\nstorage_port: %d\nstart_native_transport: false\n"+
			"native_transport_port: "+strconv.Itoa(native)+"\n"+
			"server_encryption_options: {internode_encryption: all, require_client_auth: true, store_type: PKCS12, keystore: %[2]s/tls/keystore, keystore_password: %[3]s, truststore: %[2]s/tls/truststore, truststore_password: %[3]s}\n",
			internode, w.agent, password))
	w.write(filepath.Join(w.agent, "agent.yaml"),
		fmt.Sprintf("controllers: [%s]\npin: %s\ncluster: prod\njoin: {method: token, file: %[3]s/join.token}\nmode: manage\nstate_dir: %[3]s/state\nhold_file: %[3]s/HOLD\n"+
			"cassandra: [{config: %[3]s/cassandra.yaml, store_roots: [%[3]s/tls], reload: {command: [/bin/true]}}]\nlog: {level: debug}\n",
			strings.Join(w.Fleet("prod").Controllers, ", "), w.API.Pin, w.agent))
	w.runs, err = process.Start(process.Spec{Name: "agent", Path: filepath.Join(w.Bin, "csm-agent"),
		Args: []string{"run", "--config", filepath.Join(w.agent, "agent.yaml")}, Dir: w.agent, Log: filepath.Join(w.agent, "agent.log")})
	w.must(err)
	w.t.Cleanup(w.runs.Kill)
	w.must(controllers.Eventually(w.t.Context(), time.Minute, func() error {
		b, err := os.ReadFile(filepath.Join(w.agent, "tls", "keystore"))
		if err != nil {
			return fmt.Errorf("%w: %s", err, w.runs.Tail(5))
		}
		ks, err := keystore.DecodeKeyStore(keystore.PKCS12, b, []byte(password))
		if err != nil {
			return err
		}
		der, err := pkcs8(ks.Key)
		if err != nil {
			return err
		}
		s, err := scalar(der)
		w.key("key of Cassandra on n1", s, err)
		return nil
	}))
}

func (w *world) backup() {
	w.t.Helper()
	var b struct{ Name string }
	w.post("/v1/system/backups", map[string]string{}, &b)
	w.must(controllers.Eventually(w.t.Context(), time.Minute, func() error {
		var now struct {
			Problem, Location string
			VerifyTime        time.Time
		}
		err := w.API.Do(w.t.Context(), http.MethodGet, "/v1/"+b.Name, nil, &now)
		if w.saved = now.Location; err != nil || !now.VerifyTime.IsZero() {
			return err
		}
		return fmt.Errorf("not verified: %s", now.Problem)
	}))
}

// tapped returns an administrator a certificate over the controller's socket, and returns what went over it.
func (w *world) tapped(c *controllers.Controller, name, out string) []byte {
	w.t.Helper()
	socket := filepath.Join(c.Data(), "admin.sock")
	w.must(os.Rename(socket, socket+".real"))
	l, err := net.Listen("unix", socket)
	w.must(err)
	var traffic locked
	go func() {
		for {
			a, err := l.Accept()
			if err != nil {
				return
			}
			b, err := net.Dial("unix", socket+".real")
			if err != nil {
				a.Close()
				return
			}
			go func() { _, _ = io.Copy(io.MultiWriter(b, &traffic), a); b.Close() }()
			go func() { _, _ = io.Copy(io.MultiWriter(a, &traffic), b); a.Close() }()
		}
	}()
	err = c.Admin(w.t.Context(), name, out)
	l.Close()
	w.must(os.Rename(socket+".real", socket))
	w.must(err)
	return traffic.bytes()
}

type locked struct {
	sync.Mutex
	b bytes.Buffer
}

func (l *locked) Write(p []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	return l.b.Write(p)
}

func (l *locked) bytes() []byte {
	l.Lock()
	defer l.Unlock()
	return bytes.Clone(l.b.Bytes())
}

// csm runs the command line with the first administrator's certificate.
func (w *world) csm(args ...string) []byte {
	w.t.Helper()
	c := exec.CommandContext(w.t.Context(), filepath.Join(w.Bin, "csm"), args...)
	c.Env = append(os.Environ(), "CSM_CONFIG="+filepath.Join(w.Dir, "csm.yaml"))
	out, err := c.CombinedOutput()
	if code := c.ProcessState.ExitCode(); err != nil && code != 10 { // 10: there are findings
		w.t.Fatalf("csm %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return out
}
