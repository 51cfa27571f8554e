// Package pictures ties the screenshots in docs/images to the product's texts.
//
// Beside NAME.png, NAME.txt holds the picture's hash and the phrases of the sources that it shows. A picture is outdated when the
// sources lack one of them. A change of layout, or a new text, goes unnoticed.
package pictures

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// minWords is the length from which a phrase inside a longer text is unlikely to be there by chance.
const minWords = 3

var (
	isSource    = regexp.MustCompile(`\.(go|tsx?)$`)
	isNoProduct = regexp.MustCompile(`(_test\.go|\.test\.ts|\.gen\.go|\.pb\.go|/node_modules|/generated|/testdata)$`)
	formatVerb  = regexp.MustCompile(`%[\d.\[\]]*[a-z]`)
)

// Phrases is the set of the literal texts in the product's sources, in lower case.
type Phrases map[string]bool

// ReadPhrases reads the sources whose texts reach the web interface. root is the repository's folder.
func ReadPhrases(root string) (Phrases, error) {
	phrases := Phrases{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if isNoProduct.MatchString(path) {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if !isSource.MatchString(path) {
			return nil
		}

		source, err := os.ReadFile(path)
		phrases.add(string(source))
		return err
	}

	for _, folder := range []string{"agent", "controller", "shared"} {
		if err := filepath.WalkDir(filepath.Join(root, folder), visit); err != nil {
			return nil, fmt.Errorf("read the sources in %s: %w", folder, err)
		}
	}
	return phrases, nil
}

// add cuts a source at all that can begin or end a literal text in Go or JSX. The pieces of code between them match no screen.
func (p Phrases) add(source string) {
	isDelimiter := func(r rune) bool { return strings.ContainsRune("\"'`<>{}$", r) }
	for piece := range strings.FieldsFuncSeq(source, isDelimiter) {
		if !strings.Contains(piece, "%") { // most have no verb, and the pattern is slow
			p[normalise(piece)] = true
			continue
		}
		for _, phrase := range formatVerb.Split(piece, -1) {
			p[normalise(phrase)] = true
		}
	}
}

func normalise(text string) string {
	return strings.ToLower(strings.TrimFunc(strings.Join(strings.Fields(text), " "), func(r rune) bool { return !unicode.IsLetter(r) }))
}

// within returns the phrases that a shown text is made of.
func (p Phrases) within(text string) (found []string) {
	words := strings.Fields(text)
	if len(words) == 1 && !unicode.IsUpper([]rune(words[0])[0]) {
		return nil // a name, or a number
	}

	shortest := min(minWords, len(words))
	for start := 0; start < len(words); start++ {
		for end := len(words); end >= start+shortest; end-- {
			if phrase := normalise(strings.Join(words[start:end], " ")); phrase != "" && p[phrase] {
				found, start = append(found, phrase), end-1
				break
			}
		}
	}
	return found
}

// Record rewrites the picture's NAME.txt, in which the browser has left each visible text on a line.
func (p Phrases) Record(picture string) error {
	hash, lines, err := read(picture)
	if err != nil {
		return err
	}

	var shown []string
	for _, text := range lines {
		shown = append(shown, p.within(text)...)
	}
	slices.Sort(shown)
	return os.WriteFile(recordOf(picture), []byte(hash+"\n"+strings.Join(slices.Compact(shown), "\n")+"\n"), 0o644)
}

// Check returns an error if the picture shows a phrase that the sources lack, or is not the one that was recorded.
func (p Phrases) Check(picture string) error {
	hash, lines, err := read(picture)
	if err != nil {
		return err
	}
	if lines[0] != hash {
		return fmt.Errorf("%s describes another picture", filepath.Base(recordOf(picture)))
	}

	if gone := slices.DeleteFunc(lines[1:], func(phrase string) bool { return p[phrase] }); len(gone) > 0 {
		return fmt.Errorf("%s shows texts that the product no longer has: %q", filepath.Base(picture), gone)
	}
	return nil
}

func recordOf(picture string) string { return strings.TrimSuffix(picture, ".png") + ".txt" }

func read(picture string) (hash string, lines []string, err error) {
	image, err := os.ReadFile(picture)
	if err != nil {
		return "", nil, fmt.Errorf("read the picture: %w", err)
	}
	record, err := os.ReadFile(recordOf(picture))
	if err != nil {
		return "", nil, fmt.Errorf("read the picture's texts: %w", err)
	}
	return fmt.Sprintf("make screenshots: %x", sha256.Sum256(image)), strings.Split(strings.TrimSpace(string(record)), "\n"), nil
}
