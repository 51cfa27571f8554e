package node

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// No message that a controller sends has a field by which a mode, a program or a file of the host could be named.
func TestNoMessageOfAControllerNamesAModeOrAFile(t *testing.T) {
	forbidden := map[protoreflect.Name]bool{"mode": true, "command": true, "path": true, "keystore_path": true,
		"truststore_path": true, "config_path": true, "program": true, "hook": true, "args": true}
	seen := map[protoreflect.FullName]bool{}
	var walk func(protoreflect.MessageDescriptor) error
	walk = func(m protoreflect.MessageDescriptor) error {
		if seen[m.FullName()] {
			return nil
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if forbidden[f.Name()] || f.Enum() != nil && f.Enum().FullName() == (agentv1.Mode_MODE_OBSERVE).Descriptor().FullName() {
				return fmt.Errorf("%s", f.FullName())
			}
			if f.Message() != nil {
				if err := walk(f.Message()); err != nil {
					return err
				}
			}
		}
		return nil
	}
	methods := agentv1.File_agent_v1_agent_proto.Services().ByName("AgentService").Methods()
	for i := range methods.Len() {
		if err := walk(methods.Get(i).Output()); err != nil {
			t.Errorf("%s answers with %v", methods.Get(i).Name(), err)
		}
	}
	if len(seen) < 10 || walk((&agentv1.Hello{}).ProtoReflect().Descriptor()) == nil {
		t.Error("the walk finds nothing, not even what agents say of themselves")
	}
}
