package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/** Enumerates all possible inputs of the policy, and builds single ones. */
public abstract class HaPolicySpace {
  public static final NodeId ME = new NodeId("a");
  public static final NodeId OTHER = new NodeId("b");
  public static final String OURS = "7000000000000000001";
  static final String FOREIGN = "7000000000000000002";
  public static final int TIMELINE = 3;
  public static final Duration PATIENCE = Duration.ofSeconds(3);
  static final HaView.TimeLimits PATIENT =
      new HaView.TimeLimits(PATIENCE, PATIENCE, Optional.of(PATIENCE), Duration.ofSeconds(1));
  static final Endpoint ADDRESS = new Endpoint("localhost", 5432);
  public static final GuardianDeadline HELD = new GuardianDeadline.In(Duration.ofSeconds(4));
  static final GuardianDeadline PAST = new GuardianDeadline.In(Duration.ZERO);

  static final Decision RESTART =
      new Decision.Stop(
          Decision.Stop.Kind.FOR_HIGHER_LIMITS,
          "WAL replay is paused until a restart with the primary's higher parameter values");

  public static final List<Instance> INSTANCES = instances();
  public static final List<LeaseView> LEASES =
      List.of(
          mine(Optional.of(OURS)),
          mine(Optional.empty()),
          new LeaseView.Theirs(OTHER, record(Optional.of(OURS))),
          new LeaseView.Theirs(OTHER, record(Optional.empty())),
          new LeaseView.Vacant(Optional.of(record(Optional.of(OURS)))),
          new LeaseView.Vacant(Optional.empty()),
          new LeaseView.Loading(),
          new LeaseView.Mute(Optional.of(record(Optional.of(OURS)))),
          new LeaseView.Mute(Optional.empty()));
  static final List<GuardianDeadline> FENCES =
      List.of(new GuardianDeadline.None(), new GuardianDeadline.Open(), HELD, PAST);

  static void everywhere(Predicate<HaView> rule) {
    everyView(_ -> rule);
  }

  /** Checks each view against the decision that is taken if {@code task} is requested as well. */
  static void everywhereWith(NodeTask task, BiPredicate<HaView, Decision> rule) {
    everyView(builder ->
        view -> {
          builder.task = Optional.of(task);
          var with = HaPolicy.decide(builder.build());
          builder.task = Optional.empty();
          return rule.test(view, with);
        });
  }

