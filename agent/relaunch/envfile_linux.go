package relaunch

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// isScriptMark recognises the option that each release's cassandra-env.sh adds.
func isScriptMark(option string) bool { return strings.HasPrefix(option, "-XX:CompileCommandFile=") }

// followEnvFile gives the command line what has changed in cassandra-env.sh, if it has options of that script. startedFile is the
// path of StartedEnvFile, which it updates.
func (l *launch) followEnvFile(ctx context.Context, path, startedFile string) error {
	script, _ := os.ReadFile(path) // a node need not have one
	lines, args := nodeconfig.JVMOfScript(string(script)), nodeconfig.JVM{}.Args(l.Args)
	if len(script) == 0 || !slices.ContainsFunc(args, isScriptMark) {
		l.Args = lines.Args(args)
		return nil
	}

	now, err := l.evaluate(ctx, script, filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("run %s: %w", path, err)
	}
	var previous []string
	if started, err := os.ReadFile(startedFile); err == nil {
		previous, _ = l.evaluate(ctx, started, filepath.Dir(path)) // after an error it stays unknown
	}

	l.Args = lines.Args(merge(joinPairs(args), previous, now))
	return atomicfile.Replace(startedFile, script, 0o600)
}

// evaluate returns the options that a cassandra-env.sh in the folder conf adds to JVM_OPTS, without the lines that
// JVM.Args applies.
func (l launch) evaluate(ctx context.Context, script []byte, conf string) ([]string, error) {
	kept := nodeconfig.JVM{JMXLogin: nodeconfig.JVMOfScript(string(script)).JMXLogin}
	cmd := exec.CommandContext(ctx, "/bin/sh", "-s")
	cmd.Stdin = strings.NewReader("{ JVM_OPTS=\n" + kept.Script(string(script)) + "} >&2 </dev/null\nprintf %s \"$JVM_OPTS\"\n")
	cmd.Dir, cmd.Stderr = l.Dir, os.Stderr

	cmd.Env = []string{"CASSANDRA_CONF=" + conf}
	if i := slices.IndexFunc(l.Args, jammAgent.MatchString); i >= 0 {
		cmd.Env = append(cmd.Env, "CASSANDRA_HOME="+jammAgent.FindStringSubmatch(l.Args[i])[1])
	}
	cmd.Env = append(cmd.Env, l.Env...) // the last value counts

	out, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	return joinPairs(strings.Fields(string(out))), nil
}

// joinPairs makes one word of an option such as --add-opens and its value.
func joinPairs(words []string) (options []string) {
	for _, word := range words {
		last := len(options) - 1
		if last >= 0 && strings.HasPrefix(options[last], "--add-") && !strings.Contains(options[last], "=") {
			options[last] += "=" + word
		} else {
			options = append(options, word)
		}
	}
	return options
}

// merge applies to a command line the difference between two results of the script. A new option replaces another value of the
// same setting. Only a system property is added without being new: the script may size the heap differently when it runs alone.
func merge(args, previous, now []string) []string {
	added := slices.DeleteFunc(without(now, args), func(option string) bool {
		isNew := previous != nil && !slices.Contains(previous, option)
		return !isNew && !strings.HasPrefix(option, "-D")
	})

	kept := slices.DeleteFunc(without(args[1:], without(previous, now)), func(arg string) bool {
		isReplaced := slices.ContainsFunc(added, func(option string) bool { return settingOf(option) == settingOf(arg) })
		return isReplaced && !slices.Contains(now, arg)
	})

	// The last value of a setting counts, so new options follow the last property.
	at := 0
	for i, arg := range kept {
		if strings.HasPrefix(arg, "-D") || isScriptMark(arg) {
			at = i + 1
		}
	}
	return slices.Concat(args[:1], kept[:at], added, kept[at:])
}

// settingOf returns an option without its value. The two JMX ports are one setting, because the remote one would always win.
func settingOf(option string) string {
	if strings.HasPrefix(option, "-Xm") || strings.HasPrefix(option, "-Xss") {
		return option[:min(len(option), len("-Xmx"))]
	}
	if !strings.HasPrefix(option, "-D") && !strings.HasPrefix(option, "-XX:") {
		return option
	}

	name, _, _ := strings.Cut(option, "=")
	return strings.Replace(name, "cassandra.jmx.remote.port", "cassandra.jmx.local.port", 1)
}

// without returns the options that are not among others.
func without(options, others []string) []string {
	return slices.DeleteFunc(slices.Clone(options), func(option string) bool { return slices.Contains(others, option) })
}
