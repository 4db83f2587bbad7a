package dev.matriarch.actors.upkeep;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.protocol.status.server.DiskSpace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Measures the disk that the member's vote depends on, also on a witness. */
public final class AgentVolumeWatch {
  private static final Duration EVERY = Duration.ofSeconds(5);

  private final Problems problems;
  private final RepeatedCheck checks;

  public AgentVolumeWatch(Problems problems) {
    this.problems = problems;
    checks = new RepeatedCheck("measure the free space for cluster.data_dir", EVERY, problems);
  }

  /** Does not block. */
  public void look(AgentSettings agent, Duration now) {
    checks.run(now, () -> check(agent));
  }

  /** {@link VolumeWatch} reports the file system of PostgreSQL's data. */
  private void check(AgentSettings agent) {
    var directory = agent.cluster().dataDir();
    problems.report(
        "space for cluster.data_dir",
        VolumeWatch.space("cluster.data_dir", directory.toFile())
            .flatMap(DiskSpace::warning)
            .filter(_ ->
                agent.postgresql().filter(it -> shareDevice(it.dataDir(), directory)).isEmpty())
            .map(it ->
                it.advise("Free up space there. A member that cannot write to it cannot vote")));
  }

  private static boolean shareDevice(Path one, Path other) {
    try {
      return Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
    } catch (IOException _) {
      return false;
    }
  }
}
