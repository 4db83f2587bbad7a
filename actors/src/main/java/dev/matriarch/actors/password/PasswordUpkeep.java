package dev.matriarch.actors.password;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.password.AcceptedPasswords;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets PostgreSQL work with rotated passwords after a failover, a restore, or with a lagging
 * source.
 */
public final class PasswordUpkeep {
  private static final Logger LOG = LoggerFactory.getLogger(PasswordUpkeep.class);

  /** A primary needs a new check only if one of these has changed. */
  private record Checked(
      Optional<String> system, Optional<Integer> timeline, Rotations rotations) {}

  private final LocalPasswords local;
  private final PostgresHost host;
  private final Problems problems;
  private final Map<String, BackgroundTask> running = new HashMap<>();
  private volatile Optional<Checked> checked = Optional.empty();
  private volatile String lastFailure = "";
  private volatile Optional<Long> enforced;

  public PasswordUpkeep(LocalPasswords local, PostgresHost host, Problems problems) {
    this.local = local;
    this.host = host;
    this.problems = problems;
    enforced = replicationRotation();
  }

  /** Begins what is due, and does not block. */
  public void look(NodeView view) {
    var self = view.self();
    begin("pgpass", this::writePgPass);
    if (self.role() == PgRole.PRIMARY) {
      var state =
          Optional.of(new Checked(self.systemIdentifier(), self.timeline(), local.store().get()));
      if (view.holdsLease() && self.ready() && !view.pause() && !checked.equals(state)) {
        begin("roles", () -> checked = state.filter(_ -> correctRoles()));
      }
    } else if (self.state() != PgState.STOPPED || self.rebuilding().isPresent()) {
      var role = EffectiveLogins.of(host.agent(), view.settings()).replication();
      var exceptions = AcceptedPasswords.exceptions(role);
      view.members().values().stream()
          .filter(it -> !role.fallbacks().isEmpty() && !it.node().equals(self.node()))
          .flatMap(it ->
              it
                  .postgres()
                  .filter(server ->
                      !self.replicates()
                          || (it.role() == PgRole.PRIMARY && exceptions.containsKey(server)))
                  .stream())
          .forEach(server -> begin(server.format(), () -> probe(server, role)));
    }
  }

  /**
   * Ends the replication to revoked hosts once the password has changed. Their PostgreSQL can
   * outlive the agent, and would keep receiving all rows.
   */
  public void disconnect(Set<Revocation> revocations, NodeView view) {
    var rotation = replicationRotation();
    if (rotation.isEmpty() || rotation.equals(enforced) || view.self().state() != PgState.RUNNING) {
      return;
    }
    var former =
        revocations.stream()
            .filter(it -> !it.operator())
            .map(it -> new NodeId(it.name()))
            .distinct()
            .filter(it -> view.statusIfReachable(it).filter(MemberStatus::replicates).isEmpty())
            .toList();
    begin(
        "former hosts",
        () -> {
          for (var member : former) {
            try (var connection =
                host.local().open(PgConnection.SHORT_JOB, LocalPasswords.TIMEOUT)) {
              if (MemberSlots.disconnect(connection, member)) {
                LOG.info(
                    "ended the replication session of {}, which may be a former host's", member);
              }
            } catch (SQLException e) {
              warn(
                  "could not end the replication to the former host of %s: %s"
                      .formatted(member, e.getMessage()));
              return;
            }
          }
          enforced = rotation;
        });
  }

  /** Its serial number, if it has finished. */
  private Optional<Long> replicationRotation() {
    return local
        .store()
        .get()
        .of(Account.REPLICATION)
        .filter(it -> it.phase() == Rotation.Phase.DONE)
        .map(Rotation::serial);
  }

  /** A failover can lose the change of a role, and restored data can predate it. */
  private boolean correctRoles() {
    for (var account : Account.values()) {
      if (local.alterRole(account, false) instanceof Outcome.Failed(var reason)) {
        warn(reason);
        return false;
      }
    }
    return true;
  }

  /** The WAL receiver tries only one password, so the agent finds out which. */
  private void probe(Endpoint server, Credentials role) {
    try {
      PgConnection.to(server, role)
          .openReplication(PgConnection.SHORT_JOB, LocalPasswords.TIMEOUT)
          .close();
      writePgPass();
    } catch (SQLException e) {
      LOG.debug("could not log in to {} for replication: {}", server, e.getMessage());
    }
  }

  private void writePgPass() {
    var settings = host.settings();
    if (Files.exists(settings.pgpass())
        && Files.exists(settings.dataDir())
        && PgPass.write(settings) instanceof Outcome.Failed(var reason)) {
      warn(reason);
    }
  }

  private void warn(String failure) {
    problems.retrying("apply the rotated passwords", failure);
    if (!failure.equals(lastFailure)) {
      lastFailure = failure;
      LOG.warn("{}", failure);
    }
  }

  /** Each job has its own thread, so that a dead server delays no other. */
  private void begin(String job, Runnable work) {
    running.values().removeIf(it -> !it.isAlive());
    running.computeIfAbsent(job, _ -> BackgroundTask.start("passwords " + job, work));
  }
}
