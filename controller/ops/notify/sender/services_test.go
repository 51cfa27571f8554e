package sender

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
)

func strictDecoder(b []byte) *json.Decoder {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d
}

func TestTeamsGetsAnAdaptiveCardWithoutMarkdownWithinItsLimit(t *testing.T) {
	url, got := receiver(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) })
	m := message()
	m.Summary, m.Items = "[click](https://example.net)", slices.Repeat([]string{strings.Repeat("<", 500)}, 30)
	if err := send(t, Destination{Type: Teams}, url+"/invoke?sig=x", Options{}, m); err != nil {
		t.Fatal(err)
	}
	var post struct {
		Type        string
		Attachments [1]struct {
			ContentType, ContentURL string
			Content                 struct {
				Schema        string `json:"$schema"`
				Type, Version string
				MSTeams       struct{ Width string }
				Body          []struct {
					Type, Spacing string
					Inlines       [1]struct{ Type, Text, Weight, Color string }
				}
			}
		}
	}
	body := (<-got).body
	err := strictDecoder(body).Decode(&post)
	card := post.Attachments[0]
	if err != nil || len(body) > 28_000 || post.Type != "message" || card.ContentType != "application/vnd.microsoft.card.adaptive" ||
		card.Content.Type != "AdaptiveCard" || card.Content.Body[0].Inlines[0].Text != "HIGH: "+m.Summary {
		t.Fatalf("%v: %s", err, body)
	}
	for _, block := range card.Content.Body {
		if block.Type != "RichTextBlock" || block.Inlines[0].Type != "TextRun" {
			t.Errorf("%+v", block)
		}
	}
}

func TestAnErrorHidesTheSignatureInAURL(t *testing.T) {
	url, _ := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "bad "+r.URL.Query().Get("sig"), http.StatusUnauthorized)
	})
	wantError(t, send(t, Destination{Type: Teams}, url+"/invoke?sv=1&sig=hidden", Options{}, message()), "bad [redacted]")
}

func TestAChatThatRefusesALongMessageGetsAShortOne(t *testing.T) {
	url, got := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 2000 {
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	m := message()
	m.Remedy, m.Items = "renew them", slices.Repeat([]string{strings.Repeat("x", 200)}, 20)
	if err := send(t, Destination{Type: Slack}, url, Options{}, m); err != nil {
		t.Fatal(err)
	}
	<-got
	if text := string((<-got).body); !strings.Contains(text, "shortened") || !strings.Contains(text, m.Remedy) {
		t.Error(text)
	}
}

func TestSplunkGetsOneObjectForEachEvent(t *testing.T) {
	url, got := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/services/collector/event":
			fmt.Fprint(w, "<html>log in</html>")
		case r.Header.Get("Authorization") != "Splunk secret":
			http.Error(w, `{"text":"Invalid token","code":4}`, http.StatusForbidden)
		case uuid.Validate(r.Header.Get("X-Splunk-Request-Channel")) != nil:
			http.Error(w, `{"text":"Data channel is missing","code":10}`, http.StatusBadRequest)
		default:
			fmt.Fprint(w, `{"text":"Success","code":0}`)
		}
	})
	if err := send(t, Destination{Type: Splunk, URL: url}, "secret", Options{}, message(), message()); err != nil {
		t.Fatal(err)
	}
	d := strictDecoder((<-got).body)
	var e struct {
		Time                     json.Number
		Host, Source, Sourcetype string
		Event                    Message
	}
	for _, want := range []error{nil, nil, io.EOF} {
		if err := d.Decode(&e); err != want || e.Time != "1780315200.123" || e.Event.ID != "e1" {
			t.Errorf("%v: %+v", err, e)
		}
	}
	wantError(t, send(t, Destination{Type: Splunk, URL: url}, "other", Options{}, message()), "Invalid token")
	wantError(t, send(t, Destination{Type: Splunk, URL: url + "/app"}, "secret", Options{}, message()), "port 8088")
}

func TestAHeartbeatCarriesNoAlert(t *testing.T) {
	url, got := receiver(t, nil)
	if err := send(t, Destination{Type: Heartbeat}, url, Options{}, message()); err != nil || len(got) > 0 {
		t.Errorf("%d requests, %v", len(got), err)
	}
}

func TestOCSFKnowsUpdatesOfAlertsAndLoginsOfPipelines(t *testing.T) {
	for want, m := range map[int]Message{200401: {Type: "alert.raise", Alert: "a"}, 200402: {Type: "alert.update", Alert: "a"},
		300201: {Type: "trust-rule.login", Resource: "tenants/a"}} {
		if got := ocsfEvent(m)["type_uid"]; got != want {
			t.Errorf("%s has type %v, want %d", m.Type, got, want)
		}
	}
}

func TestALongListLeavesTheMsgOfCEFWithinItsLimit(t *testing.T) {
	m := message()
	m.Items = []string{strings.Repeat("x", 1500), "last"}
	_, rest, _ := strings.Cut(cefText(m), " msg=")
	msg, rest, _ := strings.Cut(rest, " cs1Label=")
	if len(strings.ReplaceAll(msg, `\n`, "\n")) > 1023 || !strings.Contains(rest, `"last"`) {
		t.Errorf("%d bytes, then %s", len(msg), rest)
	}
}
