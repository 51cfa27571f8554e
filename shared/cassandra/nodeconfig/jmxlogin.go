package nodeconfig

import (
	"path"
	"strings"
	"time"
)

// The stages for the tools around a cluster. Neither is a protection, but an agent reports its obstacles as for one.
const (
	JMXLogin    = "jmx-login"
	RestorePort = "restore-port"
)

// JMXLoginsEvery is how often an agent asks which logins JMX must accept.
const JMXLoginsEvery = 30 * time.Second

// JMXLoginFile is the password file of JMX, in the node's folder for new stores. The agent writes it, and logs in as JMXAgentUser.
const JMXLoginFile, JMXAgentUser = "csm-jmxremote.password", "csm"

// The line of JMXLogin has the path of JMXLoginFile between its start and its end.
const (
	jmxLoginMark  = "-Dcsm.jmx-login=on"
	jmxLoginStart = `JVM_OPTS="$JVM_OPTS ` + jmxLogin + "true -Dcom.sun.management.jmxremote.password.file="
	jmxLoginEnd   = " " + jmxLoginMark + `"`
)

// FitsScript reports whether a path can stand in EnvFile, which splits at blanks and runs substitutions.
func FitsScript(file string) bool { return plainPath.MatchString(file) }

// jmxLoginLine returns an empty line for a path that does not fit, because a node reports its own.
func jmxLoginLine(file string) string {
	if !FitsScript(file) {
		return ""
	}
	return jmxLoginStart + file + jmxLoginEnd
}

func isJMXLoginLine(line string) bool {
	return strings.HasPrefix(line, jmxLoginStart) && strings.HasSuffix(line, jmxLoginEnd)
}

func jmxLoginFolderIn(script string) (folder string) {
	for line := range strings.SplitSeq(script, "\n") {
		if isJMXLoginLine(line) {
			folder = path.Dir(strings.TrimSuffix(strings.TrimPrefix(line, jmxLoginStart), jmxLoginEnd))
		}
	}
	return folder
}

func (j JVM) jmxLoginValue(storeFolder string) string {
	if !j.JMXLogin {
		return "false"
	}
	return path.Join(storeFolder, JMXLoginFile)
}
