# The parts of Apache's script that the agent depends on, with JMX open to the network.
JVM_OPTS="$JVM_OPTS -XX:CompileCommandFile=/dev/null"
JVM_OPTS="$JVM_OPTS -Dcassandra.jmx.remote.port=7199 -Dcom.sun.management.jmxremote.rmi.port=7199"
JVM_OPTS="$JVM_OPTS -Dcom.sun.management.jmxremote.authenticate=false"
# The real script takes a while, so the agent sees the shell before it becomes the JVM.
sleep 2
