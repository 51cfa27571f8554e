package contract_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// change is an edit of a released text with the expected findings. An edit without findings is compatible.
type change struct {
	what, old, new string
	want           []string
}

// found compares a released text with the same text after the edit.
func found(t *testing.T, s contract.Surface, text string, c change) []string {
	t.Helper()
	if !strings.Contains(text, c.old) {
		t.Fatalf("%s: the text has no %q", c.what, c.old)
	}
	var out []string
	for _, f := range s.Compare(parse(t, text), parse(t, strings.Replace(text, c.old, c.new, 1))) {
		out = append(out, f.String())
	}
	return out
}

func check(t *testing.T, file, text string, changes []change) {
	t.Helper()
	i := slices.IndexFunc(contract.Surfaces, func(s contract.Surface) bool { return s.File == file })
	for _, c := range changes {
		if got := found(t, contract.Surfaces[i], text, c); !slices.Equal(got, c.want) {
			t.Errorf("%s: found %q, want %q", c.what, got, c.want)
		}
	}
}

const commands = `csm
  --reason | inherited
csm ca
csm ca chain | runs; min-args 1; max-args 1
  --region | repeatable; comma-separated; short r
  --rest | takes duration; default 30s
csm ca list | runs; max-args 1; words all|own
`

func TestChangesOfCommandsAreNamed(t *testing.T) {
	check(t, "commands.txt", commands, []change{
		{"nothing", "csm", "csm", nil},
		{"a command is gone", "csm ca list | runs; max-args 1; words all|own\n", "", []string{"csm ca list: gone"}},
		{"a command with those below it is renamed", commands[strings.Index(commands, "csm ca\n"):], "csm authority\n",
			[]string{"csm ca: gone"}},
		{"a command no longer does anything itself", "list | runs; ", "list | ", []string{"csm ca list: no longer runs"}},
		{"fewer arguments", "list | runs; max-args 1", "list | runs; max-args 0", []string{"csm ca list: max-args was 1, is 0"}},
		{"an argument is needed", "list | runs;", "list | runs; min-args 1;", []string{"csm ca list: min-args was none, is 1"}},
		{"more arguments", "min-args 1; max-args 1", "max-args 2", nil},
		{"a word is gone", "all|own", "own|new", []string{"csm ca list: words no longer has all"}},
		{"a flag is gone", "  --region | repeatable; comma-separated; short r\n", "", []string{"csm ca chain --region: gone"}},
		{"a flag moves up", "csm ca\ncsm ca chain | runs; min-args 1; max-args 1\n  --region | repeatable; comma-separated; short r\n",
			"csm ca\n  --region | repeatable; comma-separated; short r; inherited\ncsm ca chain | runs; min-args 1; max-args 1\n", nil},
		{"a flag of all commands is gone", "  --reason | inherited\n", "", []string{"csm --reason: gone"}},
		{"a flag of all commands is one command's", "--reason | inherited", "--reason",
			[]string{"csm ca --reason: gone", "csm ca chain --reason: gone", "csm ca list --reason: gone"}},
		{"a flag takes other values", "takes duration", "takes number", []string{"csm ca chain --rest: takes no longer has duration"}},
		{"a flag takes fewer values", "--region | ", "--region | takes number; ",
			[]string{"csm ca chain --region: takes was anything, is only number"}},
		{"a flag takes more values", "takes duration; ", "", nil},
		{"a flag is given once only", "repeatable; comma-separated; ", "",
			[]string{"csm ca chain --region: no longer comma-separated", "csm ca chain --region: no longer repeatable"}},
		{"a flag has another default", "default 30s", "default 1m0s", []string{"csm ca chain --rest: default was 30s, is 1m0s"}},
		{"a flag loses its letter", "; short r", "", []string{"csm ca chain --region: short was r, is none"}},
		{"a flag gets a letter", "default 30s", "default 30s; short s", nil},
		{"a flag becomes required", "short r", "short r; required", []string{"csm ca chain --region: is required now"}},
		{"a new flag is required", "csm ca list", "  --new | required\ncsm ca list", []string{"csm ca chain --new: is new and required"}},
		{"additions", "csm ca list", "  --new\ncsm ca new | runs\n  --must | required\ncsm ca list", nil},
	})
}

func TestChangesOfExitCodesAndConfigurationAreNamed(t *testing.T) {
	check(t, "exitcodes.txt", "errors\n  refused | exit 3; http 403\n", []change{
		{"another exit code", "exit 3", "exit 4", []string{"errors refused: exit was 3, is 4"}},
		{"a class is gone", "refused", "denied", []string{"errors refused: gone"}},
	})
	check(t, "configuration.txt", "agent.yaml\n  mode | type string; default observe; env CSM_MODE\nexamples\n  a.yaml\n", []change{
		{"a key is gone", "mode |", "modus |", []string{"agent.yaml mode: gone"}},
		{"another default", "observe", "manage", []string{"agent.yaml mode: default was observe, is manage"}},
		{"the environment sets it no longer", "; env CSM_MODE", "", []string{"agent.yaml mode: env was CSM_MODE, is none"}},
		{"a file is refused", "a.yaml", "a.yaml | refused mode: too short", []string{"examples a.yaml: is refused now: mode: too short"}},
		{"a new key", "examples", "  new | type string\nexamples", nil},
	})
	check(t, "environment.txt", "environment\n  CSM_KEY\n",
		[]change{{"a variable is gone", "CSM_KEY", "CSM_CLIENT_KEY", []string{"environment CSM_KEY: gone"}}})
}

