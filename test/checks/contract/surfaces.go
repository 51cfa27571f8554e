package contract

// Surface is one kind of promise, kept in a file of its own.
type Surface struct {
	// File in the folder of a release.
	File string
	// Covers says what a reader finds in the file.
	Covers string
	// Advice tells an engineer how the promise is kept when the code has to change.
	Advice  string
	compare func(was, now []Block) []Finding
}

// Compare returns what the code of now took back or made stricter, sorted.
func (s Surface) Compare(was, now []Block) []Finding { return sorted(s.compare(was, now)) }

// Surfaces are all kinds of promises.
var Surfaces = []Surface{
	{"commands.txt", "commands of csm, csm-agent and csm-controller, with their flags",
		"Keep the name of a command or flag. Give a new flag a default instead of requiring it.",
		compareCommands},
	{"exitcodes.txt", "exit codes, and the HTTP and gRPC status of each class of errors",
		"Scripts branch on these numbers. Add a new class of errors instead of renumbering one.",
		plain(Rules{"number": same, "exit": same, "http": same, "grpc": same})},
	{"configuration.txt", "keys of agent.yaml, controller.yaml and csm's contexts, with their defaults, and configuration files that must load",
		"Keep reading the old key and let the new one win. A stricter check may warn, but it must load what the release loaded.",
		// A type that changes is no break while the examples load.
		plain(Rules{"type": free, "default": same, "env": kept, "refused": demanded})},
	{"environment.txt", "environment variables that the programs read by name",
		"Keep reading the old variable when the new one is unset.",
		plain(Rules{})},
	{"rest.txt", "REST routes, parameters, request fields and answer fields",
		"Serve the old route or field beside the new one. Give a new request field a default instead of requiring it, and keep old bounds.",
		compareREST},
	{"protocol.txt", "protobuf messages, fields, enums, services and the bounds of fields",
		"Agents and controllers of different releases talk to each other, and old entries stand in the raft log. Leave the old field as it is and add a new one under a new number.",
		plain(protocolRules)},
	{"stored.txt", "texts that commands write into the replicated state",
		"Each controller writes these texts itself, so controllers of different releases would store different states and report each other as damaged. Keep the text here, and word it again where it is shown.",
		plain(Rules{})},
}

var protocolRules = Rules{
	"number": same, "type": same, "list": same, "json": same, "oneof": same, "presence": same, "packed": same,
	"request": same, "answer": same, "streams": same, "max-bytes": most, "max-items": most, "reserved": told,
}

func plain(r Rules) func(was, now []Block) []Finding {
	return func(was, now []Block) []Finding {
		c := comparison{rules: r, name: spaced}
		c.blocks(was, now)
		return c.out
	}
}
