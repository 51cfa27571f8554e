package term

import (
	"crypto/fips140"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"
)

// Version is set by the linker: -X github.com/cassandra-security-manager/csm/shared/term.Version=v1.2.3. After `go
// install`, it is the module's version, or the tag or commit of an unchanged checkout.
var Version = "dev"

func init() {
	if info, ok := debug.ReadBuildInfo(); ok {
		Version = versionOf(Version, info)
	}
}

// versionOf names a program for which the linker set no version. Like the Makefile, it names a checkout between releases
// by its commit: Go's pseudo-version would be ordered among the releases.
func versionOf(set string, info *debug.BuildInfo) string {
	v := info.Main.Version
	if set != "dev" || v == "" || v == "(devel)" || strings.HasSuffix(v, "+dirty") {
		return set
	}
	fromCheckout := slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "vcs" })
	if commit, err := module.PseudoVersionRev(v); err == nil && fromCheckout {
		return commit[:min(8, len(commit))]
	}
	return v
}

// Build says what program this is.
type Build struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
	// FIPS is whether this program runs in FIPS 140-3 mode, and FIPSModule the version of the Go Cryptographic Module in use then.
	FIPS       bool   `json:"fips140"`
	FIPSModule string `json:"fips140Module,omitempty"`
}

// FIPS reports whether this program runs in FIPS 140-3 mode, and the version of the Go Cryptographic Module. "latest"
// means the toolchain's own source, which is not certified.
func FIPS() (on bool, module string) {
	if !fips140.Enabled() {
		return false, ""
	}
	return true, fips140.Version()
}

// FIPSText formats the results of FIPS for display.
func FIPSText(on bool, module string) string {
	if !on {
		return "off"
	}
	return "on, module " + module
}

// BuildInfo of this program.
func BuildInfo() Build {
	b := Build{Version: Version, Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH}
	b.FIPS, b.FIPSModule = FIPS()
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch {
			case s.Key == "vcs.revision":
				b.Commit = s.Value[:min(12, len(s.Value))] + b.Commit
			case s.Key == "vcs.modified" && s.Value == "true":
				b.Commit += "+changes"
			}
		}
	}
	return b
}

func versionCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "version", Short: "Show the version of this program", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			b := BuildInfo()
			var p Pairs
			p.Add("version", "%s", b.Version)
			p.Add("commit", "%s", b.Commit)
			p.Add("go", "%s", b.Go)
			p.Add("platform", "%s/%s", b.OS, b.Arch)
			p.Add("FIPS 140-3", "%s", FIPSText(b.FIPS, b.FIPSModule))
			return Of(cmd).Print(View{Object: b, Pairs: p, Name: func(any) string { return b.Version }})
		},
	}
	return c
}
