package term

import (
	"log/slog"
	"os"
	"strconv"

	"github.com/coreos/go-systemd/v22/daemon"
)

// Ready tells systemd that the program is ready (sd_notify(3)). Without systemd it does nothing.
func Ready(log *slog.Logger) { notify(log, daemon.SdNotifyReady) }

// Stopping tells systemd that the program is shutting down.
func Stopping(log *slog.Logger) { notify(log, daemon.SdNotifyStopping) }

// ExitInvalidEnv names the variable with which a service manager replaces exit code 2 (invalid configuration). The Go
// runtime also exits with 2 after a panic or fatal error, so a unit that does not restart on 2 would stay down after a
// crash.
const ExitInvalidEnv = "CSM_EXIT_INVALID"

// superviseExit gives the exit code that the service manager asked for.
func superviseExit(code int) int {
	if code != 2 {
		return code
	}
	if own, err := strconv.Atoi(os.Getenv(ExitInvalidEnv)); err == nil && own > 0 && own < 256 {
		return own
	}
	return code
}

func notify(log *slog.Logger, state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("failed to notify systemd", "state", state, "error", err.Error())
	}
}
