package cassandra

import (
	"net/netip"
	"os"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

// MovedCode is the finding, and the reason of the fault, for a node whose Cassandra runs with another cassandra.yaml.
const MovedCode = "cassandra-moved"

// errMoved asks for consent, because root edits the file that agent.yaml names.
func errMoved(watched, used string) *fault.Error {
	return fault.New(fault.Conflict, MovedCode, "Cassandra runs with %s, but the agent watches %s", used, watched).
		Do("run `csm-agent join --start --cassandra %s` on the node, as you ran the first join", shell.Join(used))
}

// WhyMoved returns an error if the node's Cassandra runs with another file. Nothing may then edit this one, or restart with it.
func (i *Instance) WhyMoved() error {
	if i == nil || i.MovedTo == "" {
		return nil
	}
	return errMoved(i.ConfigPath, i.MovedTo)
}

// IsSameNode reports whether two files describe one node, because they name the same internode port or the same data.
func (i *Instance) IsSameNode(other *Instance) bool {
	if i.Listen.IsValid() && i.InternodePort() == other.InternodePort() {
		return true
	}

	for _, own := range i.dataDirs() {
		if slices.ContainsFunc(other.dataDirs(), func(dir string) bool { return paths.SameFile(own, dir) }) {
			return true
		}
	}
	return false
}

// dataDirs returns data_file_directories. A relative one is empty while the working directory is unknown.
func (i *Instance) dataDirs() (dirs []string) {
	list := i.document.top.Get("data_file_directories")
	if list == nil {
		return nil
	}

	for _, entry := range list.Content {
		dirs = append(dirs, from(i.WorkDir, entry.Value))
	}
	return dirs
}

// otherCassandras reads the files of the Cassandras that run with another one than config. It leaves out those in a container
// or another network, and those that this user may not inspect: any user can start a process that looks like Cassandra.
func (o Options) otherCassandras(processes []procfs.Process, config string) (others []*Instance) {
	o.Last, o.JVM, o.WorkDir, o.LastWorkDir, o.findsMove = nil, nil, "", "", false

	for _, p := range processes {
		if !p.IsCassandra() || !mayInspect(p) || o.inOtherNetwork(p) {
			continue
		}
		path := configOf(p.Args, p.Link("cwd"))
		if path == "" || paths.SameFile(path, config) || inContainer(p, path) {
			continue
		}

		data, err := readBounded(path)
		if err != nil {
			continue
		}
		other, err := o.Parse(path, data)
		if err != nil { // it has changed since the start, so only the sockets say which node this is
			other = &Instance{ConfigPath: path, Table: procfs.Table(o.Proc), Process: Process{PID: p.PID}}
		}
		others = append(others, other)
	}
	return others
}

// inOtherNetwork reports whether a process is in another network namespace, where the same address is another node's.
func (o Options) inOtherNetwork(p procfs.Process) bool {
	own, its := procfs.Table(o.Proc).Process(os.Getpid()).Link("ns/net"), p.Link("ns/net")
	return own != "" && its != "" && own != its
}

func mayInspect(p procfs.Process) bool {
	descriptors, err := os.Open(p.Path("fd"))
	return err == nil && descriptors.Close() == nil
}

// serves reports whether the instance's process listens on a port.
func (i *Instance) serves(p Port) bool {
	sockets, _ := i.Table.Listening() // without them, nothing shows that it does
	at := slices.IndexFunc(sockets, func(s procfs.Socket) bool { return s.Accepts(netip.AddrPortFrom(p.Address, p.Port)) })
	if at < 0 {
		return false
	}

	_, isOwn := i.Table.Process(i.Process.PID).Sockets()[sockets[at].Inode]
	return isOwn
}

func (i *Instance) replaces(previous *Instance) bool {
	return i.serves(previous.InternodePort()) || previous.IsSameNode(i)
}

// findMove reports a Cassandra that serves this node's port or data with another file, as after an upgrade into a new folder.
func (r *reader) findMove() {
	i := r.inst
	if !r.o.findsMove || i.Process.PID != 0 {
		return
	}

	for _, other := range r.o.otherCassandras(r.processes, i.ConfigPath) {
		if !other.replaces(i) {
			continue
		}

		// What the JVM says over JMX does not describe this file.
		i.MovedTo, i.Process = other.ConfigPath, Process{Version: other.Process.Version, LogFile: other.Process.LogFile}

		moved := errMoved(i.ConfigPath, i.MovedTo)
		r.add(Finding{Code: MovedCode, Severity: Error, Message: moved.Message, Remedy: moved.Remedy,
			Blocks: !slices.EqualFunc(i.Stores, other.Stores, isSameStore)}) // stores that both files name are still renewed
		return
	}
}

func isSameStore(a, b *Store) bool {
	return a.KeystorePath == b.KeystorePath && a.TruststorePath == b.TruststorePath && a.Format == b.Format &&
		slices.Equal(a.KeystorePassword, b.KeystorePassword) && slices.Equal(a.TruststorePassword, b.TruststorePassword)
}

// whyGone returns an error if a Cassandra has taken the place of a deleted file. Without an earlier reading, that is the only one.
func (o Options) whyGone(config string) error {
	others := o.otherCassandras(procfs.Table(o.Proc).Processes(), config)
	if o.Last != nil {
		others = slices.DeleteFunc(others, func(other *Instance) bool { return !other.replaces(o.Last) })
	}

	if len(others) != 1 {
		return nil
	}
	return errMoved(config, others[0].ConfigPath)
}
