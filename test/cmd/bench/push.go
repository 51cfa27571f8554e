//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/sshd"
)

const pushCluster = "/v1/tenants/default/clusters/pushed"

// push measures the first push to 100 hosts: upload, join, first certificate, removal. One sshd serves all their addresses.
// It shares the controller's network namespace, because the lab's switch would use as much processor time as the controller.
func (b *bench) push(ctx context.Context) error {
	hosts := 100
	if b.short {
		hosts = 10
	}
	lab, err := netlab.New("eu-west")
	if err != nil {
		return err
	}
	defer lab.Close()
	if err := os.Chmod(b.work, 0o755); err != nil {
		return err
	}
	server, err := sshd.Start(ctx, lab.Host(1), filepath.Join(b.work, "sshd"))
	if err != nil {
		return err
	}
	defer server.Stop()
	// Each agent searches all processes for Cassandra. On separate hosts it would not meet the sshd and sudo of the others.
	if err := server.HideOtherUsers(ctx); err != nil {
		return err
	}
	p, err := controllers.Start(ctx, controllers.Options{Dir: filepath.Join(b.work, "push"), Bin: b.bin, Root: "lab",
		Regions: []string{"eu-west"}, From: lab.Host(1), Place: lab.Host, Extra: "push: {allow: [10.1.0.0/24], parallel: 20}\n"})
	if p != nil {
		defer p.Stop()
	}
	if err != nil {
		return err
	}
	if err := addPushTargets(ctx, p.API, server, hosts); err != nil {
		return err
	}
	took, err := timePush(ctx, p.API, hosts)
	if err != nil {
		return err
	}
	b.add(figure{Name: "push over SSH, until every agent is removed", Value: took.Seconds(), Unit: "s", Goal: "< 60",
		Holds: yes(took < time.Minute),
		Load:  fmt.Sprintf("%d hosts, 20 uploads at a time; each joins and gets its first stores, Cassandra stopped; all on this machine", hosts)})
	return nil
}

const pushedCassandraYAML = `cluster_name: pushed
listen_address: %s
rpc_address: %[1]s
server_encryption_options:
  internode_encryption: all
  require_client_auth: true
  store_type: PKCS12
  keystore: %[2]s/keystore.p12
  keystore_password: bench-password
  truststore: %[2]s/truststore.p12
  truststore_password: bench-password
`

func addPushTargets(ctx context.Context, api *controllers.API, server *sshd.Server, hosts int) error {
	var settings struct{ PublicKey, SudoRule string }
	key, err := os.ReadFile(server.HostKeyFile())
	err = cmp.Or(err,
		api.Do(ctx, http.MethodPost, "/v1/tenants/default/clusters", map[string]any{"id": "pushed", "authority": "root"}, nil),
		api.Do(ctx, http.MethodPost, pushCluster+"/pushSettings:update", map[string]any{"user": sshd.User, "uploadDir": server.Home() + "-tmp"}, &settings))
	err = cmp.Or(err, server.Authorize(settings.PublicKey), server.Sudoers(settings.SudoRule),
		os.Mkdir(server.Home()+"-tmp", 0o755), os.Chmod(server.Home()+"-tmp", os.ModeSticky|0o777))
	for i := 1; i <= hosts && err == nil; i++ {
		node, address := fmt.Sprint("n", i), fmt.Sprint("10.1.0.", i)
		dir := filepath.Join(server.Home(), node)
		err = cmp.Or(os.Mkdir(dir, 0o755), os.Chown(dir, sshd.CassandraUID, sshd.CassandraUID),
			os.WriteFile(dir+"/cassandra.yaml", fmt.Appendf(nil, pushedCassandraYAML, address, dir), 0o644),
			api.Do(ctx, http.MethodPost, pushCluster+"/pushTargets", map[string]any{"node": node,
				"host":          map[string]any{"address": address + ":22", "keys": []string{string(key)}},
				"cassandraYaml": dir + "/cassandra.yaml", "agentYaml": dir + "/agent.yaml"}, nil))
	}
	return err
}

func timePush(ctx context.Context, api *controllers.API, hosts int) (time.Duration, error) {
	began := time.Now()
	if err := api.Do(ctx, http.MethodPost, pushCluster+"/pushTargets:run", map[string]any{}, nil); err != nil {
		return 0, err
	}
	var targets struct {
		Items []struct {
			Name, State string
			Error       struct{ Message string }
		}
	}
	err := controllers.Eventually(ctx, 10*time.Minute, func() error {
		err := api.Do(ctx, http.MethodGet, pushCluster+"/pushTargets", nil, &targets)
		for _, t := range targets.Items {
			if t.State == "requested" || t.State == "connected" {
				return fmt.Errorf("%s is %s", t.Name, t.State)
			}
		}
		return err
	})
	took := time.Since(began)
	var nodes struct {
		Items []struct{ Stores []struct{ Installed uint64 } }
	}
	err = cmp.Or(err, api.Do(ctx, http.MethodGet, pushCluster+"/nodes", nil, &nodes))
	for _, n := range nodes.Items {
		if len(n.Stores) == 1 && n.Stores[0].Installed > 0 {
			hosts--
		}
	}
	if err == nil && hosts > 0 {
		err = fmt.Errorf("%d hosts got no certificate", hosts)
		for _, t := range targets.Items {
			if t.State == "failed" {
				err = fmt.Errorf("%w; %s: %s", err, t.Name, t.Error.Message)
			}
		}
	}
	return took, err
}
