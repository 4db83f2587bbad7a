package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.state.OperationResult.Against;
import dev.matriarch.actors.state.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.status.Rebuilding;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What is being done to the local PostgreSQL, and what shall not be done yet: it has failed a
 * moment ago, or has to wait for what others do. Touched by the supervisor only.
 */
public final class Work {
  private static final Duration COPIES_AT_LEAST_EVERY = Duration.ofMinutes(10);
  private static final Duration JUDGED_FOLLOW_HOLDS = Duration.ofSeconds(10);

  /** In what PostgreSQL's programs print, among much else. */
  private static final Pattern ERROR = Pattern.compile("\\b(error|FATAL|PANIC): ");

  /** How the local WAL gets behind that of one leadership. */
  private record Judgement(Against against, Rejoin rejoin, Duration at) {}

  private record Refusal(String why, Duration until) {}

  private Optional<Operation> busy = Optional.empty();
  private Optional<Integer> becoming = Optional.empty();
  private final Map<Operation, Duration> rests = new EnumMap<>(Operation.class);

  /** The order that shall not be given again so soon; to follow another is a new one. */
  private Optional<NodeId> followed = Optional.empty();

  private Optional<Judgement> judgement = Optional.empty();
  private boolean stopped;
  private int failedCopies;
  private Optional<String> obstacle = Optional.empty();
  private Optional<String> failure = Optional.empty();
  private Optional<Refusal> refusal = Optional.empty();
  private Optional<Rebuilding> rebuilding = Optional.empty();
  private final Latest<Rebuilding.Amount> copied = new Latest<>(Rebuilding.Amount.UNKNOWN);

  private final Problems problems;

  Work(Problems problems) {
    this.problems = problems;
  }

  /** The operation that is under way. */
  public Optional<Operation> busy() {
    return busy;
  }

  /**
   * The timeline on which an operation makes a primary, from before it begins until it was seen
   * what became of it.
   */
  public Optional<Integer> becoming() {
    return becoming;
  }

  /**
   * The operations that shall not begin yet.
   *
   * @param upstream whom the local standby is to follow
   */
  public Set<Operation> resting(Duration now, Optional<NodeId> upstream) {
    return rests.entrySet().stream()
        .filter(it -> now.compareTo(it.getValue()) < 0)
        .map(Map.Entry::getKey)
        .filter(it -> it != Operation.FOLLOW || followed.equals(upstream))
        .collect(Collectors.toSet());
  }

  /** That the WAL fits holds for a moment only; that it does not, until something was done. */
  Optional<Rejoin> rejoin(Against leadership, Duration now) {
    return judgement
        .filter(it -> it.against().equals(leadership))
        .filter(it ->
            it.rejoin() != Rejoin.FOLLOW || now.minus(it.at()).compareTo(JUDGED_FOLLOW_HOLDS) < 0)
        .map(Judgement::rejoin);
  }

  void judged(Learned.Judged verdict, Duration now) {
    judgement = Optional.of(new Judgement(verdict.against(), verdict.rejoin(), now));
    obstacle = verdict.obstacle();
  }

  /** Why the data cannot follow as they are, for people; empty: nothing is known. */
  public Optional<String> obstacle() {
    return obstacle;
  }

  /** Why the operator's program does not let this node lead; empty: it has not said so lately. */
  Optional<String> refusal(Duration now) {
    return refusal.filter(it -> now.compareTo(it.until()) < 0).map(Refusal::why);
  }

  void refused(String why, Duration until) {
    refusal = Optional.of(new Refusal(why, until));
  }

  /** The copy or rewind that is under way. */
  public Optional<Rebuilding> rebuilding() {
    return rebuilding.map(it -> it.with(copied.get()));
  }

  /** The copy that begins is not one of the leader. */
  public void copiesFrom(NodeId member) {
    rebuilding =
        rebuilding.map(it -> new Rebuilding(it.rewinds(), member, it.because(), it.amount()));
  }

  /** It is so far; on any thread. */
  public void copied(Rebuilding.Amount amount) {
    copied.set(amount);
  }

  /** The data are others than those that were judged. */
  void notJudged() {
    judgement = Optional.empty();
    obstacle = Optional.empty();
  }

  /** There is more WAL than was known: that it fits was said of less, perhaps. */
  void measured() {
    judgement = judgement.filter(it -> it.rejoin() != Rejoin.FOLLOW);
  }

