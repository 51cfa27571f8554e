package issuancecli

import "github.com/cassandra-security-manager/csm/controller/platform/cli"

// CertificateName returns the full name of a certificate that a user gave by its SHA-256, a prefix of it, or its serial.
func CertificateName(s *cli.Session, arg string) (string, error) { return certificateName(s, arg) }
