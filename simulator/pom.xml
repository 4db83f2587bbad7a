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
  <artifactId>matriarch-simulator</artifactId>
  <name>Matriarch: simulator</name>

  <properties>
    <!-- The inlining limits are those of bin/matriarch. Only large explorations need much memory. -->
    <tests.compiler>-XX:+TieredCompilation -XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6 -Xms256m -XX:MaxRAMPercentage=50</tests.compiler>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.matriarch</groupId>
      <artifactId>matriarch-protocol</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.matriarch</groupId>
      <artifactId>matriarch-protocol</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The runs use all CPUs. A second JVM would repeat their JIT compilation, and the runs that tests share. -->
          <forkCount>1</forkCount>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