  /** It follows: whoever judged that it cannot was wrong. */
  void streams() {
    roleIsReached();
    obstacle = Optional.empty();
    judgement = judgement.filter(it -> it.rejoin() == Rejoin.FOLLOW);
  }

  void begins(Decision decision) {
    busy = decision.operation();
    becoming = decision.becomesPrimaryOn();
    stopped |= busy.equals(Optional.of(Operation.STOP));
    copied.set(Rebuilding.Amount.UNKNOWN);
    rebuilding =
        switch (decision) {
          case Decision.Clone(var source, _, var because) -> rebuilding(false, source, because);
          case Decision.Rewind(var source, var because) -> rebuilding(true, source, because);
          default -> Optional.empty();
        };
    if (decision instanceof Decision.Follow(var node, _)) {
      followed = Optional.of(node);
    }
  }

  private Optional<Rebuilding> rebuilding(boolean rewinds, NodeId source, String because) {
    var why = obstacle.orElse(because);
    return Optional.of(new Rebuilding(rewinds, source, why, Rebuilding.Amount.UNKNOWN));
  }

  /** A failed operation without a state may leave the server running, and is shown even then. */
  void failed(Operation operation, String why) {
    var errors = why.lines().filter(ERROR.asPredicate()).toList();
    var told = String.join(" | ", errors.isEmpty() ? why.strip().lines().toList() : errors);
    if (operation.state().isPresent()) {
      failure = Optional.of("%s failed: %s".formatted(operation.noun(), told));
    }
    description(operation)
        .ifPresent(it -> problems.report(operation.name(), Optional.of(it + ": " + told)));
  }

  void succeeded(Operation operation) {
    failure = failure.filter(_ -> operation.state().isEmpty());
    resolved(operation);
    if (operation.writesSettings()) {
      resolved(Operation.CONFIGURE);
    }
    if (operation.makesPrimary()) {
      roleIsReached();
    }
  }

  /** Failed attempts at another role, or at this one, are history once the server has its role. */
  private void roleIsReached() {
    EnumSet.complementOf(EnumSet.of(Operation.CONFIGURE)).forEach(this::resolved);
  }

  private void resolved(Operation operation) {
    problems.report(operation.name(), Optional.empty());
  }

  /** Empty: {@link #failure} or the failover rehearsal reports it. */
  private static Optional<String> description(Operation operation) {
    return switch (operation) {
      case PROMOTE -> Optional.of("could not promote PostgreSQL");
      case FOLLOW -> Optional.of("could not follow the leader");
      case CONFIGURE -> Optional.of("could not apply the configuration");
      case CRASH_RECOVERY -> Optional.of("could not complete crash recovery");
      case JUDGE -> Optional.of("could not compare its WAL with the leader's");
      case TAKE_INCARNATION -> Optional.of("could not write to the data directory");
      case INITIALISE, RESTORE, CLONE, START_PRIMARY, START_STANDBY, STOP, REWIND, FENCE, FETCH ->
          Optional.empty();
    };
  }

  /** Why PostgreSQL is not what it should be, if the last try to bring that about has failed. */
  public Optional<String> failure() {
    return failure;
  }

  void ended() {
    busy = Optional.empty();
    rebuilding = Optional.empty();
  }

  /** How long the next copy of data is put off: twice as long after each that has failed. */
  Duration copyAgainAfter(Duration first) {
    var rest = first.multipliedBy(1L << Math.min(failedCopies++, 20));
    return rest.compareTo(COPIES_AT_LEAST_EVERY) < 0 ? rest : COPIES_AT_LEAST_EVERY;
  }

  void anotherLeads() {
    restsNoMore(Operation.FOLLOW);
    copiesAtOnce();
  }

  /** There are new data, another source, or an operator who wants it. */
  public void copiesAtOnce() {
    failedCopies = 0;
    restsNoMore(Operation.CLONE);
  }

  /** Whether PostgreSQL is down because this agent has stopped it. */
  boolean hasStopped() {
    return stopped;
  }

  /** It was seen to run. */
  void runs() {
    stopped = stopped && busy.isPresent();
  }

  /** PostgreSQL was seen, and is not on its way to be a primary any more. */
  void settled() {
    if (busy.isEmpty()) {
      becoming = Optional.empty();
    }
  }

  void rests(Operation operation, Duration until) {
    rests.put(operation, until);
  }

  void restsNoMore(Operation operation) {
    rests.remove(operation);
  }
}
