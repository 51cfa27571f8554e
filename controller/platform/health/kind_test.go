package health

import (
	"cmp"
	"slices"
	"testing"
)

func TestAnIncompleteKindIsRefused(t *testing.T) {
	for name, change := range map[string]func(*Kind){
		"complete":        func(*Kind) {},
		"no scope":        func(k *Kind) { k.Scope = "" },
		"no check":        func(k *Kind) { k.Check = "" },
		"no doc":          func(k *Kind) { k.Doc = "" },
		"no severity":     func(k *Kind) { k.Severity = "" },
		"taken":           func(k *Kind) { k.Type = CheckFailed },
		"worst is better": func(k *Kind) { k.Worst = Info },
		"cannot escalate": func(k *Kind) { k.StopsRenewal = true },
	} {
		k := Kind{Type: "new", Doc: "New.", Scope: Node, Severity: Warning, Worst: Warning, Check: CheckAgents}
		change(&k)

		if err, want := k.validate(), name == "complete"; (err == nil) != want {
			t.Errorf("%s: got %v, want valid: %t", name, err, want)
		}
	}
}

func TestOnlyAKindThatDeclaresItCanPage(t *testing.T) {
	if got := checkFailed.On("system", "failed").As(Error).Severity; got != Warning {
		t.Errorf("got %s, want warning", got)
	}
}

func TestFoldPutsConsequencesUnderTheirRoot(t *testing.T) {
	var got []string
	for _, c := range Fold([]Condition{
		{Type: "hen", Severity: Warning, CausedBy: "egg"}, {Type: "egg", Severity: Warning, CausedBy: "hen"},
		{Type: "middle", Severity: Warning, CausedBy: "root"}, {Type: "root", Severity: Warning},
		{Type: "last", Severity: Error, CausedBy: "middle"},
	}) {
		got = append(got, c.Type+"<"+c.CausedBy)
	}

	if want := []string{"root<", "last<root", "middle<root", "hen<", "egg<"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestACommandNamesItsTargetOnce(t *testing.T) {
	const node = "tenants/acme/clusters/plan/nodes/n1"
	for _, c := range []struct{ name, text, want string }{
		{node, "`csm migration plan`, or `csm why plan/n1`", "`csm migration plan -c plan -T acme`, or `csm why plan/n1 -T acme`"},
		{node, "`csm cluster adopt plan`", "`csm cluster adopt plan -T acme`"},
		{node, "`csm db export > file`", "`csm db export -c plan -T acme > file`"},
		{node, "`csm db check   # soon`", "`csm db check -c plan -T acme   # soon`"},
		{node, "`csm db check -c other -T other`", ""},
		{node, "`csm node get " + node + "`", ""},
		{node, "`csm-agent release`, `csm system unfreeze`, ``, `csm`, `csm unclosed", ""},
		{"system/controllers/csm1", "`csm backup create`", ""},
	} {
		want := cmp.Or(c.want, c.text)
		if got := Qualify(c.name, Qualify(c.name, c.text)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
