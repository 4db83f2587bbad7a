<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <!-- The form that alert rules for Patroni match: "2026-01-02 03:04:05,678 INFO: text". -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{"yyyy-MM-dd HH:mm:ss,SSS"} %replace(%level){'^WARN$', 'WARNING'}: %msg%replace( %kvp){'^ $', ''}%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.pekko" level="WARN"/>
  <!-- One line for each try to reach an agent that is down. -->
  <logger name="org.apache.pekko.stream.Materializer" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
