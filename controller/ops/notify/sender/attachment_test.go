package sender

import (
	"strings"
	"testing"
	"time"
)

func TestAMailCarriesItsAttachment(t *testing.T) {
	s := &Sender{dest: Destination{From: "csm@example.net", To: []string{"ada@example.net"}}, options: Options{Now: time.Now}}
	m, err := s.composeMail([]Message{{Attachment: &Attachment{Name: "pci.pdf", MediaType: "application/pdf", Content: []byte("%PDF-1")}}})
	if err != nil {
		t.Fatal(err)
	}
	var mail strings.Builder
	if _, err := m.WriteTo(&mail); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"multipart/mixed", "application/pdf", `filename="pci.pdf"`, "JVBERi0x"} {
		if !strings.Contains(mail.String(), want) {
			t.Errorf("%s is missing from:\n%s", want, &mail)
		}
	}
}
