package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.archive.ArchiveCheck;
import dev.matriarch.multijvm.archive.PgBackRestRepository;
import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.util.function.Consumer;

/**
 * Restores each stretch of a life from the backup before it. It takes no backup, which could hide
 * that a procedure has taken none.
 */
final class ArchiveInspection {
  private final Life life;
  private final Consumer<String> say;
  private final PgBackRestRepository repository;

  /** The WAL after this backup has not been restored yet. */
  private PgBackRestRepository.Set start;

  /** The repository must have a backup. */
  ArchiveInspection(Life life, Consumer<String> say) {
    this.life = life;
    this.say = say;
    repository = life.hosts().repository();
    start = repository.backups().getLast();
  }

  void before(LifeStep step) {
    if (step.restartsArchive()) {
      check();
    }
  }

  /** A new backup ends a stretch. */
  void after(LifeStep step) {
    if (step.restartsArchive()) {
      Await.until(
          "a backup after the step",
          TestCluster.TIMEOUT.plus(life.cluster().copyTime()),
          this::hasNewBackup);
      start = repository.backups().getLast();
    } else if (hasNewBackup()) {
      check();
    }
  }

  private boolean hasNewBackup() {
    var backups = repository.backups();
    return !backups.isEmpty() && !backups.getLast().equals(start);
  }

  /** Ends the stretch. */
  void check() {
    var backups = repository.backups();
    // Two full backups in one step expire it.
    var backup = backups.contains(start) ? start : backups.getFirst();
    var keys = life.applications().expectedKeys();
    var leader = life.leader();
    new ArchiveCheck(
            life.cluster(),
            life.hosts().programs(leader),
            backup,
            Bounds.scaled(ArchiveCheck.PATIENCE))
        .require(leader, Applications.TABLE, keys);
    say.accept("a restore of %s has all %d rows".formatted(backup, keys.size()));
    start = backups.getLast();
  }
}
