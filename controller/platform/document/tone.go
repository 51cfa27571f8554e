package document

import "fmt"

// Tone is the meaning of a colour. The empty tone is neutral.
type Tone string

// The tones.
const (
	Good    Tone = "ok"
	Warning Tone = "warn"
	Bad     Tone = "bad"
	Idle    Tone = "idle"
)

// ToneOf returns the tone of a Status cell.
func ToneOf(status string) Tone {
	switch status {
	case "met", "valid", "post-quantum":
		return Good
	case "medium", "high", "expiring", "hybrid":
		return Warning
	case "not met", "critical", "expired", "revoked":
		return Bad
	}
	return Idle
}

type color struct{ r, g, b int }

func (c color) String() string { return fmt.Sprintf("#%02x%02x%02x", c.r, c.g, c.b) }

// The colours are those of the web interface.
var (
	ink    = color{0x19, 0x1d, 0x28}
	muted  = color{0x5a, 0x62, 0x75}
	rule   = color{0xe2, 0xe5, 0xec}
	sunken = color{0xf3, 0xf4, 0xf8}
	brand  = color{0x3d, 0x42, 0xb8}
)

// palette holds a tone's colours for text, for bars and lines, and for the background of text.
type palette struct{ text, fill, soft color }

var palettes = map[Tone]palette{
	"":      {ink, color{0x5b, 0x61, 0xd6}, sunken},
	Good:    {color{0x0c, 0x6e, 0x46}, color{0x22, 0xa8, 0x73}, color{0xe4, 0xf6, 0xed}},
	Warning: {color{0x85, 0x50, 0x00}, color{0xe5, 0x9a, 0x12}, color{0xfd, 0xf2, 0xd9}},
	Bad:     {color{0xb3, 0x20, 0x2e}, color{0xe0, 0x43, 0x50}, color{0xfd, 0xeb, 0xec}},
	Idle:    {color{0x53, 0x5b, 0x6d}, color{0xa6, 0xad, 0xbd}, color{0xee, 0xf0, 0xf4}},
}
