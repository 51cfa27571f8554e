package medusa

import "github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"

// View is what decides the lines of medusa.ini.
type View struct {
	Config Config
	// Running are the settings of Cassandra's process, and Next those of its next start.
	Running, Next nodeconfig.Settings
	// AsksForPassword describes the running Cassandra.
	AsksForPassword bool
}

// WantsFiles reports whether Medusa should use TLS. It stops before the restart that turns TLS off, but not while the port requires it.
func (v View) WantsFiles() bool {
	return v.Running.Client.AcceptsTLS() && (v.Next.Client.AcceptsTLS() || !v.Running.Client.AcceptsPlaintext())
}

// KeepsLogin reports whether Medusa's own login stays. One that Cassandra did not check before the first edit may not exist.
func (v View) KeepsLogin() bool {
	return v.Config.HasOwnLogin && v.AsksForPassword && !v.Config.Lines.Login
}

// Lines returns the lines that work now, and after the next start where both is possible.
func (v View) Lines(hasFiles bool) Lines {
	l := Lines{TLS: hasFiles && v.WantsFiles()}
	l.Login = l.TLS && !v.KeepsLogin()

	// JMX without logins ignores one. The operator's own is needed until the restart.
	l.JMX = v.Running.JVM.JMXLogin || v.Next.JVM.JMXLogin && !v.Config.HasOwnJMXLogin
	return l
}