const rest = `GET /v1/things
  query size | type integer; minimum 1; maximum 100
  answer 200 application/json | shape Page
POST /v1/things | authenticated
  query order | type string; enum up|down
  body application/json | shape Thing; required
  answer 201 application/json | shape Thing
schema Page | type object; closed
  items | type array; required
  items[] | shape Item
schema Item | type object; closed
  state | type string; enum on|off; required
  since | type string
schema Thing | type object; closed
  name | type string; maxLength 63; required
  note | type string|null
`

func TestChangesOfRESTAreNamed(t *testing.T) {
	check(t, "rest.txt", rest, []change{
		{"a route is gone", "GET /v1/things", "GET /v1/stuff", []string{"GET /v1/things: gone"}},
		{"a method is gone", "POST /v1/things", "PUT /v1/things", []string{"POST /v1/things: gone"}},
		{"a route needs a login", "GET /v1/things", "GET /v1/things | authenticated", []string{"GET /v1/things: is authenticated now"}},
		{"a parameter is gone", "query size", "query pageSize", []string{"GET /v1/things query size: gone"}},
		{"a parameter's range is tighter", "minimum 1; maximum 100", "minimum 2; maximum 50",
			[]string{"GET /v1/things query size: maximum was 100, is 50", "GET /v1/things query size: minimum was 1, is 2"}},
		{"a parameter's range is wider", "minimum 1; maximum 100", "maximum 1000", nil},
		{"a parameter's value is gone", "up|down", "up|random", []string{"POST /v1/things query order: enum no longer has down"}},
		{"a new parameter is required", "  query order", "  query new | type string; required\n  query order",
			[]string{"POST /v1/things query new: is new and required"}},
		{"another status", "answer 201", "answer 202", []string{"POST /v1/things answer 201 application/json: gone"}},
		{"a field is renamed both ways", "  name |", "  title |",
			[]string{"answer Thing.name: gone", "request Thing.name: gone", "request Thing.title: is new and required"}},
		{"a bound of a request is tighter", "maxLength 63", "maxLength 32", []string{"request Thing.name: maxLength was 63, is 32"}},
		{"a field is no longer always answered", "63; required", "63", []string{"answer Thing.name: may be missing now"}},
		{"a field must be sent", "string|null", "string|null; required", []string{"request Thing.note: is required now"}},
		{"null may no longer be sent", "string|null", "string", []string{"request Thing.note: type no longer has null"}},
		{"null is answered", "since | type string", "since | type string|null",
			[]string{"answer Item.since: type was string, is string|null"}},
		{"a field of an answer's part is gone", "  since | type string\n", "", []string{"answer Item.since: gone"}},
		{"a value is never answered any more", "on|off", "on|standby", []string{"answer Item.state: enum no longer has off"}},
		{"additions", "schema Item | type object; closed\n", "schema Item | type object; closed\n  new | type string; required\n", nil},
		{"a schema has another name", "shape Item\nschema Item", "shape ItemView\nschema ItemView", nil},
	})
}

func TestChangesOfTheProtocolAreNamed(t *testing.T) {
	check(t, "protocol.txt", `enum Mode
  MODE_STAGE | number 2
message Hello | reserved 4-4|old
  name | number 1; type string; max-bytes 64
  stores | number 2; type Store; list; max-items 16
service Agents
  Sync | request Hello; answer Hello; streams both
`, []change{
		{"a field is gone", "  name | number 1; type string; max-bytes 64\n", "", []string{"message Hello name: gone"}},
		{"another number", "number 1", "number 3", []string{"message Hello name: number was 1, is 3"}},
		{"another type", "type string", "type bytes", []string{"message Hello name: type was string, is bytes"}},
		{"no list any more", "; list", "", []string{"message Hello stores: list was set, is none"}},
		{"a tighter bound", "max-bytes 64", "max-bytes 32", []string{"message Hello name: max-bytes was 64, is 32"}},
		{"a wider bound", "max-items 16", "max-items 32", nil},
		{"a number is free again", "4-4|old", "old", []string{"message Hello: reserved no longer has 4-4"}},
		{"a message is gone", "message Hello", "message Hi", []string{"message Hello: gone"}},
		{"a value is gone", "MODE_STAGE", "MODE_PREPARE", []string{"enum Mode MODE_STAGE: gone"}},
		{"a service is gone", "service Agents", "service Agent", []string{"service Agents: gone"}},
		{"a call is gone", "  Sync", "  Watch", []string{"service Agents Sync: gone"}},
		{"a call streams no longer", "; streams both", "", []string{"service Agents Sync: streams was both, is none"}},
		{"a new field", "service", "  new | number 5; type string\nservice", nil},
	})
}
