// Package everyday runs an operator's scripts from the latest release against today's programs. Each command must end with the exit
// code that it had in that release, and print each JSON field that it printed there, with the same type.
//
// A script in testdata/RELEASE uses only what that release had. Each line runs in its own shell, in one folder, on a new system
// with one controller. The test itself performs the lines @stop and @start of that controller, and @join of a simulated ring.
//
// With CSM_TEST_FULL, day.txt also runs against a real Cassandra that today's `csm cluster secure` has secured.
//
// The file beside a script holds the results of the release's own programs. To build those and record it, run:
//
//	go test -tags components -timeout 1h ./test/e2e/everyday -v -run Scripts -record
//
// Then delete the fields that depend on timing or on a second node, such as the conditions and verifiers of a node.
package everyday
