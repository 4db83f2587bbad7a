package dev.matriarch.protocol.candidate;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One member as a candidate: what bars it, and the facts by which {@link Ranking} compares it.
 * Patroni reports only its tags and its WAL positions, so nothing else counts against it.
 *
 * @param status its latest status
 * @param observed the status with its WAL positions and slots. That can be an earlier one, because
 *     a member reports neither for a moment after each operation
 */
public record Candidate(MemberStatus status, MemberStatus observed) {

  private static final Bar UNMEASURED = new Bar.Hindered(Hindrance.UNKNOWN_POSITION);

  public static Candidate of(MemberStatus status) {
    return new Candidate(status, status);
  }

  public NodeId node() {
    return status.node();
  }

  public List<Bar> bars() {
    return status.postgres().isEmpty()
        ? List.of(new Bar.Witness())
        : bars(status.tags(), ability());
  }

  private static List<Bar> bars(Tags tags, Ability ability) {
    var bars = new ArrayList<Bar>();
    if (!tags.mayLead()) {
      bars.add(new Bar.Tagged(tags));
    }
    for (var hindrance : Hindrance.values()) {
      if (hindrance != Hindrance.CRASHED && ability.hindrances().contains(hindrance)) {
        bars.add(new Bar.Hindered(hindrance));
      }
    }
    var collation = ability.duties().flatMap(PrimaryDuties::collationFault);
    ability
        .obstacle()
        .filter(_ -> !ability.obstacle().equals(ability.outage()))
        .filter(_ -> !ability.obstacle().equals(collation))
        .ifPresent(it -> bars.add(new Bar.Obstructed(it)));
    collation.ifPresent(it -> bars.add(new Bar.OtherCollation(it)));
    return bars;
  }

  public boolean isEligible() {
    return bars().isEmpty();
  }

  /** Whether at most an unknown WAL position bars it, which an election measures. */
  public boolean isEligibleOnceMeasured() {
    return bars().stream().allMatch(UNMEASURED::equals);
  }

  /** The same for the local member, which has no complete status at hand. */
  public static boolean isEligibleOnceMeasured(Tags tags, Ability ability) {
    return bars(tags, ability).stream().allMatch(UNMEASURED::equals);
  }

  /** Whether a leader can improve anything by giving up the lease for this member. */
  public boolean wouldServe() {
    return isEligible() && outage().isEmpty();
  }

  /** Why clients could not use its server. */
  public Optional<String> outage() {
    return ability().outage();
  }

  public boolean hasFailedRecently() {
    return ability().hindrances().contains(Hindrance.CRASHED);
  }

  /** The faults of its server that put it behind every candidate without them, for operators. */
  public List<String> faults() {
    var failure =
        hasFailedRecently() ? Stream.of(Hindrance.CRASHED.text()) : Stream.<String>empty();
    return Stream.concat(outage().stream(), failure).toList();
  }

  private Ability ability() {
    return status.ability().orElse(Ability.FREE);
  }
}
