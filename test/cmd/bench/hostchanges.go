//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// A hostChange is something that happens to a node between two renewals. It does not say whether it does harm.
type hostChange struct {
	name string
	// running starts Cassandra first. The other changes concern only files and the agent.
	running bool
	// script runs in a shell. With restart, the agent is restarted afterwards.
	script  string
	restart bool
}

var hostChanges = []hostChange{
	{name: "nothing", script: `true`},
	{name: "comment in cassandra.yaml", script: `echo '# ours' >> "$YAML"`},
	{name: "CRLF in cassandra.yaml", script: `sed -i 's/$/\r/' "$YAML"`},
	{name: "wrong indentation in cassandra.yaml", script: `sed -i 's/^  optional/ optional/' "$YAML"`},
	{name: "cassandra.yaml deleted", script: `rm "$YAML"`},
	{name: "cassandra.yaml unreadable", script: `chmod 0 "$YAML"`, restart: true},
	{name: "misspelt TLS option", script: `sed -i 's/require_client_auth/require_clientauth/' "$YAML"`},
	{name: "store password changed", script: `sed -i 's/store_password: .*/store_password: another-one/' "$YAML"`},
	{name: "address changed", script: `sed -i 's/^rpc_address: .*/&\nbroadcast_rpc_address: 127.0.0.254/' "$YAML"`},
	{name: "store folder read-only", script: `chmod a-w "$STORES"`},
	{name: "store folder deleted", script: `rm -r "$STORES"`},
	{name: "keystore deleted", script: `rm "$KEYSTORE"`},
	{name: "keystore cut off", script: `truncate -s 100 "$KEYSTORE"`},
	{name: "keystore readable by all", script: `chmod a+r "$KEYSTORE"`},
	{name: "state folder read-only", script: `chmod -R a-w "$STATE"`},
	{name: "file size limit", script: `prlimit --pid "$AGENT" --fsize=512`},
	{name: "HOLD file", script: `echo 'disk swap' > "$HOLD"`},
	{name: "mode observe", script: `sed -i 's/^mode: .*/mode: observe/' "$CONFIG"`},
	{name: "agent.yaml broken", script: `echo '[' >> "$CONFIG"`},
	{name: "agent just stopped", script: `kill "$AGENT"`},
	{name: "agent restarted", running: true, script: `true`, restart: true},
	{name: "wrong JMX port", running: true, script: `sed -i 's/jmx: .*/jmx: {port: 1}/' "$CONFIG"`, restart: true},
	{name: "reload command without effect", running: true, restart: true,
		script: `sed -i "s|jmx: .*|reload: {command: [/bin/true], ring: [$NODETOOL, status]}|" "$CONFIG"`},
}

func (t *renewalTrial) plant(ctx context.Context) error {
	c := exec.CommandContext(ctx, "sh", "-euc", t.script)
	c.Env = append(os.Environ(), "YAML="+t.Node.Config, "STORES="+t.Node.Stores, "KEYSTORE="+t.Node.Keystore, "NODETOOL="+t.Node.Nodetool,
		"CONFIG="+t.Config, "STATE="+t.State, "HOLD="+t.Hold, fmt.Sprint("AGENT=", t.Process.Pid()))
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	if t.restart {
		return t.Restart(ctx)
	}
	return nil
}
