//go:build linux && components

package secrets

import (
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

func TestSecretsStaySecret(t *testing.T) {
	w := start(t)
	w.use()
	bob := filepath.Join(w.Dir, "bob.pem")
	said := map[string][]byte{"traffic of the admin socket": w.tapped(w.Controllers[0], "bob", bob)}
	w.learn(bob)
	w.ask(said)
	f, used := NewFinder(w.secrets), map[exception]bool{}
	seen := map[string]bool{}
	check := func(place string, secrets []string) error {
		if slices.Contains(secrets, known) {
			seen[place] = true
		}
		if wrong := found(place, secrets, used); len(wrong) > 0 {
			return fmt.Errorf("%s holds %s", place, strings.Join(wrong, ", "))
		}
		return nil
	}
	for place, data := range said {
		if err := check(place, f.Find(data)); err != nil || len(data) == 0 {
			t.Errorf("%d bytes, %v", len(data), err)
		}
	}
	// What was freed is overwritten by the next garbage collections, to which requests lead.
	w.must(controllers.Eventually(t.Context(), time.Minute, func() error {
		var wrong []error
		for _, c := range w.Controllers {
			for range 50 {
				w.must(w.API.On(t.Context(), c.Address(9640), http.MethodGet, "/v1/system/auditEntries", nil, nil))
			}
			m, err := Memory(c.Pid())
			w.must(err)
			wrong = append(wrong, check("memory of "+c.Name, f.Find(m)))
		}
		return errors.Join(wrong...)
	}))

	w.createCredentials()
	w.backup()
	w.restore()
	files, err := NewFinder(w.secrets).Files(w.Dir)
	w.must(err)
	for path, secrets := range files {
		if err := check("file "+path, secrets); err != nil {
			t.Error(err)
		}
	}
	for _, e := range exceptions {
		if !used[e] {
			t.Errorf("nothing was found that %+v allows: remove it", e)
		}
	}
	for _, place := range []string{"file csm1/data/state/", "file csm1/data/raft/", "file csm3/data/snapshots/",
		"csm node get", "memory of csm1"} {
		if !slices.ContainsFunc(keys(seen), func(p string) bool { return strings.HasPrefix(p, place) }) {
			t.Errorf("%s does not hold the name that it must: would a secret be seen there? %v", place, keys(seen))
		}
	}
}

func keys(m map[string]bool) (out []string) {
	for k := range m {
		out = append(out, k)
	}
	return out
}

// learn notes the secrets that the system has made by itself.
func (w *world) learn(bob string) {
	w.t.Helper()
	w.encoded("recovery share", w.read(w.Recovery()))
	for name, file := range map[string]string{"admin": w.AdminFile, "bob": bob} {
		k, err := KeyOfPEM(file)
		w.key("key of administrator "+name, k, err)
	}
	for i, c := range w.Controllers {
		w.opened(i)
		w.identityOf(c)
		if i > 0 {
			w.encoded("join token of "+c.Name, w.read(filepath.Join(w.Dir, c.Name, "join.token")))
		}
	}
	w.key("master key of csm2", w.read(w.seals[1].Path), nil)
	files, err := filepath.Glob(filepath.Join(w.agent, "state", "*", "identity.json"))
	if err != nil || len(files) != 1 {
		w.t.Fatalf("identities of the agent: %v, %v", files, err)
	}
	var id struct{ Key string }
	w.must(json.Unmarshal(w.read(files[0]), &id))
	k, err := keyOfPEM([]byte(id.Key))
	w.key("agent key of n1", k, err)
}

// opened notes the keys that a controller can open.
func (w *world) opened(i int) {
	w.t.Helper()
	c := w.Controllers[i]
	o, err := Open(w.t.Context(), c.Data(), c.Name, w.seals[i])
	w.key("key encryption key of "+c.Name, o.KEK, err)
	for name, k := range o.DEKs {
		w.key("data encryption key "+name, k, nil)
	}
	for name, k := range o.Keys {
		w.key("CA key "+name, k, nil)
	}
	if len(o.DEKs) == 0 || len(o.Keys) < 3 {
		w.t.Fatalf("%s opens %d data encryption keys and %d CA keys", c.Name, len(o.DEKs), len(o.Keys))
	}
}

// ask collects what the controllers tell administrators and monitoring.
func (w *world) ask(said map[string][]byte) {
	w.t.Helper()
	w.csm("context", "set", "prod", "--server", "https://"+w.Controllers[0].Address(9640), "--ca-pin", w.API.Pin, "--cert",
		w.AdminFile, "--key", w.AdminFile, "--cluster", "prod")
	for _, args := range []string{"status", "doctor", "system controllers", "ca list", "ca get root", "cluster list",
		"cluster get prod", "cluster join-tokens", "node list", "node get n1",
		"node moves n1", "certificate list", "node join-request list", "rollout list", "rotation list", "cluster trust list", "backup list",
		"audit search", "whoami", "context list"} {
		said["csm "+args] = w.csm(append(strings.Fields(args), "-o", "json")...)
	}
	for _, c := range w.Controllers {
		res, err := http.Get("http://" + c.Address(9644) + "/metrics")
		w.must(err)
		said["metrics of "+c.Name], err = io.ReadAll(res.Body)
		w.must(errors.Join(err, res.Body.Close()))
	}
}

// restore stops all controllers and lets the third begin again from the backup, whose content is then on its disk as a raft snapshot.
func (w *world) restore() {
	w.t.Helper()
	for _, c := range w.Controllers {
		w.must(c.Stop(w.t.Context()))
	}
	c := w.Controllers[2]
	w.must(os.RemoveAll(c.Data()))
	if out, err := c.Command(w.t.Context(), "backup", "restore", w.saved, "--recovery-share", w.Recovery()); err != nil {
		w.t.Fatalf("%v\n%s", err, out)
	}
	w.opened(2)
	w.identityOf(c)
}

func (w *world) identityOf(c *controllers.Controller) {
	w.t.Helper()
	key, err := datadir.Dir(c.Data()).ReadKey()
	w.must(err)

	raw, err := key.(*ecdsa.PrivateKey).Bytes()
	w.key("TLS key of "+c.Name, raw, err)
	w.key("host key of "+c.Name, w.read(filepath.Join(c.Data()+"-seal", "host.key")), nil)
}
