package certificate_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func FuzzReadFiles(f *testing.F) {
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n"))
	f.Add([]byte("\xff\xfe-\x00-\x00"))
	f.Add([]byte("\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02\xa0\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		certs, err := certificate.ReadCertificates(data)
		if (err == nil) != (len(certs) > 0) {
			t.Errorf("%d certificates, %v", len(certs), err)
		}
		if _, err := certificate.Order(certs); err != nil && len(certs) < 2 {
			t.Error(err)
		}
		der, err := certificate.FindRequest(data)
		if err == nil {
			_, err = certificate.ReadRequest(der)
		}
		if err != nil && fault.From(err).Reason == "internal" {
			t.Error(err)
		}
	})
}
