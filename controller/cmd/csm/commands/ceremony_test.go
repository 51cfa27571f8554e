//go:build components

package commands_test

import (
	"strings"
	"testing"
)

func TestARootIsMadeInACeremonyAndSignsAnIssuer(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	witness := strings.TrimSpace(u.prints(0, "ca ceremony witness dora --out ~/dora.key", "dora: "))
	u.file("root.yaml", `root: {common_name: Example Root, not_before: 2026-01-01, not_after: 2046-01-01, signatures: classical}
keep: {file: {need: 2, custodians: [alice, bob]}}
signs: {cas: [{common_name: "corp *", days: 365}]}
witnesses: {keys: {`+witness+"}}\n")
	hash := u.find(`"planHash": "(.*)"`, u.prints(0, "ca ceremony plan ~/root.yaml -o json"))
	session := " ~/root.yaml --dir ~/root --operator eve --witness ~/dora.key --plan " + hash
	u.prints(0, "ca ceremony run"+session+" --share alice=~/alice.share --share bob=~/bob.share")
	u.file("issuer.csr", u.prints(0, "ca csr corp --region eu --signatures classical"))
	issuer := strings.TrimSpace(u.prints(0, "ca ceremony sign"+session+" --request ~/issuer.csr --share ~/alice.share --share ~/bob.share"))
	u.prints(0, "ca ceremony verify ~/root", "plan "+hash)
	u.prints(0, "certificate verify "+issuer+" --trust ~/root/root.pem --explain", "Example Root", "valid")
	u.prints(3, "certificate verify "+issuer+" --trust "+u.file("other.pem", string(u.w.ForeignCA())))
}
