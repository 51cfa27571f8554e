package config_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/config"
)

type item struct {
	Text string `yaml:"text"`
	Days int    `yaml:"days"`
}

type document struct {
	Text  string            `yaml:"text"`
	List  []string          `yaml:"list"`
	Days  int               `yaml:"days"`
	Code  uint              `yaml:"code"`
	On    bool              `yaml:"on"`
	Span  time.Duration     `yaml:"span"`
	Items []item            `yaml:"items"`
	Map   map[string]string `yaml:"map"`
	Group *item             `yaml:"group"`
}

func TestAValueMeansWhatWasTyped(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]document{
		"text: 0042":                           {Text: "0042"},
		"list: [1.10, 1e3, 0x1F, True, 1_000]": {List: []string{"1.10", "1e3", "0x1F", "True", "1_000"}},
		"text: 2026-03-14":                     {Text: "2026-03-14"},
		"text: '! x'":                          {Text: "! x"},
		"text: |-\n  ! x":                      {Text: "! x"},
		"text: a != b # 2 values":              {Text: "a != b"},
		"text: !!str 007":                      {Text: "007"},
		"list: one":                            {List: []string{"one"}},
		"map: {007: NO}":                       {Map: map[string]string{"007": "NO"}},
		"days: 1095d":                          {Days: 1095},
		"days: '1_095 days'":                   {Days: 1095},
		"days: 090":                            {Days: 90},
		"code: 0x80002171":                     {Code: 0x80002171},
		"on: Yes":                              {On: true},
		"span: 1d12h":                          {Span: 36 * time.Hour},
		"span: 2 weeks":                        {Span: 14 * day},
		"\ufeff---\r\ntext: a\r\n---\r\n# end": {Text: "a"},
		"group: &g {text: a, days: 1}\nitems: [{days: 2, <<: *g}]": {Group: &item{"a", 1}, Items: []item{{"a", 2}}},
	} {
		for _, read := range []func(string, []byte) (document, error){config.Text[document], config.Stored[document]} {
			if got, err := read("f", []byte(text)); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q: %+v, %v", text, got, err)
			}
		}
	}
}

// misread lists documents in which YAML drops or changes something.
var misread = map[string]string{
	"days: 1\ntext: ! x":                  "f:2: text: the value begins with !",
	"days: 1\rtext:\r  ! x":               "f:3: text: the value begins with !",
	"\ufeffgroup: {days: 1, text: ! é}":   "f:1: group.text: the value begins with !",
	"list: [é, ! x]":                      "f:1: list[1]: the value begins with !",
	"text: !previous.exists":              "f:1: text: the value begins with !",
	"text: !a.b == c":                     "f:1: text: the value begins with !",
	"text: !!binary aGk=":                 "f:1: text: the value begins with !",
	"text: &Co Ltd":                       "f:1: text: the value begins with &",
	"text: Root CA #2":                    "f:1: text: YAML takes the # and the number after it for a comment",
	"text: “Root”":                        "f:1: text: the value is in typographic quotes",
	"text: Root\u00a0":                    "f:1: text: the value begins or ends with a no-break space",
	"list:\n- a\n-\n- b":                  "f:3: list[1]: this item of the list has no value",
	"days: 0365":                          "f:1: days: 0365 begins with 0",
	"days: 1.095":                         `f:1: days: "1.095" is not a number that fits`,
	"text: a\n---\ntext: b":               "f:2: a second YAML document begins here",
	"text: a\n...\n---\n---\ntext: b":     "f:4: a second YAML document begins here",
	"text: a\n---\ntext: \"a\" in list\n": "f:3: the value of text begins with a character that YAML takes for syntax",
	"# nothing\n":                         "f:1: the file is empty",
	"":                                    "f:1: the file is empty",
	"\xff\xfet\x00e\x00x\x00t\x00:\x00 \x00!\x00 \x00x\x00": "f:1: text: the value begins with !",
}

func TestWhatYAMLWouldMisreadIsRefusedWithItsPlace(t *testing.T) {
	for text, want := range misread {
		_, err := config.Text[document]("f", []byte(text))
		if all := config.Of(err); len(all) != 1 || !strings.Contains(all[0].String(), want) || all[0].Remedy == "" {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// Transcripts of ceremonies hold plans that only yaml.Unmarshal has checked.
func TestAStoredDocumentIsReadAsYAMLReadsIt(t *testing.T) {
	for text := range misread {
		var want document
		if err := yaml.Unmarshal([]byte(text), &want); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if got, err := config.Stored[document]("f", []byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v; want %+v", text, got, err, want)
		}
	}
	if _, err := config.Stored[document]("f", []byte("newer: key")); err == nil {
		t.Error("a key of a newer release was ignored")
	}
}

func TestAnAmbiguousValueIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"span: 3M":                    "not a time span",
		"span: 30":                    "not a time span",
		"span: 999999999999999999d":   "not a time span",
		"days: 1,095":                 "not a number",
		"days: 1.000":                 "not a number",
		"code: -1":                    "not a number",
		"list: a b":                   "a list is wanted",
		"items: {text: a}":            "begin each item below 'items:' with '- '",
		"text: {tenant}":              "into quotes",
		"group: {text: a, b c}":       "part of the value before the comma",
		"group: {text:a}":             "put a space after the colon",
		"days: 1\ntext: a ? b : c\n":  "f:2: the value of text holds a colon",
		"days: 1\ntext: {a}.example":  "f:2: the value of text begins with a character",
		"te\u200bxt: a":               `te\u200bxt: unknown key`,
		"group: &g {<<: *g, days: 1}": "nested too deep",
	} {
		if _, err := config.Text[document]("f", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestAliasesCannotMultiplyADocumentWithoutBound(t *testing.T) {
	text := "items:\n- &a0 {days: 1}\n"
	for i := 1; i < 12; i++ {
		text += fmt.Sprintf("- &a%d {<<: [%s]}\n", i, strings.Repeat(fmt.Sprintf("*a%d, ", i-1), 20))
	}
	if _, err := config.Text[document]("f", []byte(text)); err == nil || !strings.Contains(err.Error(), "values or more") {
		t.Error(err)
	}
}

func TestAnErrorListsTheFirstProblems(t *testing.T) {
	_, err := config.Text[document]("f", []byte("items:\n"+strings.Repeat("- a\n", 500)))
	if len(config.Of(err)) != 500 || strings.Count(err.Error(), "\n") != 10 || !strings.Contains(err.Error(), "and 490 more") {
		t.Error(err)
	}
}

func TestAConfigurationMeansWhatWasTyped(t *testing.T) {
	got, err := load(t, "name: 007\ndata_dir: /a #1\nlisten: {limit: 010}\n")
	if err != nil || got.Name != "007" || got.Dir != "/a" || got.Listen.Limit != 10 {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err = load(t, "listen:\n  # limit: 1\n", "CSM_NAME=010"); err != nil || got.Listen.Limit != 9 || got.Name != "010" {
		t.Errorf("a group without keys keeps its defaults: %+v, %v", got, err)
	}
	for text, want := range map[string]string{
		"listen:\n  limit:\n":                     "c.yaml:2: listen.limit: the key has no value",
		"name: a\n---\ndata_dir: b\n":             "c.yaml:2: a second YAML document",
		"pass: !vault hunter2\n":                  "c.yaml:1: pass: the value begins with !",
		"#" + strings.Repeat("x", config.MaxFile): "is larger than",
	} {
		if _, err := load(t, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}
