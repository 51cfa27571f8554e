//go:build linux

package kubernetes_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// imageUser is the USER of CSM's images.
const imageUser = 65532

// pod does the kubelet's work for one Pod: it fills the volumes, and runs containers with the programs of c.images.
type pod struct {
	Metadata struct{ Name, Namespace, UID string }
	Spec     struct {
		ServiceAccountName         string
		SecurityContext            struct{ RunAsUser, FSGroup int }
		InitContainers, Containers []container
		Volumes                    []volume
	}

	c       *cluster
	host    *netlab.Host
	running []*process.Process
}

type container struct {
	Name, Image string
	Args        []string
	Env         []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef fieldRef }
	}
	VolumeMounts []struct {
		Name, MountPath, SubPath string
		ReadOnly                 bool
	}
	StartupProbe   struct{ Exec struct{ Command []string } }
	ReadinessProbe struct{ HTTPGet struct{ Path, Port string } }
	Ports          []struct {
		Name          string
		ContainerPort int
	}
}

type fieldRef struct{ FieldPath string }

type volume struct {
	source
	Name                  string
	PersistentVolumeClaim struct{ ClaimName string }
	Projected             struct{ Sources []source }
}

type source struct {
	ConfigMap           struct{ Name string }
	ServiceAccountToken struct{ Path, Audience string }
	DownwardAPI         struct {
		Items []struct {
			Path     string
			FieldRef fieldRef
		}
	}
}

// schedule waits until Kubernetes has admitted a pod, and gives it an address and its volumes.
func (c *cluster) schedule(t *testing.T, namespace, name string) *pod {
	t.Helper()
	p := &pod{c: c}
	c.get(t, namespace, "pod/"+name, p)
	var err error
	p.host, err = c.lab.Add("cluster")
	must(t, err)
	for _, v := range p.Spec.Volumes {
		p.makeDir(t, p.volume(v.Name))
		for _, s := range append(v.Projected.Sources, v.source) {
			for file, content := range p.files(t, s) {
				must(t, os.WriteFile(filepath.Join(p.volume(v.Name), file), []byte(content), 0o644))
			}
		}
	}
	return p
}

func (p *pod) files(t *testing.T, s source) map[string]string {
	object := struct{ Data map[string]string }{map[string]string{}}
	if s.ConfigMap.Name != "" {
		p.c.get(t, p.Metadata.Namespace, "configmap/"+s.ConfigMap.Name, &object)
	}
	if token := s.ServiceAccountToken; token.Path != "" {
		object.Data[token.Path] = p.token(t, token.Audience)
	}
	for _, item := range s.DownwardAPI.Items {
		object.Data[item.Path] = p.field(item.FieldRef)
	}
	return object.Data
}

// token lasts for the whole test, because nothing replaces it.
func (p *pod) token(t *testing.T, audience string) string {
	command := fmt.Sprintf("kubectl -n %s create token %s --duration 2h --bound-object-kind Pod --bound-object-name %s",
		p.Metadata.Namespace, p.Spec.ServiceAccountName, p.Metadata.Name)
	if audience != "" {
		command += " --audience " + audience
	}
	return p.c.Run(t, command)
}

func (p *pod) field(f fieldRef) string {
	return map[string]string{"metadata.name": p.Metadata.Name, "metadata.namespace": p.Metadata.Namespace}[f.FieldPath]
}

// volume returns the folder of a volume. That of a claim outlives the pod.
func (p *pod) volume(name string) string {
	v := p.Spec.Volumes[slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == name })]
	return filepath.Join(p.c.Dir, "volumes", cmp.Or(v.PersistentVolumeClaim.ClaimName, p.Metadata.UID+"-"+name))
}

// makeDir applies fsGroup as the kubelet does: root owns the folder, and the group may read and write all in it.
func (p *pod) makeDir(t *testing.T, dir string) {
	p.c.Run(t, fmt.Sprintf("mkdir -p %[1]s; chgrp -R %[2]d %[1]s; chmod -R g+rwX %[1]s; chmod g+s %[1]s", dir, p.Spec.SecurityContext.FSGroup))
}

func (p *pod) container(name string) container {
	all := slices.Concat(p.Spec.InitContainers, p.Spec.Containers)
	return all[slices.IndexFunc(all, func(c container) bool { return c.Name == name })]
}

