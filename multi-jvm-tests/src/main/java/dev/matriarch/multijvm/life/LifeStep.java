package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.os.Choice;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** An event in the life of a cluster. It begins with a whole cluster. */
public enum LifeStep implements Choice {
  LOOK,
  SWITCHOVER,
  SCHEDULED_SWITCHOVER,
  FAILOVER,
  PARAMETER,
  RELOAD,
  CLIENT_ACCESS,
  VIRTUAL_IP,
  BACKUP_REPOSITORY,
  PASSWORDS,
  ROTATION,
  CERTIFICATES,
  RESTART,
  SCHEDULED_RESTART,
  RESTART_AGENTS,
  REBOOT,
  PAUSE,
  MAINTENANCE,
  FOURTH_MEMBER,
  MEMBER_COMMANDS,
  REPLACE_HOST,
  REINIT,
  DAMAGED_VOTER_FILE,
  LOSS_OF_VOTER_STATE,
  LOSS_OF_QUORUM,
  MINOR_UPGRADE,
  MANUAL_UPGRADE,
  REVERTED_UPGRADE,
  MAJOR_UPGRADE,
  BACKUP,
  ABORTED_RESTORE,
  RESTORE,
  NEW_CLUSTER,
  SLOW_DISKS,
  FULL_STANDBY_DISKS,
  FULL_LEADER_DISK,
  LONG_ABSENCE,
  LONG_QUERIES,
  CLUSTER_STOP,
  REBOOT_ALL,
  POWER_CUT,
  PARTITION,
  SWITCHOVER_SERIES,
  LOSS_OF_ALL_DATA;

  private static final int STEPS_BETWEEN_POWER_CUTS = 4;

  /** They start from the old major version, so they precede {@link #MAJOR_UPGRADE}. */
  private static final Set<LifeStep> ON_OLD_VERSION = EnumSet.range(MINOR_UPGRADE, MAJOR_UPGRADE);

  /** They need votes, or use a command that replaces the data. */
  private static final Set<LifeStep> NOT_WITH_ETCD =
      EnumSet.of(
          FOURTH_MEMBER,
          DAMAGED_VOTER_FILE,
          LOSS_OF_VOTER_STATE,
          LOSS_OF_QUORUM,
          MANUAL_UPGRADE,
          REVERTED_UPGRADE,
          MAJOR_UPGRADE,
          ABORTED_RESTORE,
          RESTORE,
          LOSS_OF_ALL_DATA);

  /** The step that ends a life with a recovery from the archive. */
  static LifeStep last(boolean withEtcd) {
    return withEtcd ? NEW_CLUSTER : LOSS_OF_ALL_DATA;
  }

  /** Whether this step can occur before the last one in a cluster that uses etcd. */
  public boolean worksWithEtcd() {
    return !NOT_WITH_ETCD.contains(this) && this != last(true);
  }

  /** Whether this step needs the old major version. */
  public boolean isUpgrade() {
    return ON_OLD_VERSION.contains(this);
  }

  /** The first steps of a seed. Every step occurs once before any is repeated. */
  public static List<LifeStep> schedule(long seed, int length) {
    return schedule(seed, length, false);
  }

  /** As {@link #schedule(long, int)}, for the built-in election or for etcd. */
  public static List<LifeStep> schedule(long seed, int length, boolean withEtcd) {
    var random = new SplittableRandom(seed);
    var steps = new ArrayList<LifeStep>();
    var deck = new ArrayList<>(EnumSet.complementOf(EnumSet.range(POWER_CUT, LOSS_OF_ALL_DATA)));
    deck.removeIf(it -> withEtcd && !it.worksWithEtcd());
    while (steps.size() < length) {
      Collections.shuffle(deck, random);
      if (deck.contains(MAJOR_UPGRADE)) {
        Collections.swap(
            deck,
            deck.indexOf(MAJOR_UPGRADE),
            ON_OLD_VERSION.stream().mapToInt(deck::indexOf).max().orElseThrow());
      }
      for (var step : deck) {
        steps.add(step);
        if (steps.size() % (STEPS_BETWEEN_POWER_CUTS + 1) == STEPS_BETWEEN_POWER_CUTS) {
          steps.add(POWER_CUT);
        }
      }
      deck.removeIf(it -> !it.canFollow(steps));
    }
    return List.copyOf(steps.subList(0, length));
  }

