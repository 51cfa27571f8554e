// Package setup prepares a host for its agent: it finds Cassandra and its user, and writes agent.yaml and the join token.
//
// Prepare only reads, so a mistyped command changes nothing. Write keeps every key of an existing agent.yaml that the command
// does not give. The package refuses to point an agent that has joined at another system or node.
// Only a command on this host reaches it, so the mode that it writes stays a ceiling for the controllers.
package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Host is what Prepare found, and what Write will store.
type Host struct {
	Located   cassandra.Located
	Cassandra *cassandra.Instance
	// Account runs the agent.
	Account Account
	// Config is the new agent.yaml. It has exactly one instance.
	Config config.Config
	// Identity is set if the agent has joined and need not join again.
	Identity *state.Identity

	request Request
	doc     *document
	// hook is set if Write must create it.
	hook Hook
	// moves is true if the node goes to another cassandra.yaml.
	moves bool
}

// Prepare inspects the host and composes agent.yaml.
func Prepare(r Request) (*Host, error) {
	doc, err := readDocument(r.Path)
	if err != nil {
		return nil, err
	}
	r.fromFile = r.namesNoSystem() && len(doc.config.Controllers) > 0
	if len(doc.config.Cassandra) > 0 {
		_, err := os.Stat(state.IdentityFile(doc.config.Folder(doc.config.Cassandra[0])))
		r.joined = err == nil
	}
	if err := r.check(); err != nil {
		return nil, err
	}
	if n := len(doc.config.Cassandra); n > 1 {
		return nil, fault.New(fault.Refused, "several-instances", "%s configures %d Cassandras", r.Path, n).
			Do("put the token into the file that join.file of the instance names, then run `csm-agent join INSTANCE`")
	}
	h := &Host{request: r, doc: doc}
	if err := h.locate(); err != nil {
		return nil, err
	}
	if h.Account, err = chooseAccount(r.User, h.Located, h.Cassandra); err != nil {
		return nil, err
	}
	if err := h.Account.Do(h.checkAccess); err != nil {
		return nil, err
	}
	if len(doc.config.Controllers) == 0 {
		h.setLayout()
	}
	h.moves = h.namesOtherFile() && h.isMove()
	h.setInstance()
	if h.Config, err = doc.parse(); err != nil {
		return nil, err
	}
	if err := h.Account.Do(h.readIdentity); err != nil {
		return nil, err
	}
	h.setJoin()
	if h.Config, err = doc.parse(); err != nil {
		return nil, err
	}
	if len(r.Allow) > 0 {
		if err := h.Allow(r.Allow); err != nil {
			return nil, err
		}
	}
	// The second reading has the store folders, and only the rights of the agent.
	return h, h.Account.Do(func() (err error) {
		h.Cassandra, _, err = h.Instance().ReadOptions().Read(h.Instance().Config)
		return err
	})
}

// checkAccess refuses an agent.yaml or a folder that is closed to the agent, as one that root has made with the umask 077.
func (h *Host) checkAccess() error {
	path, dir := h.Path(), filepath.Dir(h.Path())
	if _, err := os.Stat(path); errors.Is(err, fs.ErrPermission) {
		return fault.New(fault.Refused, "config-closed", "the agent runs as %s, and that user cannot enter %s", h.Account.Name, dir).
			Do("run `chmod 755 %s`, check the folders above it, and repeat this command", dir)
	}

	if _, err := os.ReadFile(path); errors.Is(err, fs.ErrPermission) {
		return fault.New(fault.Refused, "config-closed", "the agent runs as %s, and that user cannot read %s", h.Account.Name, path).
			Do("run `chmod 644 %s`, or give the file to a group of that user, and repeat this command", path)
	}
	return nil
}

// Instance is the entry of this Cassandra in agent.yaml.
func (h *Host) Instance() config.Instance { return h.Config.Cassandra[0] }

// StateFolder holds the identity of the instance.
func (h *Host) StateFolder() string { return h.Config.Folder(h.Instance()) }

// Changed reports whether Write changes agent.yaml.
func (h *Host) Changed() bool { return h.doc.changed }

// Path is that of agent.yaml.
func (h *Host) Path() string { return h.request.Path }

func (h *Host) locate() (err error) {
	search, known := h.request.Search, h.knownInstance()
	search.Named = cmp.Or(search.Named, known.Config)
	if h.Located, err = search.Locate(); err != nil {
		return err
	}
	if h.request.Search.Named == "" && known.Config != "" {
		h.Located.Source = "from agent.yaml"
	}
	if h.namesOtherFile() && h.Located.PID != 0 {
		known.WorkDir = "" // the process shows its own
	}
	h.Cassandra, _, err = cassandra.Options{WorkDir: cmp.Or(h.request.WorkDir, known.WorkDir), Proc: search.Proc}.Read(h.Located.Config)
	return err
}

