package cassandra

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
)

// EnvFile returns the path of cassandra-env.sh.
func (i *Instance) EnvFile() string {
	return filepath.Join(filepath.Dir(i.ConfigPath), nodeconfig.EnvFile)
}

// Launch describes the options of the JVM.
type Launch struct {
	// File and Running are CSM's lines in cassandra-env.sh now, and when Cassandra started. The JMX record counts as a line.
	File, Running nodeconfig.JVM
	// Lines are those that the script really has.
	Lines nodeconfig.JVM
	// NeedsJMXLine is true if JMX may be open without CSM's line. HasJMXRecord is true if the file of JMXRecordSuffix exists.
	NeedsJMXLine, HasJMXRecord bool
	// NoScript says why a line in cassandra-env.sh would have no effect, and NoHybrid why the hybrid group cannot be turned on.
	NoScript, NoHybrid string
	// NoJMXLogin says why CSM's line cannot give JMX a login.
	NoJMXLogin string
	// NoRestart says why Cassandra would not start again, and OutsideRing is the option with which it started outside the ring.
	NoRestart, OutsideRing string
	// OnlyRelaunch says why no hook may restart Cassandra except CSM's own, which leaves out options for one start.
	OnlyRelaunch string
}

func (r *reader) launch() {
	script, err := readBounded(r.inst.EnvFile())
	l := Launch{File: nodeconfig.JVMOfScript(string(script)), Running: nodeconfig.JVMOfArgs(r.args)}
	l.Lines = l.File
	r.judgeOwnJMX(&l, nodeconfig.JVM{}.Script(string(script)))

	hasOption := func(prefix string) bool {
		return slices.ContainsFunc(r.args, func(arg string) bool { return strings.HasPrefix(arg, prefix) })
	}

	switch {
	case err != nil:
		l.NoScript = "the agent cannot read cassandra-env.sh beside cassandra.yaml"
	case !hasOption("-XX:CompileCommandFile="): // each release's script adds it
		l.NoScript = "Cassandra was not started with Apache's cassandra-env.sh"
	}

	switch {
	case !r.shipsHybridLibrary():
		l.NoHybrid = "it needs Cassandra 5.0.4 or later, with its netty-tcnative 2.0.70"
	case hasOption("-Dcassandra.disable_tcactive_openssl=true"):
		l.NoHybrid = "remove the option cassandra.disable_tcactive_openssl"
	case !r.inst.Internode.allowsTLS13() || !r.inst.Client.allowsTLS13():
		l.NoHybrid = "allow TLSv1.3 in accepted_protocols"
	case r.limitsSuites(serverPrefix) || r.limitsSuites(clientPrefix):
		l.NoHybrid = "add a suite of TLS 1.3 to cipher_suites, such as TLS_AES_256_GCM_SHA384"
	case hasOption("-Djdk.tls.namedGroups=") && !l.Running.PostQuantum:
		l.NoHybrid = "put X25519MLKEM768 first in your option jdk.tls.namedGroups"
	}

	l.NoJMXLogin = r.whyNoJMXLogin(l.Running)
	r.inst.Launch = l
}

func (s *Section) allowsTLS13() bool {
	return len(s.Protocols) == 0 || slices.Contains(s.Protocols, "TLSv1.3") || slices.Contains(s.Protocols, "TLS")
}

func (r *reader) limitsSuites(prefix string) bool {
	suites := r.inst.Security[prefix+"cipher_suites"]
	return suites != "" && !strings.Contains(suites, "TLS_AES_") && !strings.Contains(suites, "TLS_CHACHA20_")
}

var boringSSL = regexp.MustCompile(`netty-tcnative-boringssl-static-2\.0\.(\d+)`)

// shipsHybridLibrary goes by Cassandra's release if the process is hidden, because JMX leaves the class path out of the options.
func (r *reader) shipsHybridLibrary() bool {
	if r.inst.Process.PID != 0 {
		return hasHybridLibrary(r.args, r.o.WorkDir)
	}

	version, known := release.Parse(r.inst.Process.Version)
	return known && !version.Before(podconfig.FirstHybridRelease)
}

// hasHybridLibrary reports whether the class path has a BoringSSL with X25519MLKEM768.
func hasHybridLibrary(args []string, work string) bool {
	jars := filepath.SplitList(classPath(args))
	for _, entry := range jars {
		if folder, all := strings.CutSuffix(entry, "*"); all {
			files, _ := os.ReadDir(from(work, folder)) // an unreadable folder shows no library
			for _, f := range files {
				jars = append(jars, f.Name())
			}
		}
	}

	match := boringSSL.FindStringSubmatch(strings.Join(jars, " "))
	if match == nil {
		return false
	}
	patch, err := strconv.Atoi(match[1])
	return err == nil && patch >= 70
}

// IsClosed reports whether JMX is known to be local or to ask for a login.
func (j JMX) IsClosed() bool { return j.seen && (!j.Remote || j.Login) }

// WhyNotLocal says why CSM's line in cassandra-env.sh would leave JMX open, or returns "".
func (i *Instance) WhyNotLocal() string {
	switch j := i.JMX; {
	case !j.seen:
		return "the agent cannot see the settings of JMX"
	case j.IsClosed():
		return ""
	case j.agent:
		return "com.sun.management.jmxremote.port opens JMX, so remove that option or set com.sun.management.jmxremote.authenticate=true"
	case j.TLS:
		return "JMX with TLS listens on all addresses, so turn on its login"
	case !i.Process.JMX.Remote:
		return "jmx_server_options in cassandra.yaml opens JMX, so set remote: false or authenticate: true there"
	}
	return ""
}

// PeerTrust returns how far cassandra.yaml has moved the internode port to the peer CA.
func (i *Instance) PeerTrust() nodeconfig.PeerTrust {
	keys, _ := nodeconfig.SplitPeerFile(i.Internode.keystore)
	trust, _ := nodeconfig.SplitPeerFile(i.Internode.truststore)
	if keys != trust || !i.Internode.files() {
		return nodeconfig.NoPeerCA
	}
	return keys
}

// OrdinaryFiles returns the stores that the internode section names without the peer CA.
func (i *Instance) OrdinaryFiles() (keystore, truststore string) {
	_, keystore = nodeconfig.SplitPeerFile(i.Internode.keystore)
	_, truststore = nodeconfig.SplitPeerFile(i.Internode.truststore)
	return keystore, truststore
}

// HasOutboundKeystore reports whether the internode section names a keystore for outgoing links.
func (i *Instance) HasOutboundKeystore() bool { return i.Internode.namesOutbound }

// PeerTrust returns NoPeerCA for an ordinary store.
func (s *Store) PeerTrust() nodeconfig.PeerTrust { return nodeconfig.PeerTrustOfStore(s.Name) }

func servesClients(store string) bool {
	return store != StoreInternode && nodeconfig.PeerTrustOfStore(store) == nodeconfig.NoPeerCA
}

// peerStores gives the internode port its own store. That of the CQL port keeps its name, and so its history.
func (r *reader) peerStores(hasClientStore bool) {
	i := r.inst
	if hasClientStore {
		name := StoreClient
		if ordinary, _ := i.OrdinaryFiles(); ordinary == i.Client.keystore {
			name = StoreNode
		}
		r.store(name, &i.Client)
	}

	if peers := r.store(i.PeerTrust().Store(), &i.Internode); hasClientStore {
		r.overlap(peers, i.Stores[0])
	}
}