  /** Whether this step is still possible after these. */
  public boolean canFollow(List<LifeStep> earlier) {
    return !(ON_OLD_VERSION.contains(this) && earlier.contains(MAJOR_UPGRADE))
        && !(EnumSet.of(MINOR_UPGRADE, FOURTH_MEMBER, MEMBER_COMMANDS, NEW_CLUSTER).contains(this)
            && earlier.contains(this));
  }

  /** Whether no recovery can pass this step, because it changes the version or the repository. */
  boolean restartsArchive() {
    return this == BACKUP_REPOSITORY || EnumSet.range(MANUAL_UPGRADE, MAJOR_UPGRADE).contains(this);
  }

  void perform(Life life) {
    var routine = new Routine(life);
    var membership = new Membership(life);
    var upgrades = new Upgrades(life);
    var restores = new Restores(life);
    var incidents = new Incidents(life);
    switch (this) {
      case LOOK -> routine.look();
      case SWITCHOVER -> routine.changeLeader("switchover");
      case SCHEDULED_SWITCHOVER -> routine.scheduledSwitchover();
      case FAILOVER -> routine.changeLeader("failover");
      case PARAMETER -> routine.parameter();
      case RELOAD -> routine.reload();
      case CLIENT_ACCESS -> new SharedSettings(life).clientAccess();
      case VIRTUAL_IP -> new SharedSettings(life).virtualIp();
      case BACKUP_REPOSITORY -> new SharedSettings(life).backupRepository();
      case PASSWORDS -> routine.passwords();
      case ROTATION -> routine.rotation();
      case CERTIFICATES -> routine.certificates();
      case RESTART -> life.matriarch("restart --force");
      case SCHEDULED_RESTART -> routine.scheduledRestart();
      case RESTART_AGENTS -> routine.restartAgents();
      case REBOOT -> routine.reboot();
      case PAUSE -> routine.pause();
      case MAINTENANCE -> routine.maintenance();
      case FOURTH_MEMBER -> membership.fourthMember();
      case MEMBER_COMMANDS -> membership.memberCommands();
      case REPLACE_HOST -> membership.replaceHost();
      case REINIT -> life.matriarch("reinit %s --wait".formatted(life.anyStandby()));
      case DAMAGED_VOTER_FILE -> membership.damagedVoterFile();
      case LOSS_OF_VOTER_STATE -> membership.lossOfVoterState();
      case LOSS_OF_QUORUM -> membership.lossOfQuorum();
      case MINOR_UPGRADE -> upgrades.minor();
      case MANUAL_UPGRADE -> upgrades.manual();
      case REVERTED_UPGRADE -> upgrades.reverted();
      case MAJOR_UPGRADE -> upgrades.major();
      case BACKUP -> life.matriarch("backup");
      case ABORTED_RESTORE -> restores.aborted();
      case RESTORE -> restores.pointInTime();
      case NEW_CLUSTER -> restores.newCluster();
      case SLOW_DISKS -> incidents.slowDisks();
      case FULL_STANDBY_DISKS -> incidents.fullDisks(life.standbys());
      case FULL_LEADER_DISK -> incidents.fullDisks(List.of(life.leader()));
      case LONG_ABSENCE -> incidents.longAbsence();
      case LONG_QUERIES -> incidents.longQueries();
      case CLUSTER_STOP -> new ClusterStop(life).run();
      case REBOOT_ALL -> incidents.rebootAll();
      case POWER_CUT -> incidents.powerCut();
      case PARTITION -> incidents.partition();
      case SWITCHOVER_SERIES -> routine.switchoverSeries();
      case LOSS_OF_ALL_DATA -> restores.lossOfAllData();
    }
  }
}
