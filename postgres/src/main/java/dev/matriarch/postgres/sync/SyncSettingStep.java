package dev.matriarch.postgres.sync;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.postgres.sql.SyncWaitProbe;
import dev.matriarch.postgres.sync.SyncSettingRollout.Proof;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.ActiveStandbyNames;
import dev.matriarch.protocol.sync.StandbyNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Applies one value of {@code synchronous_standby_names}, and verifies it in this order: in the
 * postmaster; in the checkpointer, which decides whether commits wait at all; and in the WAL
 * senders, which release them. For the empty value the checkpointer comes last. Each check returns
 * why it has not succeeded, or empty.
 */
final class SyncSettingStep {
  private static final Duration POLL_EVERY = Duration.ofMillis(2);
  private static final String SHOWN = "SELECT current_setting('synchronous_standby_names')";
  private static final String ERRORS =
      """
      SELECT string_agg(concat_ws(': ', sourcefile, sourceline, name, error), '; ')
        FROM pg_file_settings WHERE error IS NOT NULL\
      """;
  private static final String SOURCE =
      """
      SELECT coalesce(sourcefile || ':' || sourceline,
                      source || ', and the configuration is ' || current_setting('config_file'))
        FROM pg_settings WHERE name = 'synchronous_standby_names'\
      """;

  private final SyncSettingRollout.Target target;
  private final SyncSettingRollout.Timing timing;
  private final Connection control;
  private final ActiveStandbyNames inUse;
  private final StandbyNames value;
  private final List<Proof> proofs;
  private final long deadline;

  SyncSettingStep(
      SyncSettingRollout.Target target,
      SyncSettingRollout.Timing timing,
      Connection control,
      ActiveStandbyNames inUse,
      List<Proof> proofs) {
    this.target = target;
    this.timing = timing;
    this.control = control;
    this.inUse = inUse;
    this.value = inUse.newest();
    this.proofs = proofs;
    this.deadline = System.nanoTime() + timing.timeout().toNanos();
  }

  private interface Check {
    /** Why the check has not succeeded yet; empty if it has. */
    Optional<String> whyUnproven() throws SQLException, InterruptedException;
  }

  /** Applies the value to a primary; empty once every process uses it. */
  Optional<String> onPrimary(SyncWaitProbe probe) throws SQLException, InterruptedException {
    var pending = writeAndReload();
    if (pending.isEmpty() && !value.names().isEmpty() && inUse.mayBeUnset()) {
      pending =
          inUse.waitingIsProof()
              ? timed("commits wait", () -> awaitBlockedCommit(probe))
              : timed("the checkpointer", this::checkpointer);
    }
    if (pending.isEmpty()) {
      pending = timed("walsenders of '%s'".formatted(value.format()), this::verifySenders);
    }
    if (pending.isEmpty() && value.names().isEmpty()) {
      pending =
          inUse.returningIsProof()
              ? timed("commits do not wait", () -> awaitCompletedCommit(probe))
              : timed("the checkpointer", this::checkpointer);
    }
    return pending;
  }

  /** Applies the value to a standby; empty once a promotion would use it. */
  Optional<String> onStandby() throws SQLException, InterruptedException {
    var pending = writeAndReload();
    if (pending.isEmpty() && !value.names().isEmpty() && inUse.mayBeUnset()) {
      pending = timed("the checkpointer", this::checkpointer);
    }
    if (pending.isEmpty()) {
      pending = timed("no old walsender", this::terminateSenders);
    }
    return pending;
  }

  /**
   * Writes the value, reloads, and waits until a new session shows it. The postmaster has then
   * signaled all older processes.
   */
  private Optional<String> writeAndReload() throws SQLException, InterruptedException {
    if (target.conf().set(SyncSettingFile.PARAMETER, value.format())
        instanceof PgConf.Result.NotWritten(var reason)) {
      return Optional.of(reason);
    }
    if (new PgReload(target.conf().dataDir()).run() instanceof Outcome.Failed(var reason)) {
      return Optional.of(reason);
    }
    var pending =
        timed(
            "a new connection",
            () ->
                await(() -> {
                  try (var fresh =
                      target.server().get().open(PgConnection.SHORT_JOB, timing.timeout())) {
                    var shown = Sql.value(fresh, SHOWN).orElse("");
                    return shown.equals(value.format())
                        ? Optional.empty()
                        : Optional.of(
                            "a new connection shows %s = '%s'"
                                .formatted(SyncSettingFile.PARAMETER, shown));
                  }
                }));
    return pending.isPresent() ? Optional.of(pending.get() + reasons()) : pending;
  }

