package dev.matriarch.protocol.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ServerLogTest {
  private static final String PREFIX = "2027-01-01 10:00:00.123 UTC [7] ";

  @Test
  void theReasonIsFoundInEachFormat() {
    var message = "could not start WAL streaming: ERROR:  replication slot \"b\" does not exist";
    for (var line :
        List.of(
            PREFIX + "FATAL:  " + message,
            "FATAL:  08P01: " + message,
            "2027-01-01 10:00:00.123 UTC,,,7,,6.7,1,,2027-01-01 10:00:00 UTC,,0,FATAL,08P01,\"%s\",,,\"\""
                .formatted(message.replace("\"", "\"\"")),
            "{\"timestamp\":\"\",\"error_severity\":\"FATAL\",\"message\":\"%s\",\"backend_type\":\"\"}"
                .formatted(message.replace("\"", "\\\"")))) {
      assertThat(ServerLog.cause(line + "\nLOG:  invalid magic number 0000\n", true))
          .contains(message);
    }
  }

  @Test
  void anUnknownErrorIsShownOnlyIfItCannotBeASessions() {
    var log = "FATAL:  something new\nFATAL:  the database system is starting up";
    assertThat(ServerLog.cause(log, false)).contains("something new");
    assertThat(ServerLog.cause(log, true)).isEmpty();
  }

  @Test
  void neitherSqlNorValuesAreShown() {
    for (var line :
        List.of(
            "STATEMENT:  SELECT 1 -- PANIC:  secret",
            "LOG:  statement: SELECT\n\tPANIC:  secret",
            "LOG:  statement: SELECT\rPANIC:  secret",
            "ERROR:  secret",
            "DETAIL:  secret",
            "FATAL:  password authentication failed for user \"secret\"",
            "FATAL:  invalid connection string syntax: missing \"=\" after \"secret\"",
            "FATAL:  recovery_end_command \"run --key \"secret\"\": command not found",
            "LOG:  invalid value for parameter \"x\": \"secret\"",
            "LOG:  syntax error in file \"/a.conf\" line 3, near token \"secret\"")) {
      assertThat(ServerLog.cause(PREFIX + line, false).orElse("")).doesNotContain("secret");
    }
  }

  @Test
  void aMissingLocaleIsNamed() {
    var message = "invalid value for parameter \"lc_monetary\": \"de_DE.UTF-8\"";

    assertThat(ServerLog.cause("LOG:  " + message, false)).contains(message);
  }
}
