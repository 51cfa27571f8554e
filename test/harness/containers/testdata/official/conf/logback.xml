<configuration>
  <property name="LINE" value="%-5level [%thread] %date{ISO8601} %F:%L - %msg%n"/>
  <appender name="SYSTEMLOG" class="ch.qos.logback.core.FileAppender">
    <file>${cassandra.logdir}/system.log</file>
    <encoder><pattern>${LINE}</pattern></encoder>
  </appender>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>${LINE}</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="SYSTEMLOG"/><appender-ref ref="STDOUT"/></root>
</configuration>
