package sender

import (
	"context"
	"encoding/json"
	"strings"
)

// maxTeamsPost stays below Teams' limit of 28 KB. A workflow answers before it posts, so it would not report the failure.
const maxTeamsPost = 24_000

var teamsColors = map[string]string{"medium": "warning", "high": "attention", "critical": "attention"}

// sendTeams posts one Adaptive Card to a workflow with the trigger "When a Teams webhook request is received".
func (s *Sender) sendTeams(ctx context.Context, messages []Message) error {
	var blocks []object
	for _, m := range messages {
		blocks = append(blocks, teamsBlocks(m)...)
	}
	body, err := json.Marshal(object{"type": "message", "attachments": []object{{
		"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil,
		"content": object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard",
			"version": "1.2", "msteams": object{"width": "Full"}, "body": blocks},
	}}})
	if err != nil {
		return err
	}
	if len(body) > maxTeamsPost {
		return &Error{Problem: "the message is too long for Teams", Cause: Rejected}
	}
	_, err = s.post(ctx, body, nil)
	return err
}

// teamsBlocks returns a block for each line. Unlike a TextBlock, a TextRun does not read its text as Markdown.
func teamsBlocks(m Message) (blocks []object) {
	for line := range strings.Lines(m.text()) {
		run := object{"type": "TextRun", "text": strings.TrimSpace(line)}
		block := object{"type": "RichTextBlock", "spacing": "none", "inlines": []object{run}}
		if run["text"] == "Open: "+m.Link {
			run["selectAction"] = object{"type": "Action.OpenUrl", "url": m.Link}
		}
		if len(blocks) == 0 {
			block["spacing"], run["weight"] = "medium", "bolder"
			if color := teamsColors[m.Severity]; color != "" && !m.Resolved {
				run["color"] = color
			}
		}
		blocks = append(blocks, block)
	}
	return blocks
}
