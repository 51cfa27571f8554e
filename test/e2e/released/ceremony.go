//go:build linux

package released

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

const ceremonyPlan = `root:
  common_name: Released Root
  organization: Example Corp
  not_before: %s
  not_after: %s
keep:
  file: {need: 2, custodians: [alice, bob]}
witnesses:
  keys:
    %s
signs:
  cas:
    - {common_name: "root *", days: 1095}
`

var witnessLine = regexp.MustCompile(`dora: \S+`)

func (s *System) ceremonyFile(name string) string { return filepath.Join(s.Dir, "ceremony", name) }

// RunCeremony makes an offline root with one witness and two custodians.
func (s *System) RunCeremony(ctx context.Context, now time.Time) error {
	if err := os.Mkdir(s.ceremonyFile(""), 0o700); err != nil {
		return err
	}
	out, err := s.Run(ctx, "ca", "ceremony", "witness", "dora", "--out", s.ceremonyFile("dora.key"))
	if err != nil {
		return err
	}
	plan := fmt.Appendf(nil, ceremonyPlan, now.UTC().Format(time.DateOnly), now.AddDate(20, 0, 0).Format(time.DateOnly),
		witnessLine.FindString(out))
	if err := os.WriteFile(s.ceremonyFile("root.yaml"), plan, 0o600); err != nil {
		return err
	}
	return s.ceremonySession(ctx, "run", "--share", "alice="+s.ceremonyFile("alice.share"), "--share", "bob="+s.ceremonyFile("bob.share"))
}

// SignCeremonyCRL lets that root sign a revocation list.
func (s *System) SignCeremonyCRL(ctx context.Context, number int, now time.Time) error {
	request := s.ceremonyFile(fmt.Sprintf("crl-%d.yaml", number))
	text := fmt.Appendf(nil, "number: %d\ndate: %s\ndays: 365\n", number, now.UTC().Format(time.DateOnly))
	if err := os.WriteFile(request, text, 0o600); err != nil {
		return err
	}
	return s.ceremonySession(ctx, "sign", "--share", s.ceremonyFile("alice.share"), "--share", s.ceremonyFile("bob.share"),
		"--crl", request)
}

// ceremonySession runs one session with the hash of the plan, and verifies the folder.
func (s *System) ceremonySession(ctx context.Context, verb string, args ...string) error {
	plan, folder := s.ceremonyFile("root.yaml"), s.ceremonyFile("root")
	out, err := s.Run(ctx, "ca", "ceremony", "plan", plan, "-o", "json")
	if err != nil {
		return err
	}
	var planned struct{ PlanHash string }
	if err := json.Unmarshal([]byte(out), &planned); err != nil {
		return err
	}
	session := []string{"ca", "ceremony", verb, plan, "--plan", planned.PlanHash, "--dir", folder, "--operator", "eve",
		"--witness", s.ceremonyFile("dora.key")}
	if _, err := s.Run(ctx, append(session, args...)...); err != nil {
		return err
	}
	_, err = s.Run(ctx, "ca", "ceremony", "verify", folder)
	return err
}
