package rotation

import "github.com/cassandra-security-manager/csm/controller/ledger/lookup"

// loaderNotes warns that a credential for sstableloader ends before the retire, unlike other certificates of the outgoing CA.
// Its truststore holds only the peer CAs from when it was issued. No gate waits for it, because it lasts a day at most.
func (s *viewLoader) loaderNotes() ([]string, error) {
	if len(s.r.sumsBefore) == 0 { // the peer CA stays
		return nil, nil
	}

	found := false
	_, err := s.validCertificates(s.r.before, func(l lookup.Living) { found = found || l.Template == "sstableloader" })
	if err != nil || !found {
		return nil, err
	}
	return []string{"a credential for sstableloader stops working when the first node gets its new certificate; " +
		"in the phase reissue, request another with `csm cluster loader-credential`"}, nil
}
