package bundlefile

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"text/template"
	"unicode"
	"unicode/utf16"
)

// Each file in settings/ is the template of the bundle's file with that name. See README.md before you add one.
//
//go:embed settings
var settingsFolder embed.FS

var quoting = template.FuncMap{
	"argument": quoteArgument, "cql": quoteIdentifier, "ini": quoteINI, "json": quoteJSON, "line": checkLine,
	"property": quoteProperty, "reaper": reaperKey, "spring": quoteSpring, "word": checkWord, "join": strings.Join,
}

// settings returns the files with which tools connect straight to the nodes.
func (c Contents) settings(storePassword string) (map[string][]byte, error) {
	values := struct {
		Contents
		StorePassword, VerifierSection string
		ContactPoints, SparkHosts      []string
	}{Contents: c, StorePassword: storePassword, VerifierSection: verifierSection}
	for _, n := range c.Nodes {
		values.ContactPoints = append(values.ContactPoints, n.String())
		if !strings.Contains(n.Host, ":") { // Spark's connector 3 fails on a host with more than one colon
			values.SparkHosts = append(values.SparkHosts, n.String())
		}
	}

	files := map[string][]byte{}
	err := fs.WalkDir(settingsFolder, "settings", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		files[strings.TrimPrefix(name, "settings/")], err = fill(name, values)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("write the bundle's settings: %w", err)
	}

	files["reaper.options"] = append(files["reaper.options"], files["reaper-jmx.options"]...)
	return files, nil
}

func fill(name string, values any) ([]byte, error) {
	t, err := template.New(path.Base(name)).Funcs(quoting).ParseFS(settingsFolder, name)
	if err != nil {
		return nil, err
	}

	var out bytes.Buffer
	err = t.Execute(&out, values)
	return out.Bytes(), err
}

// quoteJSON also serves HOCON and YAML. Both are supersets of JSON, and substitute nothing inside quotes.
func quoteJSON(value any) (string, error) {
	text, err := json.Marshal(value)
	return string(text), err
}

func quoteIdentifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// quoteArgument is for the argument files of the java launcher. Its escape of the slash keeps run.sh from taking a value for a path.
func quoteArgument(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "/", `\/`).Replace(value) + `"`
}

var notInReaperName = regexp.MustCompile(`[^a-z0-9_.-]`)

// reaperKey returns the name under which Reaper stores a cluster (Cluster.toSymbolicName), as one part of a Dropwizard override.
func reaperKey(cluster string) string {
	return strings.ReplaceAll(notInReaperName.ReplaceAllString(strings.ToLower(cluster), ""), ".", `\.`)
}

// quoteProperty is for java.util.Properties. It writes ASCII, because Spark reads UTF-8 and Spring Boot reads Latin-1.
// It also escapes the slash, so that run.sh takes no value for a path.
func quoteProperty(value string) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(value)) {
		if r := rune(unit); r > ' ' && r <= '~' && r != '\\' && r != '/' {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.String()
}

// quoteSpring also escapes placeholders, as Spring Boot 3.4 and later allow.
func quoteSpring(value string) string { return quoteProperty(strings.ReplaceAll(value, "${", `\${`)) }

// quoteINI is for Python's configparser with interpolation.
func quoteINI(value string) (string, error) { return checkLine(strings.ReplaceAll(value, "%", "%%")) }

// checkLine is for formats that have no quotes and trim their values. Its error omits the value, which may be a password.
func checkLine(value string) (string, error) {
	if strings.ContainsFunc(value, unicode.IsControl) {
		return "", errors.New("the value has a control character")
	}
	if value != strings.TrimSpace(value) {
		return "", errors.New("the value starts or ends with a space")
	}
	return value, nil
}

// checkWord is for nodetool's password file, which white space separates.
func checkWord(value string) (string, error) {
	if strings.ContainsFunc(value, unicode.IsSpace) {
		return "", errors.New("the value has a space")
	}
	return checkLine(value)
}
