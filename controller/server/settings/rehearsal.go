package settings

// ForRehearsal returns the configuration without what a copy would share with its original: peers, backups, buckets, the
// keyspace, gateways, SSH, traces and the audit file. It keeps what opens keys and logs people in. A new section stays at its
// default unless it is added here.
func (c Config) ForRehearsal() Config {
	r := DefaultConfig()
	r.Name, r.Region, r.Zone, r.Advertise, r.DataDir, r.Timers = c.Name, c.Region, c.Zone, c.Advertise, c.DataDir, c.Timers
	r.Listen, r.Metrics, r.Log, r.APITLS, r.TrustedProxies, r.PKIURL = c.Listen, c.Metrics, c.Log, c.APITLS, c.TrustedProxies, c.PKIURL
	r.Seal, r.HSM, r.Vault, r.Signer = c.Seal, c.HSM, c.Vault, c.Signer
	r.Login, r.LDAP, r.OIDC = c.Login, c.LDAP, c.OIDC
	r.Backup.Destinations = nil // the restored settings name the original's
	return r
}