// knownInstance is the entry that agent.yaml had, or the zero value.
func (h *Host) knownInstance() config.Instance {
	if len(h.doc.config.Cassandra) == 0 {
		return config.Instance{}
	}
	return h.doc.config.Cassandra[0]
}

// readIdentity refuses a command that was printed for another agent than the one on this host.
func (h *Host) readIdentity() error {
	r := h.request
	id, err := state.ReadIdentity(h.StateFolder())
	if err != nil || id == nil {
		return err
	}
	otherCassandra := h.namesOtherFile() && !h.moves
	if otherCassandra || r.Node != "" && r.Node != resource.Last(id.Node) ||
		!r.fromFile && resource.Last(r.Cluster) != resource.Segment(id.Node, "clusters") {
		return fault.New(fault.Conflict, "joined-as-other", "the agent of %s has already joined as %s, for %s",
			r.Path, resource.Short(id.Node), cmp.Or(h.knownInstance().Config, h.Located.Config)).
			Do("to move the node to another folder, stop its Cassandra, and keep its address and port or its data folders in the new file; "+
				"for a second Cassandra on this host add --config OTHER.yaml --cassandra FILE; %s", startOver)
	}
	if r.Rejoin && !h.joinedWithThisToken() {
		return nil
	}
	if !r.fromFile && !trusts(id, r.Pin) {
		return fault.New(fault.Conflict, "joined-elsewhere", "the agent of %s has already joined a system with another pin", r.Path).
			Do("check --pin; %s", startOver)
	}
	h.Identity = id
	return nil
}

func trusts(id *state.Identity, pin string) bool {
	sum, err := identity.ParsePin(pin)
	if err == nil {
		_, err = identity.PinnedRoot(id.Bundle, sum)
	}
	return err == nil
}

const startOver = "to start over, stop the agent and run `csm-agent seal-image --yes`, " +
	"which deletes its identity and its saved keystores"

// joinedWithThisToken recognises a --rejoin command that is run twice. A second key for a used token would raise an alarm.
func (h *Host) joinedWithThisToken() bool {
	file := h.Config.JoinFor(h.Instance()).File
	token, errToken := os.Stat(file)
	id, errID := os.Stat(state.IdentityFile(h.StateFolder()))
	return errToken == nil && errID == nil && h.hasToken(file) && !id.ModTime().Before(token.ModTime())
}

func (h *Host) hasToken(file string) bool {
	text, err := readBounded(file, 1024)
	return err == nil && string(text) == h.request.Token+"\n"
}

// Write stores agent.yaml, the token and the hook, and creates the state folder for the agent's user.
func (h *Host) Write() error {
	if err := makeFolder(filepath.Dir(h.request.Path), 0o755, nil); err != nil {
		return err
	}
	if err := makeFolder(h.Config.StateDir, 0o700, &h.Account); err != nil {
		return err
	}
	if file := h.Config.JoinFor(h.Instance()).File; h.Identity == nil && h.request.Token != "" && !h.hasToken(file) {
		err := atomicfile.Replace(file, []byte(h.request.Token+"\n"), 0o600)
		if err == nil {
			err = h.Account.own(file)
		}
		if err != nil {
			return unwritable(err, file)
		}
	}
	if err := h.writeHook(); err != nil {
		return err
	}
	if err := cmp.Or(h.moveNotes(), h.makeDefaultParent()); err != nil {
		return err
	}
	return h.doc.save()
}

// makeFolder creates a missing folder with this mode, whatever the umask is. An existing folder stays as it is.
func makeFolder(dir string, mode fs.FileMode, owner *Account) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := os.MkdirAll(filepath.Dir(dir), 0o755)
	if err == nil {
		err = errors.Join(os.Mkdir(dir, mode), os.Chmod(dir, mode))
	}
	if err == nil && owner != nil {
		err = owner.own(dir)
	}
	return unwritable(err, dir)
}

// Rejoin runs join without the current identity. It restores that identity if join fails, unless approval is pending.
func (h *Host) Rejoin(join func() error) error {
	file := state.IdentityFile(h.StateFolder())
	previous := file + ".previous"
	if err := os.Rename(file, previous); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return unwritable(err, file)
	}
	err := join()
	if err != nil && !fault.HasReason(err, "approval-pending") {
		_ = os.Rename(previous, file) // there may have been none
		return err
	}
	_ = os.Remove(previous)
	return err
}
