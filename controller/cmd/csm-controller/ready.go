package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func readyCommand() *cobra.Command {
	return &cobra.Command{
		Use: "ready", Short: "Check whether the controller on this host is ready", Args: cobra.NoArgs,
		Long:    "ready asks /readyz on the metrics port, and exits with 0 or 1. It is the health check of the container image.",
		Example: "  csm-controller ready",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := load(cmd)
			if err != nil {
				return err
			}
			if cfg.Metrics == "" {
				return fault.New(fault.Invalid, "no-metrics", "the metrics port is off").Do("set metrics in controller.yaml")
			}
			g := term.Of(cmd)
			if problem := askReady(cfg.Metrics); problem != "" {
				g.Say("not ready: %s", problem)
				return term.Exit(1) // container engines define no other code
			}
			g.Say("ready")
			return nil
		},
	}
}

// askReady returns why the controller that listens at address is not ready, or "".
func askReady(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	request, err := http.NewRequest(http.MethodGet, "http://"+net.JoinHostPort(host, port)+"/readyz", nil)
	if err != nil {
		return err.Error()
	}
	request.Header.Set("User-Agent", ports.HealthCheckAgent)
	client := http.Client{Transport: &http.Transport{}, Timeout: 10 * time.Second} // this transport ignores HTTP_PROXY
	answer, err := client.Do(request)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusOK {
		return ""
	}

	var problem rest.Problem
	if err := json.NewDecoder(io.LimitReader(answer.Body, 4<<10)).Decode(&problem); err != nil { // another program has the port
		return answer.Status
	}
	return fmt.Sprintf("%s (%s)\n  next: %s", problem.Detail, problem.Reason, problem.Remedy)
}
