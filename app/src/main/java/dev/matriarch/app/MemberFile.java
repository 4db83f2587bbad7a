package dev.matriarch.app;

import dev.matriarch.actors.store.LeavingFile;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.ReloadedSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.http.RestPort;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.store.leaving.Attempt;
import dev.matriarch.protocol.store.leaving.LeavingNote;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an agent goes by: the settings that it started with, and those of its file that count at
 * once when it is read again. They are replaced as a whole.
 */
final class MemberFile implements Supplier<AgentSettings> {
  private static final Logger LOG = LoggerFactory.getLogger(MemberFile.class);

  private final ConfigurationSource source;
  private final Latest<InForce> inForce;
  private final Latest<List<Expiry>> restExpiries;
  private final Latest<MemberTls> memberTls;

  /**
   * What it goes by.
   *
   * @param file as it was read
   * @param exit of the cluster from the store that the file names
   */
  private record InForce(
      AgentSettings file, Optional<LeavingNote> exit, Optional<SSLContext> rest) {
    AgentSettings settings() {
      return exit.map(it -> file.leavingStore(it.members(), it.left())).orElse(file);
    }
  }

  /**
   * @param rest TLS of the REST API
   */
  MemberFile(ConfigurationSource source, AgentSettings settings, Optional<SSLContext> rest) {
    this.source = source;
    inForce = new Latest<>(new InForce(settings, exit(settings), rest));
    restExpiries = new Latest<>(Expiry.of(settings.restApi()));
    memberTls = new Latest<>(MemberTls.of(settings));
  }

  ConfigurationSource source() {
    return source;
  }

  /** The settings in effect, without what a departure from etcd changes. */
  AgentSettings asLoaded() {
    return inForce.get().file();
  }

  /** Of the certificates that the REST API has loaded, which may be older than the files. */
  List<Expiry> restExpiries() {
    return restExpiries.get();
  }

  /** A file that names the members says itself who leads. */
  private static Optional<LeavingNote> exit(AgentSettings file) {
    return LeftStore.of(file).note();
  }

  /** The cluster may be about to leave its store, and a new life of the agent begins with that. */
  void beginLife() {
    var now = inForce.get();
    try {
      new LeavingFile(now.file().cluster().dataDir()).forgetVoid(now.file().store().isPresent());
    } catch (IOException e) {
      LOG.error(
          "could not remove the voter state of an abandoned attempt to leave etcd: {}",
          e.getMessage());
    }
    inForce.set(new InForce(now.file(), exit(now.file()), now.rest()));
  }

  @Override
  public AgentSettings get() {
    return inForce.get().settings();
  }

  /** To leave the store that has the say; empty: there is none. */
  Optional<Attempt> attempt() {
    return inForce.get().exit().flatMap(LeavingNote::beside);
  }

  /** For calls to the REST APIs of other members; empty: Java's defaults. */
  Optional<SSLContext> memberTls() {
    return memberTls.get().context();
  }

  RestPort restPort() {
    var now = inForce.get();
    return new RestPort(now.settings().restApi(), now.rest());
  }

  /**
   * Reads the file, and says in the log what comes of it.
   *
   * @return false if it is wrong, and changes nothing
   */
  boolean readAgain() {
    return switch (AgentFile.read(source)) {
      case AgentFile.Refused(var problems, var warnings) -> {
        warn(warnings);
        problems.stream().map(Problem::format).forEach(it -> LOG.error("{}: {}", source, it));
        LOG.error(
            "could not reload {} (problems: {}); the previous configuration remains in effect",
            source,
            problems.size());
        yield false;
      }
      case AgentFile.Usable(var settings, _, var rest, var warnings) -> {
        warn(warnings);
        warn(settings.postgresql().map(PostgresSettings::withoutPassword).orElse(List.of()));
        var now = inForce.get();
        var before = now.file();
        var reloaded = ReloadedSettings.of(before, settings);
        reloaded
            .forNextStart()
            .forEach(key ->
                LOG.warn(
                    "{}: {} has changed, and takes effect when the agent restarts", source, key));
        inForce.set(new InForce(reloaded.inForce(), now.exit(), rest));
        restExpiries.set(Expiry.of(settings.restApi()));
        memberTls.set(MemberTls.of(reloaded.inForce()));
        Logging.setLevels(settings.log());
        LOG.info(
            reloaded.inForce().equals(before)
                ? "reloaded {}: no changes were applied"
                : "reloaded {}: applying the changes",
            source);
        tryLogin(before, reloaded.inForce());
        yield true;
      }
    };
  }

  /** Open connections hide a wrong password until one of them breaks, maybe in a fail-over. */
  private static void tryLogin(AgentSettings before, AgentSettings now) {
    var role = now.postgresql().map(PostgresSettings::superuser);
    if (role.equals(before.postgresql().map(PostgresSettings::superuser))) {
      return;
    }
    var name = role.orElseThrow().username();
    try {
      PgConnection.local(now.postgresql().orElseThrow()).checkLogin();
      LOG.info("PostgreSQL accepts the new password of role '{}'", name);
    } catch (SQLException e) {
      LOG.warn(
          "could not log in to PostgreSQL as '{}' with the new password: {}. Correct the"
              + " password in the configuration file or in PostgreSQL.",
          name,
          e.getMessage());
    }
  }

  private void warn(List<String> warnings) {
    warnings.forEach(it -> LOG.warn("{}: {}", source, it));
  }
}
