package dev.matriarch.simulator.mark;

import java.util.List;
import java.util.stream.Stream;

/** A feature of the product. A run has exercised it if it has reached one of its situations. */
public enum Feature {
  SYNCHRONOUS_MODE("synchronous mode", Scope.BOTH, Mark.SYNCHRONOUS_WIN, EtcdMark.SYNCHRONOUS_HEIR),
  SWITCHOVER("switchover", Scope.BOTH, Mark.SUCCESSOR_WON, EtcdMark.SUCCESSOR_WON),
  MANUAL_FAILOVER("manual failover", Scope.BOTH, Mark.FORCED, EtcdMark.FORCED),
  PAUSE("pause", Scope.BOTH, Mark.PAUSED, EtcdMark.PAUSED),
  HAND_BACK("hand-back", Scope.BOTH, Mark.HANDED_BACK),
  CASCADES("cascading replication", Scope.BOTH, Mark.CASCADED),
  STANDBY_CLUSTER("standby cluster", Scope.BOTH, Mark.FOLLOWED_A_SOURCE),
  SLOTS("replication slots", Scope.BOTH, SlotMark.CONSUMER_SERVED),
  PGBOUNCER("PgBouncer", Scope.BOTH, ClientMark.NO_CLIENT_FAILED),
  VIRTUAL_IP("virtual IP", Scope.BOTH, ClientMark.ADDRESS_TAKEN),
  DELAYED_REPLICA("delayed replica", Scope.ELECTION, Mark.PROMISED_WITHOUT_A_FENCE),
  SITES("sites", Scope.ELECTION, Mark.SITE_LOSS_SURVIVED),
  ARCHIVE("WAL archive", Scope.ELECTION, Mark.FED_BY_THE_ARCHIVE),
  MEMBER_REMOVAL("member removal", Scope.ELECTION, Mark.VOTER_REMOVED),
  MEMBER_LIST("member commands", Scope.ELECTION, MemberMark.values()),
  RECOVER_MAJORITY("recover-majority", Scope.ELECTION, Mark.MAJORITY_RECOVERED),
  ACCEPT_DATA("accept-data", Scope.ELECTION, ReplacementMark.UPGRADED, ReplacementMark.RESTORED),
  RESTORE("restore", Scope.ELECTION, ReplacementMark.RESTORED_BY_THE_AGENT),
  UPGRADE("upgrade", Scope.ELECTION, ReplacementMark.UPGRADED_KEEPING_A_MEMBER),
  UPGRADE_KEEP_NONE("upgrade --keep none", Scope.ELECTION, ReplacementMark.UPGRADED_KEEPING_NONE),
  REVERT("upgrade --revert", Scope.ELECTION, ReplacementMark.REVERTED),
  FINISH("upgrade --finish", Scope.ELECTION, ReplacementMark.UPGRADE_FINISHED),
  REPAIR(
      "repair by an operator",
      Scope.ELECTION,
      RemedyMark.REPAIRED_BY_FAILOVER,
      RemedyMark.REPAIRED_BY_RECOVER_MAJORITY),
  FAILSAFE_MODE("failsafe mode", Scope.ETCD, EtcdMark.WENT_ON_WITHOUT_THE_STORE),
  PATRONI("Patroni members", Scope.ETCD, EtcdMark.LED_BY_PATRONI),
  LEAVE_ETCD("leave-etcd", Scope.ETCD, EtcdMark.LEFT_THE_STORE);

  private enum Scope {
    ELECTION,
    ETCD,
    BOTH
  }

  private final String text;
  private final Scope scope;

  @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list of enum constants
  private final List<Situation> situations;

  Feature(String text, Scope scope, Situation... situations) {
    this.text = text;
    this.scope = scope;
    this.situations = List.of(situations);
  }

  public static List<Feature> withElection() {
    return Stream.of(values()).filter(it -> it.scope != Scope.ETCD).toList();
  }

  public static List<Feature> withEtcd() {
    return Stream.of(values()).filter(it -> it.scope != Scope.ELECTION).toList();
  }

  public String text() {
    return text;
  }

  boolean isIn(Marks run) {
    return situations.stream().anyMatch(it -> run.count(it) > 0);
  }
}
