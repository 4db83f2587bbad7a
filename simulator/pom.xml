<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.matriarch</groupId>
    <artifactId>matriarch</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>matriarch-walks</artifactId>
  <packaging>pom</packaging>
  <name>Matriarch: the simulator's tests</name>

  <properties>
    <!-- The simulator runs hot; of memory only large explorations need much. -->
    <tests.compiler>-XX:+TieredCompilation -XX:MaxRAMPercentage=50</tests.compiler>
  </properties>

  <!-- They are those of the module protocol, and keep a processor busy for minutes: `mvn -T 2` runs them here, beside the modules
       that come after it. -->
  <dependencies>
    <dependency>
      <groupId>dev.matriarch</groupId>
      <artifactId>matriarch-protocol</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <phase>test</phase>
            <goals>
              <goal>test</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <testClassesDirectory>${project.basedir}/../protocol/target/test-classes</testClassesDirectory>
          <workingDirectory>${project.basedir}/../protocol</workingDirectory>
          <includes>
            <include>dev/matriarch/protocol/sim/**/*Test.java</include>
          </includes>
          <properties>
            <!-- Background: the tests of the other modules have to be in time. -->
            <configurationParameters>junit.jupiter.extensions.autodetection.enabled = true</configurationParameters>
          </properties>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
