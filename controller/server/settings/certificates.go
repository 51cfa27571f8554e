package settings

// CertificateFiles returns the paths of the certificates for the controller's outgoing connections, by their keys. The path of
// a key that is not set is empty.
func (c Config) CertificateFiles() map[string]string {
	files := map[string]string{
		"ledger.tls.ca": c.Ledger.TLS.CA, "ledger.tls.certificate": c.Ledger.TLS.Certificate,
		"vault.ca": c.Vault.CA, "vault.login.certificate": c.Vault.Login.Certificate,
		"s3.ca": c.S3.CA, "tracing.ca": c.Tracing.CA,
	}
	for _, source := range c.LDAP {
		files["ldap["+source.Name+"].ca"], files["ldap["+source.Name+"].certificate"] = source.CA, source.Certificate
	}
	for _, source := range c.OIDC {
		files["oidc["+source.Name+"].ca"] = source.CA
	}
	return files
}
