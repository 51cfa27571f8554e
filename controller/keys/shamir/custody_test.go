package shamir

import (
	"bytes"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestEnoughCustodiansGiveTheSecretBackAndFewerDoNot(t *testing.T) {
	secret := []byte("1234")
	all, err := Split(secret, 3, 5)
	if err != nil {
		t.Fatal(err)
	}
	var read []Share
	for _, s := range all {
		r, err := Parse("\ufeff" + s.String() + "\r\n")
		if err != nil {
			t.Fatal(err)
		}
		read = append(read, r)
	}
	for _, some := range [][]int{{0, 1, 2}, {4, 2, 0}, {1, 2, 3, 4}, {3, 3, 1, 0}} {
		var shares []Share
		for _, i := range some {
			shares = append(shares, read[i])
		}
		if got, err := Join(shares); err != nil || !bytes.Equal(got, secret) {
			t.Errorf("%v: %v", some, err)
		}
	}
	if _, err := Join([]Share{read[0], read[1], read[1]}); !fault.HasReason(err, "too-few-shares") {
		t.Errorf("two different shares: %v", err)
	}
	others, err := Split(secret, 3, 5)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Join([]Share{read[0], read[1], others[2]}); !fault.HasReason(err, "other-share") {
		t.Errorf("a share of another secret: %v", err)
	}
}

func TestADamagedShareIsFoundAtOnce(t *testing.T) {
	all, err := Split([]byte("1234"), 2, 2)
	if err != nil {
		t.Fatal(err)
	}
	s := all[0]
	s.Value = bytes.Clone(s.Value)
	s.Value[3] ^= 1
	for _, line := range []string{s.String(), "", "1234", prefix, prefix + "AAAA", all[1].String()[:60]} {
		if _, err := Parse(line); !fault.HasReason(err, "bad-share") {
			t.Errorf("%.20s…: %v", line, err)
		}
	}
	if _, err := Split([]byte("1234"), 1, 3); err == nil {
		t.Error("one custodian alone would have the secret")
	}
}
