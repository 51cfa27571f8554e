// Package relaunch restarts a Cassandra that no service manager runs, with the options that its files give it now.
//
// If Apache's bin/cassandra started the process, that script runs again. Otherwise the start command is unknown, so the package
// repeats the command line with what has changed in cassandra-env.sh. Environment and working directory stay.
// Either way it leaves out the options that are meant for one start. It stops no Cassandra whose command line names a file that is gone.
//
// It acts only on a process of the calling user, because any user can start a process that looks like Cassandra.
package relaunch

// StartedEnvFile, beside the saved launch, is a copy of the cassandra-env.sh that Cassandra was started with. It tells which options
// of the command line came from the script.
const StartedEnvFile = "started-env.sh"
