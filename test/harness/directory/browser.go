//go:build linux

package directory

import (
	"bytes"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// LogIn opens a page of the provider in a new browser, and submits each form that it shows. It returns the first
// address outside the provider to which it is redirected, or nil if the provider shows a page without a form.
func (p *Provider) LogIn(t testing.TB, page, user string) *url.URL {
	t.Helper()
	issuer, err1 := url.Parse(p.Issuer)
	jar, err2 := cookiejar.New(nil)
	must(t, err1, err2)
	browser := p.client()
	browser.Jar = jar
	browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Host != issuer.Host {
			return http.ErrUseLastResponse
		}
		return nil
	}
	resp, err := browser.Get(page)
	var body []byte
	for range 8 {
		must(t, err)
		body, err = io.ReadAll(resp.Body)
		must(t, err, resp.Body.Close())
		if away, err := resp.Location(); err == nil {
			return away
		}
		if resp.StatusCode != http.StatusOK {
			break
		}
		action, fields := readForm(body, map[string]string{"login": user, "username": user, "password": ServicePassword})
		if fields == nil {
			return nil
		}
		target, bad := resp.Request.URL.Parse(action)
		must(t, bad)
		resp, err = browser.PostForm(target.String(), fields)
	}
	t.Fatalf("the login of %s is stuck at %s with %s:\n%s", user, resp.Request.URL, resp.Status, body)
	return nil
}

// readForm returns the action and the fields of a page's first form, with typed values in the fields that have their
// names. It presses no button that cancels.
func readForm(page []byte, typed map[string]string) (action string, fields url.Values) {
	for z := html.NewTokenizer(bytes.NewReader(page)); z.Next() != html.ErrorToken; {
		tag, attributes := z.Token(), map[string]string{}
		for _, a := range tag.Attr {
			attributes[a.Key] = a.Val
		}
		name := attributes["name"]
		switch {
		case tag.Data == "form" && fields != nil:
			return action, fields
		case tag.Data == "form":
			action, fields = attributes["action"], url.Values{}
		case fields == nil || name == "" || slices.Contains([]string{"cancel", "abort"}, strings.ToLower(name)):
		case tag.Data == "input" && typed[name] != "":
			fields.Set(name, typed[name])
		case tag.Data == "input" || tag.Data == "button":
			fields.Set(name, attributes["value"])
		}
	}
	return action, fields
}
