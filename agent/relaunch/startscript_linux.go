package relaunch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

const foreground = "-Dcassandra-foreground=yes"

// jammAgent has CASSANDRA_HOME in its first group.
var jammAgent = regexp.MustCompile(`^-javaagent:(.+)/lib/jamm-[^/]+\.jar$`)

// scriptFlags are the flags of bin/cassandra, by the start of the option that they put after the class path.
var scriptFlags = map[string]string{"-D": "-D", "-XX:HeapDumpPath=": "-H", "-XX:ErrorFile=": "-E"}

// startScript returns Apache's bin/cassandra if that has built the command line, or "".
func (l launch) startScript() string {
	at := slices.Index(l.Args, "-Dlogback.configurationFile=logback.xml")
	agent := slices.IndexFunc(l.Args, jammAgent.MatchString)
	if at < 0 || agent < 0 || !slices.Contains(l.Args[at:], "-cp") || !strings.HasPrefix(l.Args[at+1], "-Dcassandra.logdir=") {
		return ""
	}

	home := jammAgent.FindStringSubmatch(l.Args[agent])[1]
	script := home + "/bin/cassandra"
	if bin, found := strings.CutSuffix(home, "/.."); found { // the script computes the same home again
		script = bin + "/cassandra"
	} else if home == "/usr/share/cassandra" { // Apache's packages
		script = "/usr/sbin/cassandra"
	}

	if _, err := exec.LookPath(l.absolute(script)); err != nil {
		return ""
	}
	return script
}

func (l launch) absolute(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return l.Dir + "/" + path
}

// tryScript asks bin/cassandra for the version, for which it reads all its files.
func (l launch) tryScript(script, conf string) error {
	cmd := &exec.Cmd{Path: script, Args: []string{script, "-v"}, Env: l.operatorEnv(conf), Dir: l.Dir}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s -v: %w: %.200s", l.absolute(script), err, strings.Join(strings.Fields(string(out)), " "))
	}
	return nil
}

// runScript waits for bin/cassandra, which ends when it has put the JVM into the background.
func (l launch) runScript(script, conf string) error {
	cmd := &exec.Cmd{Path: script, Args: append([]string{script}, l.scriptArgs()...), Env: l.operatorEnv(conf), Dir: l.Dir,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true}}

	if out, err := os.OpenFile(l.Output, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		defer out.Close()
		cmd.Stdout, cmd.Stderr = out, out
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s failed (%w); run it yourself to see the cause", l.absolute(script), err)
	}
	return nil
}

// scriptArgs returns the flags that bin/cassandra was given.
func (l launch) scriptArgs() []string {
	args := []string{"-R"} // a process of root stays one
	classPath := slices.Index(l.Args, "-cp")

	for i, arg := range l.Args {
		if file, found := strings.CutPrefix(arg, "-Dcassandra-pidfile="); found {
			args = append(args, "-p", file)
			continue
		}

		// -f would keep the script from ending. Its property alone keeps the JVM's output open.
		for option, flag := range scriptFlags {
			if value, found := strings.CutPrefix(arg, option); found && (i > classPath || arg == foreground) {
				args = append(args, flag, value)
			}
		}
	}
	return args
}

// operatorEnv returns the environment without what the scripts have appended to an exported JVM_OPTS. They export it themselves if
// they find jemalloc. conf is the folder of cassandra.yaml.
func (l launch) operatorEnv(conf string) []string {
	env := slices.Clone(l.Env)
	for i, entry := range env {
		if value, found := strings.CutPrefix(entry, "JVM_OPTS="); found {
			fileOptions, _ := os.ReadFile(filepath.Join(conf, "jvm-server.options")) // without it, cassandra-env.sh comes first
			env[i] = "JVM_OPTS=" + strings.Join(beforeFiles(strings.Fields(value), string(fileOptions)), " ")
		}
	}
	return env
}

// beforeFiles returns the options that precede those of jvm-server.options, which the scripts append first. The file may have
// changed, so its place is the longest match.
func beforeFiles(options []string, file string) []string {
	var known []string
	for line := range strings.Lines(file) {
		if strings.HasPrefix(line, "-") {
			known = append(known, strings.Fields(line)...)
		}
	}
	known = without(known, without(known, options))

	end, longest := slices.IndexFunc(options, isScriptMark), 0
	for i := range options {
		n := 0
		for n < len(known) && i+n < len(options) && options[i+n] == known[n] {
			n++
		}
		if n > longest {
			end, longest = i, n
		}
	}

	if end < 0 {
		return options
	}
	return options[:end]
}
