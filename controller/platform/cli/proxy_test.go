package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestTheProxyIsUsedOnlyWithoutADirectWay(t *testing.T) {
	echo := func(name string) *httptest.Server {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			_, _ = io.WriteString(w, name+" got "+string(body))
		}))
		t.Cleanup(s.Close)
		return s
	}
	controller, proxy := echo("controller"), echo("proxy")
	address, _ := url.Parse(proxy.URL)
	client := http.Client{Transport: newProxyFallback(&http.Transport{DisableKeepAlives: true}, http.ProxyURL(address))}
	want := func(text string) {
		t.Helper()
		var got []byte
		if resp, err := client.Post(controller.URL, "text/plain", strings.NewReader("it")); err != nil {
			got = []byte(err.Error())
		} else {
			got, _ = io.ReadAll(resp.Body)
			resp.Body.Close()
		}
		if !strings.Contains(string(got), text) {
			t.Errorf("%s, want %s", got, text)
		}
	}
	want("controller got it")
	controller.Close()
	want("proxy got it")
	proxy.Close()
	want("through the proxy " + address.Host)
}
