package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.actors.postgres.os.ProcessId;
import dev.matriarch.actors.postgres.sql.WalSpace;
import dev.matriarch.actors.postgres.sql.WriteProbe;
import dev.matriarch.actors.postgres.sql.WriteProbe.Answer;
import dev.matriarch.actors.upkeep.WriteWatch.Report;
import dev.matriarch.protocol.model.Lsn;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** What a {@link WriteWatch} has tried. Each ends with a report, or hangs and never does. */
public interface WriteAttempts {
  /**
   * What a client would do.
   *
   * @param number comes back with the answer
   * @param patience after which it is given up
   * @param last where the WAL on disk ended after the last one; empty: not known
   * @param due whether an idle server is to commit
   * @param connected is given the pid of the backend, on any thread
   */
  record Commit(
      long number, Duration patience, Optional<Lsn> last, boolean due, IntConsumer connected) {}

  void begin(Commit commit);

  /** Asks {@link WriteProbe#waitsForCpu}, which reads the state of every server process. */
  void checkLoad(ProcessId postmaster, OptionalInt backend, Duration age);

  /** Asks how much room there is for WAL. */
  void measure();

  /**
   * On the local server, each on a thread of its own: one that hangs in the kernel must not hold a
   * thread that others need.
   *
   * @param reports gets what is to be handed to the watch, from any thread
   */
  record OnHost(PostgresHost host, Consumer<Report> reports) implements WriteAttempts {
    @Override
    public void begin(Commit commit) {
      var probe = new WriteProbe(host.local(), commit.patience());
      Thread.ofPlatform()
          .daemon()
          .name("write-probe")
          .start(() -> {
            Answer answer;
            try {
              answer = probe.attempt(commit.last(), commit.due(), commit.connected());
            } catch (RuntimeException | Error e) {
              answer = new Answer.Refused("unexpected error: " + e);
            }
            reports.accept(new Report.Tried(commit.number(), answer));
          });
    }

    @Override
    public void checkLoad(ProcessId postmaster, OptionalInt backend, Duration age) {
      BlockingWork.start(
          "server-load",
          () -> new Report.Load(WriteProbe.waitsForCpu(postmaster, backend, age)),
          reports,
          _ -> reports.accept(new Report.Load(false)));
    }

    @Override
    public void measure() {
      Thread.ofPlatform()
          .daemon()
          .name("wal-space")
          .start(() -> {
            Optional<WalSpace> found = Optional.empty();
            try {
              found = WalSpace.of(host.dataDir());
            } finally {
              reports.accept(new Report.Measured(found));
            }
          });
    }
  }
}
