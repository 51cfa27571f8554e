<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <!-- Reaper is not on Maven Central. It reads its settings and opens its session with these versions. -->
  <dependencyManagement><dependencies>
    <dependency><groupId>io.dropwizard</groupId><artifactId>dropwizard-dependencies</artifactId><version>5.0.2</version><type>pom</type><scope>import</scope></dependency>
  </dependencies></dependencyManagement>
  <dependencies>
    <dependency><groupId>io.dropwizard.modules</groupId><artifactId>dropwizard-cassandra</artifactId><version>4.0.0</version></dependency>
    <dependency><groupId>io.dropwizard</groupId><artifactId>dropwizard-core</artifactId></dependency>
  </dependencies>
</project>
