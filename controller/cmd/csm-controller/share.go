package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	// typedBack is the number of characters at the end of the share that prove a copy.
	typedBack = 8
	// shareWait keeps a script that has a terminal from hanging.
	shareWait = 10 * time.Minute

	// shareFlag tells the init that runs as the service's user to read the share from stdin. Its value is one of those below.
	shareFlag     = "share-on-stdin"
	shareReceived = "received"
	shareWaits    = "waits"
)

const showShare = `
This is the recovery share. If all controllers are lost, only it opens the backups.
Save the whole line away from the controllers, for example in a password manager:

%s
`

// chooseShare shows a new recovery share to the person at the terminal. Without one, or with --recovery-out, it leaves the share to Init.
func (r *initRequest) chooseShare(cmd *cobra.Command) (err error) {
	g := term.Of(cmd)
	if how, _ := cmd.Flags().GetString(shareFlag); how != "" {
		line, err := io.ReadAll(io.LimitReader(g.In, maxKeyFile))
		r.Share, r.IsShareReceived = keyring.NewSecret(line), how == shareReceived
		return err
	}

	canAsk := isAttended(g) && term.Terminal(g.In)
	if r.RecoveryOut != "" || !canAsk {
		return nil
	}

	if _, r.Share, err = keyring.NewRecovery(); err != nil {
		return err
	}
	fmt.Fprintf(g.Err, showShare, r.Share.Reveal())

	ctx, cancel := context.WithTimeout(cmd.Context(), shareWait)
	defer cancel()
	r.IsShareReceived = askForEnd(ctx, g.Err, r.typed(g), r.Share.Reveal())
	return cmd.Context().Err()
}

// typed returns the lines from the terminal. All questions of init share it, because a read cannot be cancelled.
func (r *initRequest) typed(g *term.Global) <-chan string {
	if r.lines != nil || !term.Terminal(g.In) {
		return r.lines
	}

	r.lines = make(chan string)
	go func() {
		for s := bufio.NewScanner(g.In); s.Scan(); {
			r.lines <- strings.TrimSpace(s.Text())
		}
	}()
	return r.lines
}

// askForEnd reports whether the person has typed the end of the share.
func askForEnd(ctx context.Context, out io.Writer, typed <-chan string, share []byte) bool {
	for {
		fmt.Fprintf(out, "\nType the last %d characters of your copy, or \"later\" to leave it with the controllers: ", typedBack)

		select {
		case <-ctx.Done():
			fmt.Fprintln(out)
			return false
		case line := <-typed:
			if line == "later" {
				return false
			}
			if len(line) >= typedBack && bytes.HasSuffix(share, []byte(line)) {
				return true
			}
			fmt.Fprint(out, "That is not the end of the share.")
		}
	}
}

// passShare returns the flags and the input that give the chosen share to another init.
func (r *initRequest) passShare() (args []string, stdin string) {
	switch {
	case r.Share.Len() == 0:
		return nil, ""
	case r.IsShareReceived:
		return []string{"--" + shareFlag, shareReceived}, string(r.Share.Reveal())
	}
	return []string{"--" + shareFlag, shareWaits}, string(r.Share.Reveal())
}