  private String reasons() throws SQLException {
    var errors = Sql.value(control, ERRORS).map(it -> "; configuration: " + it);
    var source = Sql.value(control, SOURCE).map(it -> "; it is set by " + it);
    return errors.orElse("") + source.orElse("");
  }

  /**
   * Waits until a test commit blocks on the placeholder, which shows that all later commits wait.
   */
  private Optional<String> awaitBlockedCommit(SyncWaitProbe probe)
      throws SQLException, InterruptedException {
    return await(() -> {
      probe.commit();
      return probe.waits()
          ? Optional.empty()
          : Optional.of(
              "commits are not synchronous yet: the checkpointer has not read the setting");
    });
  }

  private Optional<String> awaitCompletedCommit(SyncWaitProbe probe)
      throws SQLException, InterruptedException {
    probe.commit();
    return await(() -> {
      if (probe.hasReturned()) {
        return Optional.empty();
      }
      return Optional.of(
          "commits are still synchronous: the checkpointer has not read the setting");
    });
  }

  /**
   * Runs two checkpoints. The checkpointer reloads its configuration between checkpoints, so it has
   * done so before the second one that is requested after the signal ({@code CheckpointerMain},
   * {@code checkpointer.c}).
   */
  private Optional<String> checkpointer() throws SQLException {
    try (var connection =
        target.server().get().open(PgConnection.SHORT_JOB, timing.checkpointTimeout())) {
      for (var i = 0; i < 2; i++) {
        if (Checkpoint.run(connection, timing.checkpointTimeout())
            instanceof Outcome.Failed(var reason)) {
          return Optional.of("the checkpointer has not read the setting: " + reason);
        }
      }
      return Optional.empty();
    }
  }

  /** Verifies every WAL sender, since each releases commits by its own copy of the setting. */
  private Optional<String> verifySenders() throws SQLException, InterruptedException {
    var mark = SyncSettingRollout.mark(control);
    var endAfter = System.nanoTime() + timing.terminateSendersAfter().toNanos();
    var ended = new HashSet<SyncSender.Identity>();
    return await(() -> {
      var pendingSenders = new ArrayList<String>();
      for (var sender : SyncSender.all(control)) {
        var pending = sender.whyUnproven(inUse, value, mark);
        if (pending.isPresent()) {
          pendingSenders.add(pending.get());
          if (System.nanoTime() >= endAfter && ended.add(sender.identity())) {
            sender.terminate(control);
          }
        }
      }
      return joined(pendingSenders);
    });
  }

  /**
   * Terminates the WAL senders that any possible value names. Their replacements have the new
   * value.
   */
  private Optional<String> terminateSenders() throws SQLException, InterruptedException {
    var old = new HashSet<SyncSender.Identity>();
    for (var sender : SyncSender.all(control)) {
      if (!inUse.settled() || inUse.values().stream().anyMatch(it -> it.names(sender.name()))) {
        sender.terminate(control);
        old.add(sender.identity());
      }
    }
    return await(() ->
        joined(
            SyncSender.all(control).stream()
                .filter(it -> old.contains(it.identity()))
                .map(it -> it + " did not exit")
                .toList()));
  }

  private static Optional<String> joined(List<String> pendingSenders) {
    return pendingSenders.isEmpty()
        ? Optional.empty()
        : Optional.of(pendingSenders.stream().sorted().collect(Collectors.joining("; ")));
  }

  private Optional<String> await(Check check) throws SQLException, InterruptedException {
    while (true) {
      var pending = check.whyUnproven();
      if (pending.isEmpty() || System.nanoTime() >= deadline) {
        return pending;
      }
      Thread.sleep(POLL_EVERY);
    }
  }

  private Optional<String> timed(String what, Check check)
      throws SQLException, InterruptedException {
    var begun = System.nanoTime();
    var pending = check.whyUnproven();
    if (pending.isEmpty()) {
      proofs.add(new Proof(what, Duration.ofNanos(System.nanoTime() - begun)));
    }
    return pending;
  }
}
