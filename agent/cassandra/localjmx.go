package cassandra

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
)

// JMXRecordSuffix ends the name of a file beside cassandra-env.sh. It stands in for CSM's line where JMX is closed without that
// line, so that the script can stay as its package wrote it.
const JMXRecordSuffix = ".csm-jmx"

const remoteJMXOption = "-Dcassandra.jmx.remote.port="

var (
	comment   = regexp.MustCompile(`(?m)(^|\s)#.*`)
	jmxSwitch = regexp.MustCompile(`-Dcassandra\.jmx\.remote\.port=|-Dcom\.sun\.management\.jmxremote\.authenticate=\w*`)
)

// judgeOwnJMX counts JMX as guarded if the record exists and the node's own options keep it closed. In a pod, an option from the manifest
// is the record. script lacks CSM's lines.
func (r *reader) judgeOwnJMX(l *Launch, script string) {
	jmx := r.inst.JMX
	isMoved := slices.ContainsFunc(r.args, func(arg string) bool { return strings.HasPrefix(arg, "-Dcsm.jmx.moved=") })
	runsOpen := jmx.seen && !jmx.IsClosed()
	l.NeedsJMXLine = runsOpen || isMoved || mayOpenJMX(script) || r.optionFilesOpenJMX()

	_, err := os.Stat(r.inst.EnvFile() + JMXRecordSuffix)
	l.HasJMXRecord = err == nil
	if !l.HasJMXRecord && !podconfig.HasJMXOption(script) {
		return
	}

	l.File.GuardJMX = l.File.GuardJMX || !l.NeedsJMXLine
	l.Running.GuardJMX = l.Running.GuardJMX || jmx.IsClosed()
}

// mayOpenJMX reports whether a script names the remote port without turning on the login afterwards. The agent cannot run the
// script, so it reads all branches. In Apache's, the remote port and its login come last.
func mayOpenJMX(script string) bool {
	var isRemote, hasLogin bool
	for _, option := range jmxSwitch.FindAllString(comment.ReplaceAllString(script, ""), -1) {
		isRemote = isRemote || option == remoteJMXOption
		hasLogin = strings.HasSuffix(strings.ToLower(option), "=true")
	}
	return isRemote && !hasLogin
}

// optionFilesOpenJMX ignores a login in those files, because Apache's script comes later and turns it off.
func (r *reader) optionFilesOpenJMX() bool {
	return slices.ContainsFunc(r.inst.OptionFiles(), func(path string) bool {
		options, _ := readBounded(path) // an unreadable file shows no option
		return strings.Contains(comment.ReplaceAllString(string(options), ""), remoteJMXOption)
	})
}

// OptionFiles returns the paths of the files jvm*-server.options, from which bin/cassandra takes options of the JVM.
func (i *Instance) OptionFiles() (paths []string) {
	folder := filepath.Dir(i.ConfigPath)
	names, _ := fs.Glob(os.DirFS(folder), "jvm*-server.options") // the pattern is valid
	for _, name := range names {
		paths = append(paths, filepath.Join(folder, name))
	}
	return paths
}

// whyNoJMXLogin leaves alone a login of the operator's, and the options that would keep CSM's password file from being used.
func (r *reader) whyNoJMXLogin(running nodeconfig.JVM) string {
	switch j := r.inst.JMX; {
	case !j.seen:
		return "the agent cannot see the settings of JMX"
	case j.Login && !running.JMXLogin:
		return "JMX has a login of your own"
	case j.agent:
		return "com.sun.management.jmxremote.port opens JMX, so replace that option by cassandra.jmx.remote.port"
	case r.inst.Process.JMX.Port == 0:
		return "cassandra-env.sh does not open JMX"
	}

	for _, option := range []string{jvm + "access.file", "cassandra.jmx.remote.login.config", "cassandra.jmx.authorizer"} {
		if slices.ContainsFunc(r.args, func(arg string) bool { return strings.HasPrefix(arg, "-D"+option+"=") }) {
			return "remove the option " + option
		}
	}
	return ""
}
