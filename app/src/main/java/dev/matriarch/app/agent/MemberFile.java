package dev.matriarch.app.agent;

import dev.matriarch.actors.etcd.LeavingFile;
import dev.matriarch.actors.password.RotationStore;
import dev.matriarch.app.agent.log.Logging;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.configuration.MemberTls;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.ReloadedSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.http.RestPort;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.etcd.leaving.Attempt;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The member's configuration in effect: the settings read at startup, updated by each reload with
 * those that need no restart. They are replaced atomically.
 */
final class MemberFile implements Supplier<AgentSettings> {
  private static final Logger LOG = LoggerFactory.getLogger(MemberFile.class);

  private final ConfigurationSource source;
  private final Latest<InForce> inForce;
  private final Latest<List<Expiry>> restExpiries;
  private final Latest<MemberTls> memberTls;
  private final RotationStore rotations;

  /**
   * A snapshot of the configuration.
   *
   * @param file the settings from the configuration file
   * @param exit the progress of {@code leave-etcd}, which overrides the file's etcd section and
   *     member list
   */
  private record InForce(
      AgentSettings file, Optional<LeavingNote> exit, Optional<SSLContext> rest) {
    AgentSettings settings() {
      return exit.map(it -> file.leavingEtcd(it.members(), it.left())).orElse(file);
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
    rotations = new RotationStore(settings.cluster().dataDir(), this::rotated);
  }

  RotationStore rotations() {
    return rotations;
  }

  /** Does not read the configuration file, which the operator may be editing. */
  private synchronized void rotated(Rotations stored) {
    var now = inForce.get();
    inForce.set(new InForce(RotatedSettings.of(now.file(), stored), now.exit(), now.rest()));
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

  /** The stored progress of {@code leave-etcd}; empty if the file does not use etcd. */
  private static Optional<LeavingNote> exit(AgentSettings file) {
    return EtcdExitStatus.of(file).note();
  }

  /**
   * Rereads the progress of {@code leave-etcd}, and cleans up after an abandoned attempt. Call it
   * before each start of the actor system.
   */
  synchronized void refreshEtcdExit() {
    var now = inForce.get();
    try {
      new LeavingFile(now.file().cluster().dataDir())
          .discardFailedAttempt(now.file().store().isPresent());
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

  /**
   * The current attempt to leave etcd, while etcd still holds the leader lease; empty if there is
   * none.
   */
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
   * Reloads the configuration and logs the result.
   *
   * @return false if it is invalid; the previous configuration then stays in effect
   */
  synchronized boolean reload() {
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
        var reloaded = ReloadedSettings.of(before, RotatedSettings.of(settings, rotations.get()));
        reloaded
            .needRestart()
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

  /**
   * Tests changed superuser credentials. Open connections would hide a wrong password until one
   * breaks, possibly during a failover.
   */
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
