package dev.matriarch.postgres;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.file.PidFile;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the post-bootstrap script as Patroni does: before there is any standby, with the server's
 * URL as the last argument. If it fails, the bootstrap completes without it.
 *
 * @param words the program and its first arguments
 */
record FirstScript(List<String> words, PostgresSettings settings, Optional<String> osUser) {
  private static final Logger LOG = LoggerFactory.getLogger(FirstScript.class);

  void run() {
    var argv = new ArrayList<>(words);
    argv.add(url());
    // The script must be able to write, although no standby can acknowledge commits yet.
    var options =
        SessionSettings.forProgram(settings.dataDir()) + " -c default_transaction_read_only=off";
    var environment = Map.of("PGPASSFILE", settings.pgpass().toString(), "PGOPTIONS", options);
    var program = words.getFirst();
    var problem = new Script(argv, environment, osUser).problem(PostgresHost.LOCAL_WORK);
    if (problem.isEmpty()) {
      LOG.info("the post-bootstrap script {} completed", program);
    } else {
      LOG.error(
          "the post-bootstrap script {} {}. The cluster was bootstrapped without it. Correct the"
              + " script and run it manually on the primary, with the argument {}",
          program,
          problem.get(),
          url());
    }
  }

  /**
   * The server's URL; with the Unix socket if that is configured or the superuser has no password.
   */
  private String url() {
    var user = encoded(settings.superuser().username());
    var socket =
        PidFile.read(settings.dataDir())
            .flatMap(PidFile::socketDir)
            .filter(_ -> settings.useUnixSocket() || settings.superuser().password().isEmpty());
    if (socket.isPresent()) {
      var directory = settings.dataDir().resolve(socket.get()).toString();
      return "postgres://%s@/postgres?host=%s&port=%d"
          .formatted(user, encoded(directory), settings.port());
    }
    return "postgres://%s@%s/postgres"
        .formatted(user, PgConnection.local(settings).server().format());
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