// command returns the command line that runs the container's program with args. Its root is read-only, and holds only
// the program and the volumes.
func (p *pod) command(t *testing.T, c container, args []string) []string {
	program, _, _ := strings.Cut(path.Base(c.Image), ":")
	root, err := os.MkdirTemp(p.c.Dir, "root")
	must(t, err)
	script := fmt.Sprintf(`mount -t tmpfs -o mode=755 root %s; cd %[1]s; mkdir -p proc dev etc usr/bin; mount -t proc proc proc
		file() { touch "./$2"; mount --bind "$1" "./$2"; }
		file /dev/null dev/null; file %s/hosts etc/hosts; file %s/%s usr/bin/%[4]s`, root, p.c.Dir, p.c.images, program)
	for _, m := range c.VolumeMounts {
		dir := filepath.Join(p.volume(m.Name), m.SubPath)
		if _, err := os.Stat(dir); err != nil {
			p.makeDir(t, dir)
		}
		script += fmt.Sprintf("\nmkdir -p .%s; mount --bind -o %s %s .%[1]s", m.MountPath, map[bool]string{true: "ro", false: "rw"}[m.ReadOnly], dir)
	}
	script += "\nmount -o remount,ro .; exec \"$@\""
	env := []string{"PATH=/usr/bin:/usr/sbin", "KUBERNETES_SERVICE_HOST=" + p.c.master.Address.String(), "KUBERNETES_SERVICE_PORT=6443"}
	var references []string
	for _, e := range c.Env {
		value := strings.NewReplacer(references...).Replace(e.Value) + p.field(e.ValueFrom.FieldRef)
		env, references = append(env, e.Name+"="+value), append(references, "$("+e.Name+")", value)
	}
	user := fmt.Sprintf("--userspec=%d:%[1]d", cmp.Or(p.Spec.SecurityContext.RunAsUser, imageUser))
	return slices.Concat(p.host.Enter(), []string{"unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", script, "sh", "env", "-i"},
		env, []string{"chroot", user, ".", "/usr/bin/" + program}, args)
}

func (p *pod) start(t *testing.T, name string) *process.Process {
	t.Helper()
	c := p.container(name)
	command := p.command(t, c, c.Args)
	started := p.c.start(t, process.Spec{Name: fmt.Sprintf("%s-%.4s-%s", p.Metadata.Name, p.Metadata.UID, name), Path: command[0], Args: command[1:]})
	p.running = append(p.running, started)
	return started
}

// exec runs the container's program once, and returns an error with its output if it fails.
func (p *pod) exec(t *testing.T, name string, args ...string) error {
	command := p.command(t, p.container(name), args)
	if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w\n%s", name, args, err, out)
	}
	return nil
}

// awaitProbes waits until the container passes its startup or readiness probe.
func (p *pod) awaitProbes(t *testing.T, name string) {
	t.Helper()
	c := p.container(name)
	if command := c.StartupProbe.Exec.Command; command != nil {
		eventually(t, func() error { return p.exec(t, name, command[1:]...) })
	}
	for _, port := range c.Ports {
		if get := c.ReadinessProbe.HTTPGet; port.Name == get.Port {
			p.c.await(t, fmt.Sprintf("curl -fsS http://%s:%d%s", p.host.Address, port.ContainerPort, get.Path), "")
		}
	}
}

// delete kills the containers and deletes the Pod.
func (p *pod) delete(t *testing.T) {
	for _, running := range p.running {
		running.Kill()
	}
	p.c.Run(t, fmt.Sprintf("kubectl -n %s delete pod %s", p.Metadata.Namespace, p.Metadata.Name))
}

func awaitLog(t *testing.T, p *process.Process, want string) {
	t.Helper()
	eventually(t, func() error {
		if log := p.Tail(20); !strings.Contains(log, want) {
			return fmt.Errorf("%s does not log %q:\n%s", p.Name, want, log)
		}
		return nil
	})
}

func awaitExit(t *testing.T, p *process.Process) error {
	t.Helper()
	select {
	case <-p.Done():
	case <-time.After(patience):
		t.Fatalf("%s does not exit:\n%s", p.Name, p.Tail(20))
	}
	if err := p.Err(); err != nil {
		return fmt.Errorf("%s: %w\n%s", p.Name, err, p.Tail(20))
	}
	return nil
}
