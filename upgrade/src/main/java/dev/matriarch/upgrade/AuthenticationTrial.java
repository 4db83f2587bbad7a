package dev.matriarch.upgrade;

import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Starts the new version with this member's {@code pg_hba.conf}, {@code pg_ident.conf} and TLS
 * settings. Only a start reads them.
 */
record AuthenticationTrial(ScratchCluster scratch) {
  private static final int LINES_MAX = 10;

  private static final String SETTINGS =
      """
      SELECT name, setting FROM pg_settings
      WHERE name ~ '^(ssl|oauth_validator_libraries$|hba_file$|ident_file$)' AND context <> 'internal'
        AND setting <> '' AND (source <> 'default' OR name ~ '_file$')
      """;

  /** PostgreSQL accepts a line that cannot match, such as hostssl without TLS. */
  private static final Pattern REJECTED_LINE =
      Pattern.compile(
          "LOG:  (?!\\w+ record cannot match)(.*)\\n"
              + "(?:.*(?:DETAIL|HINT):  .*\\n"
              + ")*.*CONTEXT:  (line \\d+ of .*)");

  List<String> problems() throws IOException, SQLException {
    var settings = ServerFacts.settings(scratch.programs().host(), SETTINGS);
    settings.replaceAll(this::fromDataDirectory);
    var problems = new ArrayList<String>();
    try {
      scratch.tryWith(settings);
    } catch (StepFailure e) {
      problems.add(ServerLog.redacted(StepFailure.reason(e)));
    }
    // A start succeeds with an invalid pg_ident.conf, but then no map applies.
    var lines =
        REJECTED_LINE
            .matcher(new String(Files.readAllBytes(scratch.log()), StandardCharsets.UTF_8))
            .results()
            .limit(LINES_MAX)
            .map(it ->
                "PostgreSQL %d rejects %s: %s. Change or remove that line."
                    .formatted(
                        scratch.programs().major(), it.group(2), ServerLog.redacted(it.group(1))))
            .toList();
    return lines.isEmpty() ? problems : lines;
  }

  /** Relative paths refer to the member's data directory. */
  private String fromDataDirectory(String name, String value) {
    var data = scratch.programs().host().dataDir();
    if (name.equals("ssl_passphrase_command")) {
      return "cd '%s'; %s"
          .formatted(data.toString().replace("'", "'\\''").replace("%", "%%"), value);
    }
    return name.matches(".*_(file|dir)") ? data.resolve(value).toString() : value;
  }
}
