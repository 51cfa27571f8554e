//go:build components

package commands_test

import (
	"strings"
	"testing"
)

func TestATemplateIsListedComparedAndTested(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const billing = "base: application\nkey: {algorithms: [P-384]}\n"
	u.prints(0, "certificate template set billing --yes -f "+u.file("billing.yaml", billing))
	u.prints(0, "certificate issue --ca internal --template billing --csr "+u.csrFile("app.example"))
	u.prints(0, "certificate template list", "billing 1")
	u.prints(0, "certificate template diff billing -f ~/billing.yaml")
	u.prints(0, "certificate template test billing", "app.example")
	u.file("billing.yaml", strings.Replace(billing, "P-384", "P-521", 1))
	u.prints(10, "certificate template diff billing -f ~/billing.yaml", "+key: {algorithms: [P-521]}")
	u.prints(10, "certificate template test billing -f ~/billing.yaml", "P-521")
}

func TestAPolicyIsListedComparedAndTested(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const names = "rules:\n  - {name: own, message: foreign name, require: 'names.dns.all(n, n.endsWith(\".example\"))'}\n"
	u.prints(0, "certificate policy set names --yes -f "+u.file("names.yaml", names))
	u.prints(0, "certificate issue --ca internal --csr "+u.csrFile("app.example"))
	u.prints(0, "certificate policy list", "names 1")
	u.prints(0, "certificate policy get names", names)
	u.prints(0, "certificate policy diff names -f ~/names.yaml")
	u.prints(0, "certificate policy test names", "app.example")
	u.file("names.yaml", strings.Replace(names, ".example", ".test", 1))
	u.prints(10, "certificate policy diff names -f ~/names.yaml", ".test")
	u.prints(10, "certificate policy test names -f ~/names.yaml", "foreign name")
}
