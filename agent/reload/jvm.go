package reload

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// JVMReader is a Reloader that can also ask Cassandra to describe its process. That needs JMX without TLS.
type JVMReader interface {
	JVM(ctx context.Context) (*cassandra.JVM, error)
}

// JVM implements JVMReader.
func (r instanceReloader) JVM(ctx context.Context) (j *cassandra.JVM, err error) {
	out, err := r.ask(ctx, "jvm")
	if err == nil {
		err = json.Unmarshal([]byte(out), &j)
	}
	return j, err
}

// JVM asks Cassandra from this process.
func (c Command) JVM(ctx context.Context) (*cassandra.JVM, error) {
	ctx, cancel := context.WithTimeout(ctx, runtimeTimeout)
	defer cancel()
	conn, err := c.dialJMX(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	read := func(bean, name string) (v any) {
		if err == nil {
			v, err = conn.Attribute(ctx, bean, name)
		}
		return v
	}
	release, hasRelease := read(storage, "ReleaseVersion").(string)
	startMs, hasStart := jmx.Number(read(jvmRuntime, "StartTime"))
	options, hasOptions := jmx.Texts(read(jvmRuntime, "InputArguments"))
	if err != nil {
		return nil, err
	}
	if !hasRelease || !hasStart || !hasOptions {
		return nil, errors.New("JMX describes the process in an unknown form")
	}
	return &cassandra.JVM{Release: clip.Bytes(release, 28), Started: time.UnixMilli(startMs), Options: options}, nil
}

func (c Command) encodeJVM(ctx context.Context) (Output, error) {
	j, err := c.JVM(ctx)
	if err != nil {
		return Output{}, err
	}
	data, err := json.Marshal(j)
	return Output{Stdout: string(data)}, err
}
