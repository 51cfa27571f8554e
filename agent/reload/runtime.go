package reload

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	jvmRuntime = "java.lang:type=Runtime"
	// runtimeTimeout is short because a reload may be waiting.
	runtimeTimeout = 10 * time.Second
)

// RuntimeReader is a Reloader that can also read the state of Cassandra's JVM. That needs JMX without TLS.
type RuntimeReader interface {
	Runtime(ctx context.Context) (*agentv1.RuntimeFacts, error)
}

// Runtime implements RuntimeReader.
func (r instanceReloader) Runtime(ctx context.Context) (f *agentv1.RuntimeFacts, err error) {
	out, err := r.ask(ctx, "runtime")
	if err == nil {
		err = json.Unmarshal([]byte(out), &f)
	}
	return f, err
}

// readRuntime leaves out an attribute that the release lacks or the login may not read.
func (c Command) readRuntime(ctx context.Context) (Output, error) {
	ctx, cancel := context.WithTimeout(ctx, runtimeTimeout)
	defer cancel()
	conn, err := c.dialJMX(ctx)
	if err != nil {
		return Output{}, err
	}
	defer conn.Close()
	read := func(bean, name string) any {
		v, _ := conn.Attribute(ctx, bean, name)
		return v
	}
	properties := jmx.Table(read(jvmRuntime, "SystemProperties"))
	f := &agentv1.RuntimeFacts{JavaVersion: clip.Bytes(properties["java.version"], 28)}
	if released, err := time.Parse(time.DateOnly, properties["java.version.date"]); err == nil {
		f.JavaReleaseTime = timestamppb.New(released)
	}
	if ms, ok := jmx.Number(read(jvmRuntime, "StartTime")); ok {
		f.StartTime = timestamppb.New(time.UnixMilli(ms))
	}
	if on, ok := jmx.Number(read(storage, "AuditLogEnabled")); ok {
		f.AuditLog = proto.Bool(on != 0)
	}
	levels, _ := jmx.Pairs(read(storage, "LoggingLevels"))
	f.LogLevel = clip.Bytes(cmp.Or(levels["org.apache.cassandra"], levels["org.apache"], levels["org"], levels["ROOT"]), 5)
	data, err := json.Marshal(f)
	return Output{Stdout: string(data)}, err
}

func (c Command) dialJMX(ctx context.Context) (*jmx.Conn, error) {
	t, err := targetOf(c.Current().Args)
	if err != nil || c.Way == "" { // an operator's own command does not say where JMX listens
		return nil, errIndirect
	}
	return jmx.Dial(ctx, t.host, t.port, t.login)
}