  private static void everyView(Function<ViewBuilder, Predicate<HaView>> rule) {
    var checked = 0;
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        for (var guardianDeadline : FENCES) {
          var builder = view(instance, lease, guardianDeadline);
          checked += everyMood(builder, rule.apply(builder));
        }
      }
    }
    assertThat(checked).isGreaterThan(50_000);
  }

  public static int everyMood(ViewBuilder view, Predicate<HaView> rule) {
    var busy = new ArrayList<Optional<Operation>>();
    busy.add(Optional.empty());
    EnumSet.allOf(Operation.class).forEach(it -> busy.add(Optional.of(it)));
    var rejoin = new ArrayList<Optional<Rejoin>>();
    rejoin.add(Optional.empty());
    EnumSet.allOf(Rejoin.class).forEach(it -> rejoin.add(Optional.of(it)));
    var checked = 0;
    for (var operation : busy) {
      for (var judgement : rejoin) {
        for (var ready : List.of(true, false)) {
          for (var stopping : List.of(true, false)) {
            for (var addressed : List.of(true, false)) {
              for (var unfounded : List.of(true, false)) {
                view.unfounded = unfounded;
                view.busy = operation;
                view.rejoin = judgement;
                view.leaderReady = ready;
                view.leaderAddressed = addressed;
                view.stopping = stopping;
                var made = view.build();
                if (!rule.test(made)) {
                  fail("%s -> %s".formatted(made, HaPolicy.decide(made)));
                }
                checked++;
              }
            }
          }
        }
      }
    }
    return checked;
  }

  public static boolean becomesPrimary(Decision decision) {
    return decision instanceof Decision.Promote
        || decision instanceof Decision.StartPrimary
        || decision instanceof Decision.Initialise;
  }

  static boolean stops(Decision decision) {
    return decision instanceof Decision.Stop;
  }

  public static boolean touchesData(Decision decision) {
    return becomesPrimary(decision)
        || decision instanceof Decision.Restore
        || decision instanceof Decision.Clone
        || decision instanceof Decision.Rewind
        || decision instanceof Decision.RecoverCrash
        || decision instanceof Decision.StartStandby;
  }

  public static boolean isPrimary(Instance instance) {
    return switch (instance) {
      case Instance.Primary _, Instance.Promoting _ -> true;
      case Instance.Starting(_, var asPrimary, _) -> asPrimary;
      case Instance.Unresponsive(_, var primary, _) -> primary;
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Standby _ ->
          false;
    };
  }

  static boolean runsWithinItsFence(HaView view) {
    return !(view.lease() instanceof LeaseView.Theirs && view.busy().isEmpty())
        && view.guardianDeadline() instanceof GuardianDeadline.In(var left)
        && left.isPositive();
  }

  static boolean isOfNoClusterYet(HaView view) {
    return (view.lease() instanceof LeaseView.Vacant || view.lease() instanceof LeaseView.Theirs)
        && view.lease().known().flatMap(ClusterRecord::systemIdentifier).isEmpty()
        && !(view.guardianDeadline() instanceof GuardianDeadline.In);
  }

  public static boolean isForeign(HaView view) {
    return view.lease().known().flatMap(ClusterRecord::systemIdentifier).isPresent()
        && view.instance().dataOf().filter(FOREIGN::equals).isPresent();
  }

  static List<Instance> instances() {
    var all = new ArrayList<Instance>();
    all.add(new Instance.Unobserved());
    all.add(new Instance.Absent());
    all.add(new Instance.Empty(false));
    all.add(new Instance.Empty(true));
    all.add(new Instance.Empty(false, true, true));
    all.add(new Instance.Unusable("cannot be read"));
    all.add(new Instance.Unusable("the WAL directory is missing", false));
    all.add(new Instance.Killed());
    all.add(new Instance.Promoting(TIMELINE));
    for (var id : List.of(Optional.<String>empty(), Optional.of(OURS), Optional.of(FOREIGN))) {
      all.add(new Instance.Starting(id, false, true));
      for (var primary : List.of(true, false)) {
        all.add(new Instance.Starting(id, primary));
        all.add(new Instance.Unresponsive(id, primary, Duration.ZERO));
        all.add(new Instance.Unresponsive(id, primary, PATIENCE));
      }
    }
    for (var id : List.of(OURS, FOREIGN)) {
      for (var timeline : List.of(TIMELINE - 1, TIMELINE, TIMELINE + 1)) {
        for (var shutdown : Shutdown.values()) {
          all.add(new Instance.Stopped(id, timeline, shutdown));
        }
        var position = new Position(timeline, new Lsn(7));
        all.add(new Instance.Primary(id, position));
        for (var upstream : List.of(Optional.<NodeId>empty(), Optional.of(OTHER))) {
          all.add(standby(id, position, upstream, Duration.ZERO));
          all.add(standby(id, position, upstream, PATIENCE));
        }
      }
    }
    return List.copyOf(all);
  }

  static Instance.Standby standby(
      String id, Position position, Optional<NodeId> upstream, Duration notStreaming) {
    return new Instance.Standby(id, position, true, upstream, Optional.empty(), notStreaming);
  }

  static Decision decide(Instance instance, LeaseView lease) {
    return HaPolicy.decide(view(instance, lease, HELD).build());
  }

  public static LeaseView mine(Optional<String> identifier) {
    return new LeaseView.Mine(
        new Ballot(5, ME, StoreId.UNKNOWN), Duration.ofSeconds(9), record(identifier));
  }

  static ClusterRecord record(Optional<String> identifier) {
    return new ClusterRecord(
        5,
        Optional.of(OTHER),
        Optional.of(OTHER),
        TIMELINE,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        identifier,
        Map.of());
  }

  public static ViewBuilder view(
      Instance instance, LeaseView lease, GuardianDeadline guardianDeadline) {
    return new ViewBuilder(instance, lease, guardianDeadline);
  }

  public static final class ViewBuilder {
    final Instance instance;
    final LeaseView lease;
    final GuardianDeadline fence;
    ElectionOrders orders = ElectionOrders.NONE;
    HaView.FenceState fenceState = HaView.FenceState.OPEN;
    Optional<NodeId> told = Optional.empty();
    boolean numbered = true;
    public Optional<Operation> busy = Optional.empty();
    Set<Operation> resting = Set.of();
    boolean leaderReady = true;
    boolean leaderAddressed = true;
    Optional<Rejoin> rejoin = Optional.empty();
    public int crashes;
    boolean tooSmall;
    boolean unfounded;
    Optional<String> obstacle = Optional.empty();
    Optional<Duration> ending = Optional.empty();
    boolean stopping;
    Optional<NodeId> predecessor = Optional.empty();
    Optional<NodeId> handover = Optional.empty();
    Optional<NodeId> early = Optional.empty();
    Optional<HaView.Pause> pause = Optional.empty();
    public Optional<NodeTask> task = Optional.empty();
    WritePathVerdict writePath = new WritePathVerdict.Fine();

    ViewBuilder(Instance instance, LeaseView lease, GuardianDeadline guardianDeadline) {
      this.instance = instance;
      this.lease = lease;
      this.fence = guardianDeadline;
    }

    ViewBuilder stopping() {
      stopping = true;
      return this;
    }

    public ViewBuilder handingOverTo(NodeId successor) {
      handover = Optional.of(successor);
      return this;
    }

    public ViewBuilder writing(WritePathVerdict verdict) {
      writePath = verdict;
      return this;
    }

    ViewBuilder obstructedBy(String why) {
      obstacle = Optional.of(why);
      return this;
    }

    ViewBuilder endingFor(Duration lasting) {
      ending = Optional.of(lasting);
      return this;
    }

    public ViewBuilder paused(boolean endedByAgent) {
      pause = Optional.of(new HaView.Pause(true, endedByAgent));
      return this;
    }

    public ViewBuilder resting(Operation operation) {
      resting = Set.of(operation);
      return this;
    }

    private Goal goal() {
      var members = new HashMap<NodeId, MemberStatus>();
      var addresses = new HashMap<NodeId, Endpoint>();
      if (lease instanceof LeaseView.Theirs(var leader, var record)) {
        var followers = early.map(it -> new EarlyFollowers(it, Set.of(ME)));
        members.put(
            leader,
            new StatusBuilder(leader)
                .running(PgRole.PRIMARY, record.timeline())
                .ready(leaderReady)
                .earlyFollowers(followers)
                .build());
        if (leaderAddressed) {
          addresses.put(leader, ADDRESS);
        }
      }
      early.ifPresent(it -> {
        members.put(it, StatusBuilder.standby(it, 100).ready(true).build());
        addresses.put(it, ADDRESS);
      });
      return GoalRules.of(
          ME, lease, orders, members, addresses, stopping, handover, new Goal.Feed.Direct(), false);
    }

    public HaView build() {
      return new HaView(
          ME,
          goal(),
          instance,
          lease,
          fence,
          orders,
          fenceState,
          told,
          numbered,
          busy,
          resting,
          rejoin,
          crashes,
          tooSmall,
          unfounded,
          obstacle,
          ending,
          Optional.empty(),
          predecessor,
          task,
          writePath,
          PATIENT,
          pause,
          false);
    }
  }
}
