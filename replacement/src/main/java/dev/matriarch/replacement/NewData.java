package dev.matriarch.replacement;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.DataFlush;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.procedure.Action;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Data on this host that is to replace the cluster's. All calls block.
 *
 * @param swap empty if the data is in the data directory
 */
public record NewData(PostgresHost host, Optional<DirectorySwap> swap) {
  private static final String UPGRADE_OUTPUT = "pg_upgrade_output.d";

  /**
   * What was found.
   *
   * @param data empty if it cannot be read; a problem then says why
   */
  public record Inspection(Optional<OfferedData> data, List<String> problems) {}

  /** The data in {@code directory}, or in the data directory if there is none or it was moved. */
  public static NewData in(PostgresHost host, Optional<String> directory) throws IOException {
    var control = host.resources().guardian().controlDir();
    var swap = directory.map(it -> new DirectorySwap(host.dataDir(), control, it));
    return new NewData(host, swap.isPresent() && swap.get().isDone() ? Optional.empty() : swap);
  }

  /** Whether a data directory exists, and none of its linked directories has been moved away. */
  public static boolean isComplete(Path directory) throws IOException {
    return PgVersion.majorOf(directory).isPresent()
        && Files.isDirectory(directory.resolve("pg_wal/archive_status"))
        && DataLayout.of(directory).links().stream().noneMatch(DataLayout.Link::isBroken);
  }

  /** Changes nothing. */
  public Inspection inspect() throws IOException {
    var self = host.agent().name();
    var problems = new ArrayList<String>();
    Consumer<String> report = it -> problems.add("%s: %s".formatted(self, it));
    running(host.dataDir()).ifPresent(report);

    var directory = host.dataDir();
    var mark = host.resources().mark();
    if (swap.isPresent()) {
      var problem = swap.get().problem(OsUser.of(host.dataDir()).name());
      if (problem.isPresent()) {
        report.accept(problem.get());
        return new Inspection(Optional.empty(), problems);
      }
      directory = swap.get().source().orElseThrow();
      running(directory).ifPresent(report);
    } else if (mark.isSet() && !mark.isOfDivergedData()) {
      report.accept("the data directory is incomplete: " + mark.describe());
    }
    // The control file of a failed upgrade looks like that of a complete one.
    if (Files.exists(directory.resolve(UPGRADE_OUTPUT))) {
      report.accept(
          ("%s contains %s, which pg_upgrade leaves when it fails. Repeat initdb and pg_upgrade. If"
                  + " the last run did print \"Upgrade Complete\", remove %2$s.")
              .formatted(directory, UPGRADE_OUTPUT));
    }
    var data = read(directory, report);
    if (running(directory).isEmpty()) {
      data.flatMap(it -> AcceptDataPolicy.problem(self, it)).ifPresent(problems::add);
    }
    return new Inspection(data, problems);
  }

  /** Fails if the data cannot be read. */
  Action.Offer offer() throws IOException {
    var found = inspect();
    if (found.data().isEmpty()) {
      throw new StepFailure(String.join("\n", found.problems()));
    }
    return new Action.Offer(
        found.data().orElseThrow(), swap.map(DirectorySwap::name), newId(), found.problems());
  }

  /** A random generation ID. */
  public static long newId() {
    return new SecureRandom().nextLong(1, Long.MAX_VALUE);
  }

  private static Optional<String> running(Path directory) {
    return RunningPostmaster.in(directory)
        .map(_ -> "PostgreSQL is running in %s. Stop it with pg_ctl.".formatted(directory));
  }

  private Optional<OfferedData> read(Path directory, Consumer<String> report) throws IOException {
    var major = PgVersion.majorOf(directory);
    if (major.isEmpty()) {
      report.accept("%s is not a data directory".formatted(directory));
      return Optional.empty();
    }
    var reading =
        switch (host.resources().tools().find(major)) {
          case PostgresInstallation.Search.Found(var tools) ->
              ControlData.read(tools.binaries(), tools.user(), directory);
          case PostgresInstallation.Search.Missing(var reason) ->
              new ControlData.Reading.Unreadable(reason);
        };
    return switch (reading) {
      case ControlData.Reading.Unreadable(var reason) -> {
        report.accept(reason);
        yield Optional.empty();
      }
      case ControlData.Reading.Read(var control) -> {
        var isShutDown =
            (control.state() == ControlData.State.SHUT_DOWN
                    || control.state() == ControlData.State.SHUT_DOWN_IN_RECOVERY)
                && Files.notExists(directory.resolve("backup_label"));
        var position =
            control
                .minimumRecoveryEnd()
                .filter(it -> it.compareTo(control.checkpoint()) > 0)
                .orElse(control.checkpoint());
        var id = new GenerationFile(directory).read();
        yield Optional.of(
            new OfferedData(control.systemIdentifier(), major.get(), position, isShutDown, id));
      }
    };
  }

  /** Performs the node machine's effect, and returns at once. */
  public static void beginSwap(PostgresHost host, NodeEffect.SwapData effect, NodeInbox inbox) {
    Consumer<Outcome> ended = it -> inbox.send(now -> new NodeInput.SwapEnded(now, it));
    BlockingWork.start(
        "swap-data",
        () -> {
          in(host, effect.directory()).install(effect.generation());
          return new Outcome.Done("the new data is in place");
        },
        ended,
        e -> ended.accept(new Outcome.Failed(StepFailure.reason(e))));
  }

  void install(long id) throws IOException {
    var directory = swap.isPresent() ? swap.get().source().orElseThrow() : host.dataDir();
    StepFailure.unless(new DataFlush(directory).run(PostgresHost.LOCAL_WORK));
    if (swap.isPresent()) {
      // An older copy must not pass for the synchronous copy that it once was.
      IncarnationFile.remove(directory);
      swap.get().run();
      host.resources().mark().clear();
    }
    IncarnationFile.remove(host.dataDir());

    host.generationFile().write(id);
  }
}
