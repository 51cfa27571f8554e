package cli

import (
	"path/filepath"
	"testing"
)

func TestSaveContextLeavesOtherContextsAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "config.yaml")
	env := func(name string) string { return map[string]string{"CSM_CONFIG": path}[name] }
	real := Context{Name: "dev", Servers: []string{"https://csm1:9640"}, Auth: Auth{Cert: "/alice.pem"}}
	if err := (Contexts{Contexts: []Context{real}}).save(path); err != nil {
		t.Fatal(err)
	}
	for _, server := range []string{"https://127.0.0.1:9640", "https://127.0.0.1:9650"} {
		name, isDefault, err := SaveContext(env, Context{Name: "dev", Servers: []string{server}, Auth: Auth{Cert: "/trial.pem"}})
		if err != nil || name != "dev-2" || isDefault {
			t.Fatalf("got %s, default %v, %v", name, isDefault, err)
		}
		if got, err := (&App{context: name}).Resolve(env); err != nil || got.Servers[0] != server {
			t.Errorf("the saved context is %+v, %v", got, err)
		}
	}
	if got, err := (&App{}).Resolve(env); err != nil || got.Servers[0] != real.Servers[0] {
		t.Errorf("the default context is now %+v, %v", got, err)
	}
}
