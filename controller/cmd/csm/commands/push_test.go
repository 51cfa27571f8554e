//go:build components

package commands_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

// sshKey returns a private key as ssh-keygen writes it, and its public key.
func sshKey(t *testing.T) (private, public string) {
	_, key, _ := ed25519.GenerateKey(nil)
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		t.Fatal(err)
	}
	signer, _ := ssh.NewSignerFromKey(key)
	return string(pem.EncodeToMemory(block)), strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
}

func TestPushSettingsKeepTheirKeyAndNeverShowIt(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.prints(4, "node push settings -c prod", "csm node push setup")
	u.prints(2, "node push setup -c prod", "--user")
	u.prints(0, "node push setup -c prod --user deploy --dry-run")
	u.prints(4, "node push settings -c prod")
	u.prints(0, "node push setup -c prod --user deploy", "ssh-ed25519 ", "deploy ALL=(cassandra) NOPASSWD: /tmp/csm-push-*/csm-agent once")

	private, public := sshKey(t)
	u.prints(0, "node push setup -c prod --identity "+u.file("key", private), public)
	shown := u.prints(0, "node push setup -c prod --user cassandra -o json", public) + u.prints(0, "audit search -o json", "push-settings.set")
	if strings.Contains(shown, strings.Split(private, "\n")[3]) || strings.Contains(shown, `"sudoRule"`) {
		t.Errorf("the private key, or a needless sudo rule, is in %s", shown)
	}
	u.prints(2, "node push setup -c prod --identity "+u.file("public", public), "not a private key")
	u.prints(2, "node push setup -c prod --certificate "+u.file("public", public), "not an SSH user certificate")
	u.prints(2, "node push setup -c prod --upload-dir tmp", "absolute")
	u.prints(2, "node push setup -c prod --upload-dir /tmp/*", "pattern")
	u.prints(2, "node push setup -c prod --vault-key ../other/key")
	u.prints(3, "node push setup -c prod --vault-key prod", "push.vault")
	u.prints(0, "node push settings -c prod", public)

	viewer, _, _ := u.w.Viewer("val")
	u.as(viewer).prints(3, "node push setup -c prod --new-key")
	u.prints(0, "node push teardown -c prod --yes")
	u.prints(4, "node push settings -c prod")
}

func TestPushAddTakesOnlyTheKeysOfItsHost(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.prints(0, "node push setup -c prod --user deploy")
	_, own := sshKey(t)
	_, other := sshKey(t)
	_, ca := sshKey(t)
	file := " --known-hosts " + u.file("known_hosts", "# hosts\r\ndb1.example.net "+other+"\r\n\r\n"+
		knownhosts.HashHostname("[db1.example.net]:2222")+" "+own+" a comment\r\n@cert-authority *.ca.example.net "+ca+"\r\n")

	if out := u.prints(0, "node push add n1 ops@db1.example.net:2222 -c prod -o json"+file, own, `"ops"`, `"new"`); strings.Contains(out, other) {
		t.Errorf("the key of another port is in %s", out)
	}
	u.prints(0, "node push add n2 db2.ca.example.net -c prod -o json"+file, "@cert-authority "+ca)
	u.prints(2, "node push add n3 db3.example.net -c prod"+file, "has no key for db3.example.net:22")
	u.prints(2, "node push add n3 db3.example.net -c prod --known-hosts "+u.file("broken", "\ndb3.example.net ssh-ed25519 AAAA\n"), "line 2")

	u.prints(4, "node push run n1 n9 -c prod", "n9")
	u.prints(2, "node push run -c prod --stay 8d", "7d")
	u.prints(0, "node push run n1 -c prod", "requested")
	u.prints(9, "node push run n1 -c prod --wait --timeout 2s", "requested", "new")
	u.prints(0, "node push install-agent n2 -c prod --yes")
	u.prints(0, "node push list -c prod", "db1.example.net:2222", "db2.ca.example.net", "installing")
	u.prints(3, "node push teardown -c prod --yes", "2 push targets")
}

func TestAPushedNodeIsNoFaultBetweenPushes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	prod := u.w.Cluster("prod")
	u.w.Join(prod, "n1").Install()
	links, err := u.w.Fleet.LinksOf(t.Context(), "csm1")
	if err == nil {
		err = u.w.Fleet.Disconnected(t.Context(), links[0].UID, links[0].Incarnation, links[0].Stream)
	}
	if err != nil {
		t.Fatal(err)
	}
	u.w.Pass(time.Minute)
	u.prints(0, "node get prod/n1 -o json", "agent-away")
	u.prints(3, "rollout plan -c prod", "not connected")

	u.prints(0, "node push setup -c prod --user deploy")
	_, key := sshKey(t)
	add := "node push add n1 db1 -c prod --known-hosts " + u.file("known_hosts", "db1 "+key)
	u.prints(3, add, "--rejoin")
	u.prints(0, add+" --rejoin")
	if out := u.prints(0, "node get prod/n1 -o json", `"pushed": true`); strings.Contains(out, "agent-away") {
		t.Error(out)
	}
	u.prints(0, "rollout plan -c prod", "n1")
	u.prints(0, "node push remove n1 -c prod --yes")
	u.prints(0, "node get prod/n1 -o json", "agent-away")
}
