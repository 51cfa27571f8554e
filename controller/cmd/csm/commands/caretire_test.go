//go:build components

package commands_test

import "testing"

func TestACAStandsForItsOnlyActiveIssuer(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "ca create shop --region eu --region us")
	const retire = "ca retire --reason unused "
	u.prints(2, retire+"shop", "shop/eu-1, shop/us-1")
	u.confirms(retire + "shop/eu-1")
	u.confirms(retire+"tenants/default/authorities/shop", "us-1", "retired")
	u.prints(4, retire+"shop", "no active issuing CA")
}

func TestTheDryRunOfARetireDoesNotCallTheIssuerNew(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "ca create shop --region eu")
	u.prints(0, "ca create-issuer shop --region eu", "from now on")

	if out := u.ok(u.run(u.words("ca retire shop/eu-1 --reason unused --dry-run")...)); hasText(out.out+out.err, "from now on") {
		t.Errorf("got a note on a new issuer, want none:\n%s%s", out.out, out.err)
	}
}
